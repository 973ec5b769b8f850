/**
 * Decides which view the leader writes to the store next, and when. Most rules here are optimizations: they
 * save the remaining members from a long wait after an eviction (`ghosts.ts`).
 */
import type { NodeName } from '@holdfast/primitives'
import { keepaliveMs, requestMs, type StoreTiming } from '../model/store-timing.ts'
import { type Ghost, isMember, type View, type ViewMember } from '../model/view.ts'
import { membersToEvict } from '../rules/evidence.ts'
import { type Change, nextView } from '../rules/next-view.ts'
import { finalLeavers } from '../rules/proposal-batching.ts'
import { isLegacyProtocol } from '../rules/protocol.ts'
import { isLeader } from '../rules/state.ts'
import { nextNote } from './extension-note.ts'
import { keepsHalf } from './ghosts.ts'
import { suspectsMajority } from './leader-choice.ts'
import { outageOf, shortOutageOf } from './outage.ts'
import { hasLease, type StoreState, storeParametersOf, storeTiming } from './store-state.ts'
import { isFailingOver, nextTimeline, onTimeline } from './timeline.ts'

export function plan(state: StoreState, base: View): View | undefined {
  if (!isLeader(state) || state.register.proposal !== undefined) return undefined
  if (isFailingOver(state)) return undefined
  const evict = new Map(membersToEvict(state, base))
  for (const member of state.now < state.evidence.evictFrom ? [] : base.members) {
    if (suspectsMajority(state, base, member)) evict.set(member.node, 'hears too few of the others')
  }
  const goodbye = new Set(removableLeavers(state, base, evict.size > 0))
  const change = { evict, goodbye, reason: reasonOfStore(state, base) }
  const next = viewAfter(state, base, change)
  // A node that joined during the slow wait would start another by its death, in a crash loop for ever.
  // On a backup, it could also end the wait with the death of an incarnation that has successors.
  const isSlow = next !== undefined && next.ghosts.length > 0 && !keepsHalf(next)
  return isSlow ? viewAfter(state, base, { ...change, defersJoins: true }) : next
}

function viewAfter(state: StoreState, base: View, change: Change): View | undefined {
  const { evict } = change
  const next = nextView(state, base, change)
  if (next === undefined) return undefined
  const isFresh = (ghost: Ghost): boolean => evict.has(ghost.node) && isMember(base, ghost)
  const ghosts = next.ghosts.map((ghost) =>
    isFresh(ghost) ? { ...ghost, epoch: next.epoch } : ghost,
  )
  const members = next.members.map((member) => withKnownAddress(state, member))
  return onTimeline(
    withStoreParameters(state, base, { ...next, members, ghosts }),
    nextTimeline(state, base),
  )
}

/** A node without a setting does not raise the outage time of a running cluster to its own default. */
function nextTiming({ options, given }: StoreState, base: View): StoreTiming {
  const { outageMs, aloneMs = 0 } = options.store ?? {}
  if (outageMs !== undefined) return given
  const keptMs = Math.min(given.outageMs, Math.max(storeParametersOf(base).outageMs, aloneMs))
  return { outageMs: keptMs, aloneMs: Math.min(given.aloneMs, keptMs) }
}

function reasonOfStore(state: StoreState, base: View): string | undefined {
  const { outageMs, aloneMs, timeline } = storeParametersOf(base)
  const next = nextTiming(state, base)
  if (outageMs !== next.outageMs || aloneMs !== next.aloneMs) return 'outage time changed'
  if (timeline !== nextTimeline(state, base))
    return timeline === undefined ? 'all members detect failovers' : 'a member detects no failovers'
  const areAddressesCurrent = base.members.every(
    (member) => withKnownAddress(state, member) === member,
  )
  return areAddressesCurrent ? undefined : 'an address became known'
}

/**
 * The first view of a new cluster has only its writer's address (`bootstrap.ts`), yet other members may be
 * alive.
 */
function withKnownAddress({ self, options, peers }: StoreState, member: ViewMember): ViewMember {
  const { node } = member
  const address = node === self.node ? options.self.address : peers.addresses.get(node)
  const isNew = member.address === node && address !== undefined && address !== node
  return isNew ? { ...member, address } : member
}

/** Adds the store parameters to the view after `base`. Drops departed names to keep the record small. */
export function withStoreParameters(state: StoreState, base: View, next: View): View {
  const carried =
    next.lastActive < base.epoch ? storeParametersOf(base) : { widest: 0, longestMs: 0, shortMs: 0 }
  const widest = Math.max(carried.widest, base.members.length)
  const longestMs = Math.max(carried.longestMs, outageOf(base))
  const needed = new Set([...base.members, ...next.members, ...next.ghosts].map(({ node }) => node))
  const names = next.names.filter(({ node }) => needed.has(node))
  const short = !isLegacyProtocol(base) &&
    carried.shortMs !== undefined && { shortMs: Math.max(carried.shortMs, shortOutageOf(base)) }
  const store = {
    ...nextTiming(state, base),
    widest,
    longestMs,
    ...short,
    ...nextNote(state, base, next),
  }
  return onTimeline({ ...next, names, store }, storeParametersOf(base).timeline)
}

/**
 * The members that sent their final leave message and may be removed now. A removed member can no longer
 * report its lease grants. So they stay until all others have responded since, and the ghosts' leases have
 * expired.
 */
function removableLeavers(state: StoreState, view: View, evicts: boolean): readonly NodeName[] {
  const { succession, members, now } = state
  const leaving = finalLeavers(state, view)
  if (leaving.length === 0) return leaving
  if (succession.polledAt === undefined) state.timers.set('heartbeat', now)
  succession.polledAt ??= now
  const sinceMs = now - succession.polledAt
  const haveAnswered = view.members.every(
    ({ node }) => leaving.includes(node) || members.silentMs(node, now) <= sinceMs,
  )
  const isHarmless = state.activeEpoch >= view.epoch ? haveAnswered && !evicts : !keepsHalf(view)
  return leaving.filter((node) => isHarmless || members.isSuspect(node))
}

export function propose(state: StoreState, base: View, next: View): void {
  const evicted = next.ghosts.filter(({ epoch }) => epoch === next.epoch)
  if (2 * evicted.length > base.members.length && mustYield(state)) return
  state.register.proposal = next
  state.out.observe({ kind: 'proposed', epoch: next.epoch, reason: next.reason })
}

/**
 * True while the minority side of a partition lets the majority write first. It waits only briefly, to keep
 * its locks and to grant again soon. But if it has lost its lease and the store was away, it gives the others time to
 * notice that the store is back.
 *
 * The wait begins when the store has answered. If the whole network is down, TCP would deliver the write when it
 * returns, and evict a healthy majority.
 */
function mustYield(state: StoreState): boolean {
  const { succession, register, timing, now } = state
  if (register.failure !== undefined) return true
  if (succession.outnumbered === undefined) state.visibility.readAt = now
  succession.outnumbered ??= {}
  const { answeredAt = now } = succession.outnumbered
  const durations = storeTiming(state)
  const noticeMs = requestMs(durations) + keepaliveMs(durations)
  const wasAway = !hasLease(state) && answeredAt - register.troubledAt < noticeMs
  return now - answeredAt < (wasAway ? noticeMs : 3 * timing.retryMs)
}
