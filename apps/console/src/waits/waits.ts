/** Finds the blockers of each waiting call. A master could name them, but would read the whole queue for each call. */
import type { LockReport, ResourceName, SessionReport } from '@holdfast/client'
import { isCompatible, overlaps } from '@holdfast/lock-engine/internal'

/** A request or a conversion that waits. */
export interface Wait {
  readonly call: LockReport
  /**
   * Up to 8 holders that conflict with the call: first those that may be in a wait cycle, then those that
   * wait, then the oldest.
   */
  readonly holders: readonly LockReport[]
  /** When no holder conflicts: the nearest earlier call that a holder blocks. */
  readonly behind?: LockReport
}

/** A call, and the holder or the earlier call that it waits for. */
export interface Step {
  readonly call: LockReport
  readonly blocker: LockReport
}

/** How many holders a wait names. */
export const HOLDERS_MAX = 8

/** The waits among these locks. The longest comes first. */
export function findWaits(locks: readonly LockReport[]): readonly Wait[] {
  const waiting = new Set(locks.filter(isWaiting).map(keyOfSession))
  const byResource = [...Map.groupBy(locks, ({ resource }) => keyOf(resource)).values()]
  const suspects = suspectsOf(byResource)
  const rank = (lock: LockReport): number =>
    Number(waiting.has(keyOfSession(lock))) + Number(suspects.has(keyOfSession(lock)))
  const waits = byResource.flatMap((all) =>
    waitsOn(
      all.filter(isWaiting).sort(byQueuePosition),
      all.filter(({ granted }) => granted).sort((a, b) => rank(b) - rank(a) || b.forMs - a.forMs),
    ),
  )
  return waits.sort((a, b) => b.call.forMs - a.call.forMs)
}

/**
 * The sessions that may be in a wait cycle: those left after repeatedly removing every session that can
 * proceed.
 */
function suspectsOf(byResource: readonly (readonly LockReport[])[]): ReadonlySet<string> {
  const queues = byResource.map((all) => ({
    holders: new Set(all.filter(({ granted }) => granted).map(keyOfSession)),
    waiters: new Set(all.filter(isWaiting).map(keyOfSession)),
  }))
  const bySession = (side: 'holders' | 'waiters') =>
    Map.groupBy(
      queues.flatMap((queue) => [...queue[side]].map((session) => ({ session, queue }))),
      ({ session }) => session,
    )
  const held = bySession('holders')
  const open = new Map([...bySession('waiters')].map(([session, all]) => [session, all.length]))
  const ended = new Set([...held.keys()].filter((session) => !open.has(session)))
  const free = (waiters: ReadonlySet<string>): void => {
    for (const waiter of waiters) {
      open.set(waiter, (open.get(waiter) ?? 0) - 1)
      if (open.get(waiter) === 0) ended.add(waiter)
    }
  }
  // The loop also visits the sessions that it adds.
  for (const session of ended) {
    for (const { queue } of held.get(session) ?? []) {
      queue.holders.delete(session)
      if (queue.holders.size === 0) free(queue.waiters)
    }
  }
  return new Set([...open.keys()].filter((session) => !ended.has(session)))
}

function waitsOn(queue: readonly LockReport[], granted: readonly LockReport[]): readonly Wait[] {
  let behind: LockReport | undefined
  return queue.map((call) => {
    const holders: LockReport[] = []
    for (const holder of granted) {
      if (conflicts(holder, call) && holders.push(holder) === HOLDERS_MAX) break
    }
    if (holders.length === 0 && behind !== undefined) return { call, holders, behind }
    if (holders.length > 0) behind = call
    return { call, holders }
  })
}

function conflicts(holder: LockReport, call: LockReport): boolean {
  if (isCompatible(holder.granted ?? 'NL', call.wanted ?? 'NL')) return false
  if (holder === call || (call.owner !== undefined && call.owner === holder.owner)) return false
  return overlaps(holder.range, call.wantedRange)
}

/** Conversions come before requests. */
function byQueuePosition(a: LockReport, b: LockReport): number {
  const order = Number(a.queue === 'waiting') - Number(b.queue === 'waiting')
  return order || (a.position ?? 0) - (b.position ?? 0)
}

function isWaiting({ queue }: LockReport): boolean {
  return queue !== 'granted'
}

/** The session's name at its current node, as queries take it: `n1/3`. */
export function sessionOf({ node, session }: Pick<LockReport, 'node' | 'session'>): string {
  return `${node}/${session}`
}

/** A session, a lock, or a lock that blocks another. */
export type OfSession = Pick<LockReport, 'node' | 'session' | 'sessionId' | 'orphan'> &
  Pick<SessionReport, 'id'>

/** The id that the session keeps for life. An orphan has outlived its session, and an older client has no id. */
export function lastingIdOf({ id, sessionId, orphan }: OfSession): string | undefined {
  return orphan === true ? undefined : (id ?? sessionId)
}

/**
 * A key shared by everything that belongs to one session, across failover and its direct sessions (branches).
 * `revoke` accepts it.
 */
export function keyOfSession(of: OfSession): string {
  return lastingIdOf(of) ?? sessionOf(of)
}

/** The name of a session for people: the first 8 digits of its id, or else `n1/3`. */
export function nameOfSession(of: OfSession): string {
  return lastingIdOf(of)?.slice(0, 8) ?? sessionOf(of)
}

/** A unique string for each resource, whatever bytes its names contain. */
export function keyOf({ space, path = [], name }: ResourceName): string {
  return JSON.stringify([space, ...path, name])
}
