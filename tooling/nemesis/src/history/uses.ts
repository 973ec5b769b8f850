import type { Event } from './event.ts'

/** A use of a lock by a client, put together from the events of the history. */
export interface Use {
  readonly client: string
  readonly call: number
  readonly name: string
  readonly mode: 'EX' | 'PR'
  readonly askedAt: number
  grantedAt?: number
  token?: bigint
  /** The first and the last moment at which the client believed that it held the lock. */
  heldFrom?: number
  heldUntil?: number
  toldLost?: { readonly at: number; readonly turns: readonly number[] }
  endedAt?: number
  failure?: string
}

/** A use whose client considered the lock held at least once. */
export type HeldUse = Use & { readonly heldFrom: number; readonly heldUntil: number }

/** Groups the events by the use that they belong to. */
export function readUses(history: readonly Event[]): readonly Use[] {
  const uses = new Map<string, Use>()
  for (const event of history) {
    if (!('call' in event)) continue
    const key = `${event.client}/${event.call}`
    if (event.kind === 'asked') {
      const { client, call, name, mode, at } = event
      uses.set(key, { client, call, name, mode, askedAt: at })
      continue
    }
    const use = uses.get(key)
    if (use !== undefined) Object.assign(use, learned(use, event))
  }
  return [...uses.values()]
}

type Later = Exclude<Extract<Event, { readonly call: number }>, { readonly kind: 'asked' }>

function learned(use: Use, event: Later): Partial<Use> {
  const { at } = event
  if (event.kind === 'held') return { heldFrom: use.heldFrom ?? at, heldUntil: at }
  if (event.kind === 'told-lost') return { toldLost: { at, turns: event.turns } }
  if (event.kind === 'ended') {
    return event.failure === undefined ? { endedAt: at } : { endedAt: at, failure: event.failure }
  }
  return event.token === undefined
    ? { grantedAt: at }
    : { grantedAt: at, token: BigInt(event.token) }
}

/** The uses in which a client considered its lock held, grouped by lock name and ordered by start. */
export function heldUsesByName(uses: readonly Use[]): ReadonlyMap<string, readonly HeldUse[]> {
  const held = uses.filter((use): use is HeldUse => use.heldFrom !== undefined)
  return Map.groupBy(
    held.toSorted((one, other) => one.heldFrom - other.heldFrom),
    ({ name }) => name,
  )
}

export const isConflict = (one: Use, other: Use): boolean =>
  one.mode === 'EX' || other.mode === 'EX'
