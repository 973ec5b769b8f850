/** Finds the blockers of each waiting call. A master could name them, but would read the whole queue for each call. */
import type { LockReport, SessionReport } from '@holdfast/client'
import { IntervalTree, isCompatible, type LockMode, overlaps } from '@holdfast/lock-engine/internal'
import { stuckAmong } from './graphs.ts'
import { keyOfSession } from './keys.ts'
import { Parties, type Party } from './parties.ts'
import { partOf, rowKeyOf } from './semaphores.ts'

/** A request or a conversion that waits. */
export interface Wait {
  readonly call: LockReport
  /**
   * Up to 8 holders that conflict with the call: first those that may be in a wait cycle, then those that
   * wait, then the oldest. For a semaphore: the holders of all slots.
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

/** A call that has moved in a long queue during the list has no position. */
const LAST = Number.MAX_SAFE_INTEGER
/** With more holders, an index finds those that conflict. */
const SCAN_MAX = 32

/** The waits among these locks. The longest comes first. */
export function findWaits(
  locks: readonly LockReport[],
  sessions: readonly SessionReport[] = [],
): readonly Wait[] {
  const waiting = new Set(locks.filter(isWaiting).map(keyOfSession))
  const rows = Map.groupBy(locks, rowKeyOf)
  const suspects = suspectsOf(rows, new Parties(locks.filter(isWaiting), sessions))
  const rank = (lock: LockReport): number =>
    Number(waiting.has(keyOfSession(lock))) + 2 * Number(suspects.has(lock))
  const waits = [...rows.values()].flatMap((all) =>
    (all[0] && partOf(all[0]) ? waitsForSlots : waitsOn)(
      all.filter(isWaiting).sort(byQueuePosition),
      all.filter(({ granted }) => granted).sort((a, b) => rank(b) - rank(a) || b.forMs - a.forMs),
      rank,
    ),
  )
  return waits.sort((a, b) => b.call.forMs - a.call.forMs)
}

/** The holders that would be deadlocked if each call conflicted with all holders of its resource. */
function suspectsOf(
  rows: ReadonlyMap<string, readonly LockReport[]>,
  parties: Parties,
): ReadonlySet<unknown> {
  return stuckAmong<string | LockReport | Party>([...rows.keys()], (vertex) => {
    if (typeof vertex === 'string') return rows.get(vertex)?.filter(({ granted }) => granted) ?? []
    return 'calls' in vertex ? vertex.calls.map(rowKeyOf) : parties.of(vertex)
  })
}

function waitsForSlots(
  queue: readonly LockReport[],
  granted: readonly LockReport[],
): readonly Wait[] {
  const holders = granted.filter((lock) => partOf(lock)?.inUse)
  return queue.map((call) => ({ call, holders }))
}

function waitsOn(
  queue: readonly LockReport[],
  granted: readonly LockReport[],
  rank: Rank,
): readonly Wait[] {
  const candidatesFor = granted.length > SCAN_MAX ? indexOf(granted, rank) : () => granted
  let behind: LockReport | undefined
  return queue.map((call) => {
    const holders: LockReport[] = []
    for (const holder of candidatesFor(call)) {
      if (conflicts(holder, call) && holders.push(holder) === HOLDERS_MAX) break
    }
    if (holders.length === 0 && behind !== undefined) return { call, holders, behind }
    if (holders.length > 0) behind = call
    return { call, holders }
  })
}

type Rank = (holder: LockReport) => number

/** Finds the first conflicting holders of each rank and mode, and returns them in the order of `granted`. */
function indexOf(
  granted: readonly LockReport[],
  rank: Rank,
): (call: LockReport) => readonly LockReport[] {
  const trees = new Map<string, { readonly mode: LockMode; readonly tree: IntervalTree<number> }>()
  for (const [at, holder] of granted.entries()) {
    const [key, mode] = [`${rank(holder)} ${holder.granted}`, holder.granted ?? 'NL']
    if (!trees.has(key)) trees.set(key, { mode, tree: new IntervalTree() })
    trees.get(key)?.tree.add(holder.range, at, holder.owner ?? holder)
  }
  return (call) => {
    const found: number[] = []
    for (const { mode, tree } of trees.values()) {
      const full = found.length + HOLDERS_MAX
      if (!isCompatible(mode, call.wanted ?? 'NL'))
        tree.some(call.wantedRange, (at) => found.push(at) === full, call.owner ?? call)
    }
    return found.sort((a, b) => a - b).map((at) => granted[at] as LockReport)
  }
}

function conflicts(holder: LockReport, call: LockReport): boolean {
  if (isCompatible(holder.granted ?? 'NL', call.wanted ?? 'NL')) return false
  if (holder === call || (call.owner !== undefined && call.owner === holder.owner)) return false
  return overlaps(holder.range, call.wantedRange)
}

/** Conversions come before requests. */
export function byQueuePosition(a: LockReport, b: LockReport): number {
  const order = Number(a.queue === 'waiting') - Number(b.queue === 'waiting')
  return order || (a.position ?? LAST) - (b.position ?? LAST)
}

function isWaiting({ queue }: LockReport): boolean {
  return queue !== 'granted'
}
