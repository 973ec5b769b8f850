/**
 * Chooses the leader: the oldest reachable member that can use the store. A wrong choice costs time but never
 * safety, because every write is a compare-and-swap.
 */
import type { Instant } from '@holdfast/primitives'
import type { MessageOf } from '../model/messages.ts'
import { keepaliveMs } from '../model/store-timing.ts'
import { isSameProcess, type ProcessId, type View, type ViewMember } from '../model/view.ts'
import { isLeader } from '../rules/state.ts'
import { type StoreState, storeParametersOf } from './store-state.ts'
import { isFailingOver } from './timeline.ts'

/** The members that this process does not suspect, oldest first. */
export function successionOrder(state: StoreState, view: View): readonly ViewMember[] {
  return view.members
    .filter(({ node }) => !state.members.isSuspect(node))
    .sort((a, b) => a.joined - b.joined || a.id - b.id)
}

export function chooseLeader(state: StoreState, view: View): void {
  const succession = successionOrder(state, view).filter(
    (member) => !suspectsMajority(state, view, member),
  )
  const leader = (succession.find((member) => hasStore(state, member)) ?? succession[0])?.node
  if (leader === state.leader?.node) return
  state.leader = leader === undefined ? undefined : { node: leader }
  state.evidence.badLinks.clear()
  state.out.observe({ kind: 'leader-changed', leader })
}

export function hasStore(state: StoreState, member: ViewMember): boolean {
  return isSameProcess(member, state.self)
    ? hasOwnStore(state)
    : !state.succession.withoutStore.has(member.node)
}

/**
 * True while this member can use the store. It defers to a majority that is behind only when it has no write
 * in flight, so the next writer is ordered after it.
 */
export function hasOwnStore(state: StoreState): boolean {
  const { register, visibility } = state
  if (register.failure !== undefined || visibility.behind !== undefined || isFailingOver(state))
    return false
  return register.open?.next !== undefined || !areMostBehind(state)
}

/** True when the stores of more than half of the members lack the newest write that this member knows of. */
export function areMostBehind({ memory, visibility, self, members }: StoreState): boolean {
  if (visibility.lackedBy.size === 0 && visibility.behind === undefined) return false
  const all = memory.view?.members ?? []
  const behind = all.filter(({ node }) => {
    const lacked = node === self.node ? visibility.behind?.lacked : visibility.lackedBy.get(node)
    return lacked !== undefined && lacked >= visibility.serial && !members.isSuspect(node)
  })
  return 2 * behind.length > all.length
}

/**
 * True for another member that suspects a majority of the view that this process can reach. That member is
 * about to evict them, and would be left alone.
 */
export function suspectsMajority(state: StoreState, view: View, member: ViewMember): boolean {
  if (isSameProcess(member, state.self)) return false
  const suspects = state.evidence.reports.get(member.node)?.suspects ?? []
  return 2 * suspects.filter((node) => !state.members.isSuspect(node)).length > view.members.length
}

export function noteStoreOf(
  state: StoreState,
  from: ProcessId,
  message: MessageOf<'heartbeat'>,
): void {
  if (message.hasNoStore === true) state.succession.withoutStore.add(from.node)
  else state.succession.withoutStore.delete(from.node)
}

/**
 * When this member's next keepalive write is due. Followers write too if they learn of no write for a while.
 */
export function keepaliveAt(state: StoreState, view: View): Instant {
  const { register, outage, timing } = state
  const intervalMs = keepaliveMs(storeParametersOf(view))
  const position = successionOrder(state, view).findIndex(({ node }) => node === state.self.node)
  const followerTimeoutMs =
    Math.max(3 * intervalMs, intervalMs + 3 * timing.heartbeatMs) + position * timing.retryMs
  const usualAt =
    (outage.writtenAt ?? state.life.startedAt) + (isLeader(state) ? intervalMs : followerTimeoutMs)
  const dueAt = Math.min(
    usualAt,
    (isLeader(state) ? state.ghosts.writeDueAt : undefined) ?? usualAt,
  )
  // Only a write of its own shows this process that the store is available again.
  return register.failure === undefined
    ? dueAt
    : Math.min(dueAt, register.failure.askedAt + intervalMs)
}
