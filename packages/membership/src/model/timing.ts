import type { Millis } from '@holdfast/primitives'

/**
 * The protocol's intervals and timeouts, in milliseconds. They are part of the agreed view: see
 * `agreed-timing.ts`.
 */
export interface MembershipTiming {
  /** The time between two heartbeats of one sender. Default 500. */
  readonly heartbeatMs: Millis
  /**
   * A peer that is silent for this long may be suspected. The timeout adapts to each peer, and is never
   * shorter. Default 1500.
   */
  readonly suspectMs: Millis
  /** The lease duration D: how long a voter's grant to a member lasts, on the voter's clock. Default 3000. */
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
   * The election timeout: a voter without a leader campaigns after one to two times this. Default 1500.
   * During a view change it waits only four to six times `retryMs`.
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
   * Only in a view of 0.5.0 or earlier, whose nodes lengthen every session lease by this time. The leader converts it
   * into a session timeout.
   */
  readonly graceMs?: Millis
  /**
   * The session timeout: how long the cluster keeps the locks of a silent client, 0 to 10,000. It delays a recovery
   * only until each client has failed over. Up to `promiseMs` it has no effect. Absent means 0; a new cluster of
   * lock nodes has 10,000.
   */
  readonly sessionTimeoutMs?: Millis
}

type SessionTiming = Pick<MembershipTiming, 'promiseMs' | 'graceMs' | 'sessionTimeoutMs'>

/** What the session timeout adds to the base lease of a session, which is the node's lease plus the grace period. */
export function extensionMs({
  promiseMs,
  graceMs = 0,
  sessionTimeoutMs = 0,
}: SessionTiming): Millis {
  return Math.max(0, sessionTimeoutMs - promiseMs - graceMs)
}

/** How long a session lease may outlast the lease of its node. */
export function outlastMs(timing: SessionTiming): Millis {
  return (timing.graceMs ?? 0) + extensionMs(timing)
}

/** A timeout of 0 is left out, so that the timing equals that of a release without the field. */
export function withSessionTimeout(timing: MembershipTiming, ms: Millis = 0): MembershipTiming {
  const { sessionTimeoutMs: _, ...rest } = timing
  return ms === 0 ? rest : { ...rest, sessionTimeoutMs: ms }
}

/** The same timing with its grace period as a session timeout. No session lease gets shorter. */
export function withoutGrace({ graceMs = 0, ...timing }: MembershipTiming): MembershipTiming {
  if (graceMs === 0) return timing
  const leaseMs = Math.min(timing.promiseMs + graceMs, ORDERED_PROMISE_MAX)
  return withSessionTimeout(timing, Math.max(timing.sessionTimeoutMs ?? 0, leaseMs))
}

/**
 * chrony slews a clock by up to 1/12. Leases depend only on the ratio of two rates, and 1.05 / 0.95 covers one
 * machine at that limit while all others are up to 1 % off.
 */
export const RHO_DEFAULT = 0.05

/** The default until 0.2.0. A cluster keeps it in its view until an admin command changes it. */
export const RHO_LEGACY = 0.01

/** What the same options meant until 0.2.0, whether they name a profile or copy one. */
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
 * The longest lease duration that an admin command can set. So a node that lost its record or missed the
 * command still knows how long to wait for the old cluster's leases.
 */
export const ORDERED_PROMISE_MAX: Millis = TIMING_WAN.promiseMs

/** The largest ratio between two clocks' rates: (1 + rho) / (1 - rho). */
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
 * W(r): how long another clock must wait, from receipt of the message, until a lease grant with `r` remaining
 * has expired.
 */
export function waitMs(
  { rho }: MembershipTiming | Pick<MembershipTiming, 'rho'>,
  remaining: Millis,
): Millis {
  return remaining * rateRatio(rho)
}

/** The longest duration allowed in a timing: one hour. */
export const DURATION_MAX: Millis = 3_600_000
export const RHO_MAX = 0.1

export const DURATION_FIELDS = [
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

export const OPTIONAL_FIELDS = ['graceMs', 'sessionTimeoutMs'] as const

function rangeErrors(timing: MembershipTiming): string[] {
  const errors: string[] = []
  for (const field of DURATION_FIELDS) {
    const value = timing[field]
    const isFine = Number.isFinite(value) && value > 0 && value <= DURATION_MAX
    if (!isFine) errors.push(`${field} must be above 0 and at most ${DURATION_MAX}, not ${value}`)
  }
  if (!(timing.rho >= 0 && timing.rho <= RHO_MAX)) errors.push(`rho must be 0 to ${RHO_MAX}`)
  for (const field of OPTIONAL_FIELDS) {
    const value = timing[field] ?? 0
    if (!(value >= 0 && value <= ORDERED_PROMISE_MAX))
      errors.push(`${field} must be 0 to ${ORDERED_PROMISE_MAX}, not ${value}`)
  }
  return errors
}

/** Validation errors for a timing; empty when it is valid. */
export function checkTiming(timing: MembershipTiming): string[] {
  const errors = rangeErrors(timing)
  if (errors.length > 0) return errors
  const { heartbeatMs, suspectMs, promiseMs } = timing
  if (suspectMs < 2 * heartbeatMs) errors.push('suspectMs must be at least 2 heartbeatMs')
  if (suspectMs >= promiseMs) errors.push('suspectMs must be below promiseMs')
  if (promiseMs < 4 * heartbeatMs) errors.push('promiseMs must be at least 4 heartbeatMs')
  // Options that 0.2.0 accepted stay valid, as long as heartbeats can renew their lease.
  errors.push(...leaseErrors(leaseMs(timing) > heartbeatMs ? withLegacyRho(timing) : timing))
  if (timing.retryMs > heartbeatMs) errors.push('retryMs must not exceed heartbeatMs')
  return errors
}

export function leaseErrors(timing: MembershipTiming): readonly string[] {
  return leaseMs(timing) > 2 * timing.heartbeatMs ? [] : ['the lease must exceed 2 heartbeatMs']
}

/** The canonical string form of a timing. Equal timings give equal strings. */
export function timingText(timing: MembershipTiming): string {
  const given = OPTIONAL_FIELDS.filter((field) => timing[field])
  return [...DURATION_FIELDS, 'rho' as const, ...given]
    .map((field) => `${field}=${timing[field]}`)
    .join(' ')
}

export function isSameTiming(a: MembershipTiming, b: MembershipTiming): boolean {
  return timingText(a) === timingText(b)
}
