/** The start of a process: checks the options, loads the record, and sets the first timers. */
import { createTimerTable } from '@holdfast/primitives'
import { formerTimingOverAt, longestPromiseMs } from './agreed-timing.ts'
import { namesOf } from '../model/cluster-order.ts'
import { type LoadedRecord, loadRecord } from '../model/durable-record.ts'
import { ERA_MS } from './era.ts'
import { createFailureDetector } from './failure-detector.ts'
import { isFounder } from '../by-voters/founding.ts'
import { startFullWait, watchView } from './installation.ts'
import { restartElectionTimer } from '../by-voters/leader-contact.ts'
import { createLeaseHolder } from './lease/holder.ts'
import { createSupporter } from './lease/supporter.ts'
import { FOUNDED_MAX, VOTERS_DEFAULT, VOTERS_MAX, WEIGHT_MAX } from '../model/limits.ts'
import type { MembershipOptions } from '../model/options.ts'
import { createOutbox } from './outbox.ts'
import {
  foundingOf,
  halt,
  isVoter,
  type Memory,
  type State,
  save,
  timingOf,
  weightOf,
} from './state.ts'
import { newStorageId } from '../by-voters/substitutes.ts'
import { checkTiming, type MembershipTiming } from '../model/timing.ts'
import type { View } from '../model/view.ts'

/**
 * How long an only voter waits before it leads. Its restart makes three views, whose eras must not pass the time of day
 * (`era.ts`).
 */
const RESTART_MS = 4 * ERA_MS

const FIRST_ROUNDS = 2 ** 30

/** Creates the state at the first input, because the machine knows no instant before that. */
export function startState(options: MembershipOptions, now: number): State {
  const { node, incarnation } = options.self
  const loaded = loadRecord(options.record, options.cluster, node, options.timing)
  const state = emptyState(options, loaded, now)
  const faults = checkOptions(options)
  if (loaded.kind === 'refused') faults.push(loaded.reason)
  else faults.push(...checkPeers(options, state.memory.view))
  const [fault] = faults
  if (fault !== undefined) {
    halt(state, `${node}/${incarnation}: ${faults.join('; ')}`)
    return state
  }
  begin(state, loaded)
  return state
}

function begin(state: State, loaded: LoadedRecord): void {
  const { timers, now } = state
  if (loaded.kind === 'none') {
    save(state)
    // A founder that lost its disk must not use a ballot of its earlier start again, so it begins with a
    // random round.
    state.election.roundSeen = state.random.below(FIRST_ROUNDS)
  }
  timers.set('heartbeat', now)
  timers.set('join', now)
  const { view } = state.memory
  if (view !== undefined) {
    // The voters may have changed many times since this record was written.
    startFullWait(state, view)
    state.waits.formerTimingUntil = formerTimingOverAt(state, undefined, view)
    watchView(state)
    // No other voter could lead, so the only one waits for none.
    const isOnlyVoter = view.voters.every(({ node }) => node === state.self.node)
    if (isOnlyVoter) timers.set('election', now + RESTART_MS)
    else restartElectionTimer(state)
    return
  }
  if (!isVoter(state) || !isFounder(state)) return
  const { listenMs = 0 } = state.options
  timers.set('election', now + listenMs)
}

/**
 * A fault when the view in the record knows none of the peers in the options. That happens when nodes run
 * alone first and get peers later. Each node would go on with its own cluster and grant the same locks as
 * the others.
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
      'with an empty data folder. To go on with the cluster of this folder, start it without peers',
  ]
}

function checkOptions(options: MembershipOptions): string[] {
  const faults = options.timing === undefined ? [] : checkTiming(options.timing)
  faults.push(...checkNumbers(options))
  const names = options.genesis.map(({ node }) => node)
  if (new Set(names).size !== names.length) faults.push('a name is twice among the first voters')
  const listed = options.genesis.find(({ node }) => node === options.self.node)
  if (listed !== undefined && options.self.votes === 0) {
    faults.push('a first voter needs a vote; to run this node without one, start it with `join`')
  }
  if (options.genesis.some(({ votes }) => !(votes >= 1))) {
    faults.push('every first voter needs at least one vote')
  }
  if (options.tieBreaker !== undefined && options.genesis.length > 0) {
    if (!names.includes(options.tieBreaker))
      faults.push('the tie breaker is none of the first voters')
  }
  if (options.joinAs === 'witness' && options.self.votes === 0) {
    faults.push('a witness without votes has no purpose')
  }
  return faults
}

function checkNumbers(options: MembershipOptions): string[] {
  const { founded = 0, votersMax = VOTERS_DEFAULT } = options
  const ranges = [
    { what: 'the weight', value: weightOf(options), least: 0, most: WEIGHT_MAX },
    { what: 'founded', value: founded, least: 0, most: FOUNDED_MAX },
    { what: 'votersMax', value: votersMax, least: 1, most: VOTERS_MAX },
  ]
  return ranges
    .filter(({ value, least, most }) => !Number.isInteger(value) || value < least || value > most)
    .map(
      ({ what, value, least, most }) =>
        `${what} must be a whole number from ${least} to ${most}, not ${value}`,
    )
}

function memoryFrom(options: MembershipOptions, loaded: LoadedRecord): Memory {
  if (loaded.kind === 'record') {
    const { storageId, promised, accepted, view, formerEra } = loaded.record
    return { storageId, promised, accepted, view, formerEra }
  }
  const storageId = newStorageId(options)
  return { storageId, promised: undefined, accepted: undefined, view: undefined }
}

/** A class, because V8 reads every field of an object literal slowly when the literal has a getter. */
class Timed {
  readonly options: MembershipOptions
  readonly memory: Memory

  constructor(options: MembershipOptions, memory: Memory) {
    this.options = options
    this.memory = memory
  }

  get timing(): MembershipTiming {
    return timingOf(this.options, this.memory)
  }
}

function emptyState(options: MembershipOptions, loaded: LoadedRecord, now: number): State {
  const { self } = options
  const memory = memoryFrom(options, loaded)
  const timing = (): MembershipTiming => timingOf(options, memory)
  const found = loaded.kind === 'record' ? loaded.record : undefined
  // A process that never had a view has made no promise.
  const promisedMs = found?.view === undefined ? undefined : longestPromiseMs(found.view)
  const quarantineUntil = promisedMs === undefined ? undefined : now + promisedMs
  return Object.assign(new Timed(options, memory), {
    self: { node: self.node, incarnation: self.incarnation },
    role: { current: { kind: 'follower' } },
    founding: foundingOf(options),
    random: options.random,
    out: createOutbox(self.node, found),
    timers: createTimerTable(),
    supporter: createSupporter(quarantineUntil),
    lease: createLeaseHolder(timing()),
    members: createFailureDetector(timing),
    voters: createFailureDetector(timing),
    life: {
      startedAt: now,
      joining: undefined,
      joined: undefined,
      heartbeats: 0,
      orders: new Map(),
      leaving: undefined,
      saidGoodbye: false,
      ended: false,
      moving: undefined,
    },
    condition: { lateness: 0, leaseMood: 'none', isQuorate: true, isDiskHung: false },
    peers: { addresses: new Map(), evictions: new Map(), told: new Map(), otherDisks: new Set() },
    evidence: { reports: new Map(), badLinks: new Map(), judgeFrom: now },
    election: { leaderHeardAt: undefined, hasMetLeader: false, roundSeen: 0 },
    pending: { joins: new Map(), leaves: new Map(), notes: new Map(), orders: new Map() },
    notes: { number: 0, own: undefined, learnedAt: undefined },
    waits: {
      activation: undefined,
      fencings: new Map(),
      electorateChangedUntil: now,
      formerTimingUntil: now,
    },
    now,
    activeEpoch: 0,
    leader: undefined,
  } satisfies Omit<State, keyof Timed>)
}
