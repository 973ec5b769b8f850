import type { Millis } from '@holdfast/primitives'

/**
 * The lengths of the protocol, in milliseconds. They are a part of the agreed view: see `agreed-timing.ts`.
 */
export interface MembershipTiming {
  /** The time between two heartbeats of one sender. Default 500. */
  readonly heartbeatMs: Millis
  /**
   * A peer that is silent for this long may be suspected. The timeout adapts to each peer, and is never
   * shorter. Default 1500.
   */
  readonly suspectMs: Millis
  /** D: how long a voter's support for a member lasts, by the voter's clock. Default 3000. */
  readonly promiseMs: Millis
  /**
   * The bound on clock drift, 0 to 0.1: no clock runs more than (1 + rho) / (1 - rho) times as fast as another one.
   * Default 0.05.
   */
  readonly rho: number
  /**
   * g: the longest time between a call of `mayContinue` and the effect that it allows. It includes the time
   * that the process's clock may lose unnoticed. Default 100.
   */
  readonly guardMs: Millis
  /**
   * How long a voter waits for a leader before it asks for votes: once to twice this time. Default 1500.
   * In the middle of a change of view, a voter waits only four to six times `retryMs`.
   */
  readonly electionMs: Millis
  /** How long a leader gathers evidence before it proposes a view. Default 100. */
  readonly batchMs: Millis
  /**
   * How long a member may take to install a decided view. The next view evicts a slower member. Default
   * 1500.
   */
  readonly installMs: Millis
  /** The time between two transmissions of an unanswered message. Default 100. */
  readonly retryMs: Millis
  /** The shortest time between two views that only bring notes. Default 5000. */
  readonly notesMs: Millis
  /**
   * How much longer than a node's lease programs trust their locks, 0 to 10,000. So locks can survive the crash of all nodes.
   * The price: what a dead node or a dead program on another machine had stays blocked that much longer. Default 0.
   */
  readonly graceMs?: Millis
}

/**
 * chrony slews a clock by up to 1/12. Leases depend only on the ratio of two rates, and 1.05 / 0.95 covers one
 * machine at that limit while all others are up to 1 % off.
 */
export const RHO_DEFAULT = 0.05

/** The default until 0.2.0. A cluster keeps it in its view until an order changes it. */
export const RHO_LEGACY = 0.01

/** What the same options meant until 0.2.0, be they a name or a copy of a named timing. */
export function withLegacyRho(timing: MembershipTiming): MembershipTiming {
  return timing.rho === RHO_DEFAULT ? { ...timing, rho: RHO_LEGACY } : timing
}

/** For a local network. A dead node is replaced in less than 3 s at the median. */
export const TIMING_DEFAULT: MembershipTiming = {
  heartbeatMs: 500,
  suspectMs: 1500,
  promiseMs: 3000,
  rho: RHO_DEFAULT,
  guardMs: 100,
  electionMs: 1500,
  batchMs: 100,
  installMs: 1500,
  retryMs: 100,
  notesMs: 5000,
}

/** For a few nodes on a quiet local network whose event loops never stall for long. */
export const TIMING_FAST: MembershipTiming = {
  heartbeatMs: 150,
  suspectMs: 500,
  promiseMs: 1000,
  rho: RHO_DEFAULT,
  guardMs: 70,
  electionMs: 500,
  batchMs: 30,
  installMs: 500,
  retryMs: 30,
  notesMs: 1500,
}

/** For round trips of up to half a second. */
export const TIMING_WAN: MembershipTiming = {
  heartbeatMs: 1000,
  suspectMs: 5000,
  promiseMs: 10_000,
  rho: RHO_DEFAULT,
  guardMs: 100,
  electionMs: 5000,
  batchMs: 300,
  installMs: 5000,
  retryMs: 500,
  notesMs: 10_000,
}

/**
 * An order cannot raise the promise above this. A node may have lost its record, or missed the order. It still knows
 * how long it must wait for the promises of the old cluster.
 */
export const ORDERED_PROMISE_MAX: Millis = TIMING_WAN.promiseMs

/** How much longer a length may be by one clock than by another: (1 + rho) / (1 - rho). */
function rateRatio(rho: number): number {
  return (1 + rho) / (1 - rho)
}

/**
 * L: how long a lease lasts, by the member's clock, from the sending of the echoed heartbeat. The "lease
 * inequality" is L <= D (1 - rho) / (1 + rho) - g. So L ends before D in real time, although D began later
 * and by another clock.
 */
export function leaseMs(timing: MembershipTiming): Millis {
  return timing.promiseMs / rateRatio(timing.rho) - timing.guardMs
}

/**
 * W(r): how long another clock must wait, from the receipt of the message, until a remaining promise `r` is
 * over.
 */
export function waitMs(
  { rho }: MembershipTiming | Pick<MembershipTiming, 'rho'>,
  remaining: Millis,
): Millis {
  return remaining * rateRatio(rho)
}

/** The longest length that a timing may have: one hour. */
export const LENGTH_MAX: Millis = 3_600_000
export const RHO_MAX = 0.1

export const LENGTHS = [
  'heartbeatMs',
  'suspectMs',
  'promiseMs',
  'guardMs',
  'electionMs',
  'batchMs',
  'installMs',
  'retryMs',
  'notesMs',
] as const

/** Sentences on the mistakes in a timing; empty when the timing may be used. */
export function checkTiming(timing: MembershipTiming): string[] {
  const faults: string[] = []
  for (const field of LENGTHS) {
    const value = timing[field]
    const isFine = Number.isFinite(value) && value > 0 && value <= LENGTH_MAX
    if (!isFine) faults.push(`${field} must be above 0 and at most ${LENGTH_MAX}, not ${value}`)
  }
  if (!(timing.rho >= 0 && timing.rho <= RHO_MAX)) faults.push(`rho must be 0 to ${RHO_MAX}`)
  const { graceMs = 0 } = timing
  if (!(graceMs >= 0 && graceMs <= ORDERED_PROMISE_MAX))
    faults.push(`graceMs must be 0 to ${ORDERED_PROMISE_MAX}, not ${graceMs}`)
  if (faults.length > 0) return faults
  const { heartbeatMs, suspectMs, promiseMs } = timing
  if (suspectMs < 2 * heartbeatMs) faults.push('suspectMs must be at least 2 heartbeatMs')
  if (suspectMs >= promiseMs) faults.push('suspectMs must be below promiseMs')
  if (promiseMs < 4 * heartbeatMs) faults.push('promiseMs must be at least 4 heartbeatMs')
  // Options that 0.2.0 accepted stay valid, as long as heartbeats can renew their lease.
  faults.push(...leaseFaults(leaseMs(timing) > heartbeatMs ? withLegacyRho(timing) : timing))
  if (timing.retryMs > heartbeatMs) faults.push('retryMs must not exceed heartbeatMs')
  return faults
}

export function leaseFaults(timing: MembershipTiming): readonly string[] {
  return leaseMs(timing) > 2 * timing.heartbeatMs ? [] : ['the lease must exceed 2 heartbeatMs']
}

/** The timing as one text. Equal timings have equal texts. */
export function timingText(timing: MembershipTiming): string {
  const words = [...LENGTHS, 'rho' as const].map((field) => `${field}=${timing[field]}`)
  return [...words, ...(timing.graceMs ? [`graceMs=${timing.graceMs}`] : [])].join(' ')
}

export function isSameTiming(a: MembershipTiming, b: MembershipTiming): boolean {
  return timingText(a) === timingText(b)
}
