/** Startup: validates the options, and creates the state common to both agreement backends. */
import { createTimerTable, type Instant } from '@holdfast/primitives'
import type { DurableRecord } from '../model/durable-record.ts'
import { initialTiming } from '../model/given-timing.ts'
import {
  DATA_LENGTH_MAX,
  FOUNDED_MAX,
  VOTERS_DEFAULT,
  VOTERS_MAX,
  WEIGHT_MAX,
} from '../model/limits.ts'
import type { MembershipOptions } from '../model/options.ts'
import { checkTiming, type MembershipTiming } from '../model/timing.ts'
import { processKey } from '../model/view.ts'
import { longestLeaseMs } from './agreed-timing.ts'
import { createFailureDetector } from './failure-detector.ts'
import { createLeaseHolder } from './lease/holder.ts'
import { createSupporter } from './lease/supporter.ts'
import { createOutbox } from './outbox.ts'
import { type DurableState, halt, type State, timingOf, weightOf } from './state.ts'

/**
 * Halts the process if its options or record are invalid. Otherwise sets the first timers, and returns true.
 */
export function startUnlessInvalid(state: State, backendErrors: readonly string[]): boolean {
  const { options, self, timers, now } = state
  const ofTiming = checkTiming(initialTiming(options))
  const errors = [...ofTiming, ...checkNumbers(options), ...backendErrors]
  if (errors.length > 0) {
    halt(state, `${processKey(self)}: ${errors.join('; ')}`)
    return false
  }
  timers.set('heartbeat', now)
  timers.set('join', now)
  return true
}

function checkNumbers(options: MembershipOptions): string[] {
  const { founded = 0, votersMax = VOTERS_DEFAULT } = options
  const ranges = [
    { what: 'the weight', value: weightOf(options), least: 0, most: WEIGHT_MAX },
    {
      what: 'the length of data',
      value: options.self.data?.length ?? 0,
      least: 0,
      most: DATA_LENGTH_MAX,
    },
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

/** A class, because V8 reads every field of an object literal slowly when the literal has a getter. */
class Timed {
  readonly options: MembershipOptions
  readonly memory: DurableState

  constructor(options: MembershipOptions, memory: DurableState) {
    this.options = options
    this.memory = memory
  }

  get timing(): MembershipTiming {
    return timingOf(this.options, this.memory)
  }
}

/**
 * `found` is the record on disk. The state is created at the first input, because the time is unknown before
 * then.
 */
export function commonState(
  options: MembershipOptions,
  memory: DurableState,
  found: DurableRecord | undefined,
  now: Instant,
): Omit<State, 'agreement'> {
  const { self } = options
  const timing = (): MembershipTiming => timingOf(options, memory)
  // A process that never had a view has granted no lease.
  const grantedMs = found?.view === undefined ? undefined : longestLeaseMs(found.view)
  const quarantineUntil = grantedMs === undefined ? undefined : now + grantedMs
  return Object.assign(new Timed(options, memory), {
    self: { node: self.node, incarnation: self.incarnation },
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
      hasMetLeader: false,
      hasInit: false,
      joined: undefined,
      heartbeats: 0,
      polled: 0,
      orders: new Map(),
      data: options.self.data,
      handover: undefined,
      leaving: undefined,
      hasSentFinalLeave: false,
      ended: false,
      moving: undefined,
    },
    condition: { lateness: 0, leaseMood: 'none', isQuorate: true, isDiskHung: false },
    peers: { addresses: new Map(), evictions: new Map(), told: new Map(), otherDisks: new Set() },
    evidence: {
      reports: new Map(),
      badLinks: new Map(),
      judgeFrom: now,
      evictFrom: now,
      isRoutine: false,
      stableUntil: now,
    },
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
  } satisfies Omit<State, keyof Timed | 'agreement'>)
}
