export interface Step {
  /** A path whose first part names the suite. */
  readonly name: string
  /** A shell line for the root. Exit code 77 says that this machine cannot run it. */
  readonly command: string
  /** True for each file whose change makes the step run again. */
  readonly reads: (path: string) => boolean
}

/** A filter is a step's name, or its first parts. No filter selects all. Throws for one that selects nothing. */
export function select(steps: readonly Step[], filters: readonly string[]): readonly Step[] {
  if (filters.length === 0) return steps
  const chosen = filters.flatMap((filter) => {
    const own = steps.filter(({ name }) => `${name}/`.startsWith(filter.replace(/\/?$/, '/')))
    if (own.length === 0) throw new Error(`No suite or step is named "${filter}". See --list.`)
    return own
  })
  return [...new Set(chosen)]
}
