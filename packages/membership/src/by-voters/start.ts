/** Startup in a cluster with voters: loads the record, and sets the first election timer. */

import type { Instant } from '@holdfast/primitives'
import { namesOf } from '../model/cluster-precedence.ts'
import { type LoadedRecord, loadRecord } from '../model/durable-record.ts'
import type { MembershipOptions } from '../model/options.ts'
import type { View } from '../model/view.ts'
import { formerTimingOverAt } from '../rules/agreed-timing.ts'
import { ERA_MS } from '../rules/era.ts'
import { watchView } from '../rules/installation.ts'
import { commonState, startUnlessInvalid } from '../rules/start.ts'
import { type DurableState, isVoter } from '../rules/state.ts'
import { startFullWait } from './adoption.ts'
import { isBootstrapProposer } from './bootstrap.ts'
import { byVoters } from './by-voters.ts'
import { restartElectionTimer } from './leader-contact.ts'
import { newStorageId } from './substitutes.ts'
import { bootstrapFingerprint, save, type VoterState } from './voter-state.ts'

/**
 * How long a sole voter waits before it leads. Its restart produces three views, whose eras must not overtake
 * the wall clock (`era.ts`).
 */
const RESTART_MS = 4 * ERA_MS

const FIRST_ROUNDS = 2 ** 30

export function startByVoters(options: MembershipOptions, now: Instant): VoterState {
  const loaded = loadRecord(options.record, options.cluster, options.self.node, options.timing)
  const found = loaded.kind === 'record' ? loaded.record : undefined
  const state: VoterState = Object.assign(
    commonState(options, memoryFrom(options, loaded), found, now),
    {
      agreement: byVoters,
      role: { current: { kind: 'follower' } as const },
      election: { leaderHeardAt: undefined, roundSeen: 0 },
      founding: bootstrapFingerprint(options),
    },
  )
  const ofRecord =
    loaded.kind === 'refused' ? [loaded.reason] : checkPeers(options, state.memory.view)
  if (startUnlessInvalid(state, [...checkOptions(options), ...ofRecord])) begin(state, loaded)
  return state
}

function begin(state: VoterState, loaded: LoadedRecord): void {
  const { timers, now } = state
  if (loaded.kind === 'none') {
    save(state)
    // A bootstrap proposer that lost its disk must not reuse a ballot of an earlier incarnation, so it starts
    // at a random round.
    state.election.roundSeen = state.random.below(FIRST_ROUNDS)
  }
  const { view } = state.memory
  if (view !== undefined) {
    // The voters may have changed many times since this record was written.
    startFullWait(state, view)
    state.waits.formerTimingUntil = formerTimingOverAt(state, undefined, view)
    watchView(state)
    // A sole voter need not wait for another leader.
    const isOnlyVoter = view.voters.every(({ node }) => node === state.self.node)
    if (isOnlyVoter) timers.set('election', now + RESTART_MS)
    else restartElectionTimer(state)
    return
  }
  if (!isVoter(state) || !isBootstrapProposer(state)) return
  const { listenMs = 0 } = state.options
  timers.set('election', now + listenMs)
}

/**
 * Returns an error when the stored view knows none of the configured peers, as when single-node clusters are
 * later given peers. Each node would continue its own cluster, and grant the same locks as the others.
 */
function checkPeers(options: MembershipOptions, view: View | undefined): string[] {
  const listed = [...options.seeds, ...options.genesis].map(({ node }) => node)
  const peers = [...new Set(listed)].filter((node) => node !== options.self.node)
  if (view === undefined || peers.length === 0) return []
  const known = namesOf(view)
  if (peers.some((node) => known.has(node))) return []
  return [
    `its data folder belongs to a cluster of ${[...known].sort().join(', ')}, which knows none of its ` +
      `peers ${peers.join(', ')}. To make it part of their cluster, or to found one with them, start it ` +
      'with an empty data folder. To continue with the cluster of this folder, start it without peers',
  ]
}

function checkOptions(options: MembershipOptions): string[] {
  const errors: string[] = []
  const names = options.genesis.map(({ node }) => node)
  if (new Set(names).size !== names.length) errors.push('a name is twice among the first voters')
  const listed = options.genesis.find(({ node }) => node === options.self.node)
  if (listed !== undefined && options.self.votes === 0) {
    errors.push('a first voter needs a vote; to run this node without one, start it with `join`')
  }
  if (options.genesis.some(({ votes }) => !(votes >= 1))) {
    errors.push('every first voter needs at least one vote')
  }
  if (options.tieBreaker !== undefined && options.genesis.length > 0) {
    if (!names.includes(options.tieBreaker))
      errors.push('the tie breaker is none of the first voters')
  }
  if (options.joinAs === 'witness' && options.self.votes === 0) {
    errors.push('a witness without votes has no purpose')
  }
  return errors
}

function memoryFrom(options: MembershipOptions, loaded: LoadedRecord): DurableState {
  if (loaded.kind === 'record') {
    const { storageId, promised, accepted, view, formerEra } = loaded.record
    return { storageId, promised, accepted, view, formerEra }
  }
  const storageId = newStorageId(options)
  return { storageId, promised: undefined, accepted: undefined, view: undefined }
}
