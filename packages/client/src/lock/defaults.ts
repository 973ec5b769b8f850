/**
 * Options for each call of a lockspace that does not give them itself. With `Infinity` a call has no such limit.
 * They apply to neither `enqueue` and `adopt`, nor to a leader's campaign and term.
 */
export interface LockspaceDefaults {
  /** How long a call may wait, in ms: a request, a conversion that asks for more, or a recipe other than `runOnce`. */
  readonly timeoutMs?: number
  /** How long a lock may be held, in ms, unless it is persistent. */
  readonly maxHoldMs?: number
  /** What the locks are for. Recipes have labels of their own. */
  readonly label?: string
}

/** Fills in those of the named options that the call leaves out. */
export function withDefaults<Options extends LockspaceDefaults>(
  options: Options,
  defaults: LockspaceDefaults | undefined,
  names: readonly (keyof LockspaceDefaults)[] = ['timeoutMs', 'maxHoldMs'],
): Options {
  // What is no object stays, for the error of its call.
  if (defaults === undefined || typeof options !== 'object' || options === null) return options
  const all = { ...options } as Record<string, unknown>
  for (const name of names) {
    if (defaults[name] === undefined) continue
    // A persistent lock keeps unfinished work locked, so it takes no limit.
    if (name === 'maxHoldMs' && all['persistent'] === true) continue
    if (all[name] === undefined) all[name] = defaults[name]
    if (all[name] === Number.POSITIVE_INFINITY) delete all[name]
  }
  return all as Options
}
