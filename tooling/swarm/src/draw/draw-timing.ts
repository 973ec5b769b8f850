import {
  type MembershipTiming,
  TIMING_DEFAULT,
  TIMING_FAST,
  TIMING_WAN,
} from '@holdfast/membership'
import type { Random } from '@holdfast/primitives/internal'
import type { Latency, Path } from '@holdfast/simulator/internal'

/**
 * Draws a timing profile, sped up by a factor so that a short world has many views.
 *
 * The safety margin `guardMs` is nearly zero, because a simulated machine acts at the instant of its check,
 * and any slack would hide bugs. For the same reason the drift bound `rho` can be so small that a missing
 * factor is always noticed.
 */
export function drawTiming(random: Random, long: boolean): MembershipTiming {
  const { profile, divisor } = random.pick(long ? longProfiles : shortProfiles)
  const rho = random.pick([0.0005, 0.002, 0.01, 0.05])
  return {
    heartbeatMs: profile.heartbeatMs / divisor,
    suspectMs: profile.suspectMs / divisor,
    promiseMs: profile.promiseMs / divisor,
    rho,
    // Only a node with undetected clock jumps needs a larger margin: see the fault `lost-time`.
    guardMs: random.pick([0.01, 0.01, profile.guardMs / divisor]),
    electionMs: profile.electionMs / divisor,
    batchMs: profile.batchMs / divisor,
    installMs: profile.installMs / divisor,
    retryMs: profile.retryMs / divisor,
    notesMs: profile.notesMs / divisor,
  }
}

interface ScaledProfile {
  readonly profile: MembershipTiming
  readonly divisor: number
}

const shortProfiles: readonly ScaledProfile[] = [
  { profile: TIMING_DEFAULT, divisor: 4 },
  { profile: TIMING_DEFAULT, divisor: 3 },
  { profile: TIMING_FAST, divisor: 1 },
  { profile: TIMING_FAST, divisor: 2 },
  { profile: TIMING_WAN, divisor: 12 },
]

const longProfiles: readonly ScaledProfile[] = [
  { profile: TIMING_DEFAULT, divisor: 1 },
  { profile: TIMING_FAST, divisor: 1 },
  { profile: TIMING_WAN, divisor: 3 },
]

/**
 * Draws how packets travel without faults. The delays are always well within the timing, or no world would ever
 * settle.
 */
export function drawPath(random: Random, timing: MembershipTiming): Path {
  const slowest = timing.heartbeatMs / random.pick([4, 20, 100])
  const latency: Latency = random.pick([
    { kind: 'constant', ms: slowest / 2 },
    { kind: 'uniform', minMs: slowest / 20, maxMs: slowest },
    { kind: 'exponential', minMs: slowest / 20, meanMs: slowest / 5 },
    { kind: 'bimodal', ms: slowest / 10, slowMs: slowest * 2, slowPerMille: 10 },
  ])
  return {
    latency,
    lossPerMille: random.pick([0, 0, 0, 5, 20]),
    repeatPerMille: random.pick([0, 0, 5, 50]),
    ordered: random.chance(1, 3),
  }
}
