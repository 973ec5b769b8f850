/** Reports the store's health to operators, and which nodes this process is waiting for. */
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import { keepaliveMs } from '../model/store-timing.ts'
import type { ProcessId } from '../model/view.ts'
import type { StoreStatus } from '../rules/agreement.ts'
import { isSelfMember } from '../rules/state.ts'
import { entryAt } from './bootstrap.ts'
import { lostWritesOverAt } from './failover.ts'
import { outageEndsAt, outageOf } from './outage.ts'
import { BEHIND, type StoreState, storeParametersOf } from './store-state.ts'
import { isOnCopy } from './write-visibility.ts'

/** The time between two reports of one wait. */
const REPORT_INTERVAL_MS: Millis = 10_000

export function storeStatus(state: StoreState, now: Instant): StoreStatus {
  const { outage, register, visibility } = state
  const wait = waitOf(state)
  return {
    writeAgeMs: outage.writtenAt === undefined ? undefined : Math.max(0, now - outage.writtenAt),
    outageMs: outageInEffect(state),
    failure: register.failure?.reason ?? (visibility.behind === undefined ? undefined : BEHIND),
    wait: wait && reportOf(state, wait, now),
  }
}

/** For how long after the last write this member may act. It is less than the outage time while a member is silent. */
function outageInEffect(state: StoreState): Millis {
  const { memory, outage, given } = state
  if (memory.view === undefined) return given.outageMs
  if (outage.writtenAt === undefined) return outageOf(memory.view)
  return Math.min(outageOf(memory.view), outageEndsAt(state, memory.view) - outage.writtenAt)
}

/** Reports a wait that is longer than the usual one for a dead member. */
export function reportWait(state: StoreState): void {
  const { ghosts, register, timing, now } = state
  const wait = now - ghosts.reportedAt < REPORT_INTERVAL_MS ? undefined : waitOf(state)
  if (wait === undefined || wait.until - now <= 1.5 * timing.promiseMs) return
  if (wait.nodes.length === 0 && wait.mayLackWrites !== true) return
  const hasJustAsked =
    !isSelfMember(state) && now - (register.found?.since ?? now) < timing.suspectMs
  if (hasJustAsked) return
  ghosts.reportedAt = now
  state.out.observe({ kind: 'awaits', ...reportOf(state, wait, now) })
}

function reportOf(
  state: StoreState,
  { until, ...wait }: Wait,
  now: Instant,
): NonNullable<StoreStatus['wait']> {
  return {
    ...wait,
    remainingMs: Math.max(0, until - now),
    ...(isOnCopy(state) && { isCopy: true }),
  }
}

interface Wait {
  readonly nodes: readonly NodeName[]
  readonly until: Instant
  readonly mayLackWrites?: boolean
}

function waitOf(state: StoreState): Wait | undefined {
  const { view } = state.memory
  if (view === undefined || !isSelfMember(state)) return waitToEnter(state)
  const { writeDueAt = state.now } = state.ghosts
  const ends = [...(state.waits.activation?.ghostsUntil.values() ?? [])].map((end) =>
    Number.isFinite(end) ? end : writeDueAt,
  )
  return ends.length === 0 ? undefined : { nodes: namesIn(view.ghosts), until: Math.max(...ends) }
}

/** `undefined` while a member shows a sign of life. */
function waitToEnter(state: StoreState): Wait | undefined {
  const { memory, register, now } = state
  const { found } = register
  if (found === undefined) return undefined
  const until = entryAt(state, found)
  const cause = lostWritesOverAt(state, found) >= until && { mayLackWrites: true }
  if (found.record === undefined) return { nodes: [], until, ...cause }
  const { view } = found.record
  const hearsMember = memory.view !== undefined
  const seesWrites = found.isChange && now - found.since < 2 * keepaliveMs(storeParametersOf(view))
  if (hearsMember || seesWrites) return undefined
  return {
    nodes: namesIn([...view.members, ...(view.epoch > found.record.active ? view.ghosts : [])]),
    until,
    ...cause,
  }
}

function namesIn(processes: readonly ProcessId[]): readonly NodeName[] {
  return [...new Set(processes.map(({ node }) => node))]
}
