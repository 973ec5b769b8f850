import type { MembershipTiming } from '@holdfast/membership'
import { createRandom, type Millis } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import type { DiskBehaviour } from '@holdfast/simulator/internal'
import { drawFaults } from '../faults/draw-faults.ts'
import { scriptForPrograms } from '../programs/with-programs.ts'
import { findSchedule, schedules } from '../schedules/schedules.ts'
import { withGrace } from '../schedules/script/schedule.ts'
import type { SwarmOptions } from '../world/options.ts'
import { drawClients } from './draw-clients.ts'
import { drawNodes } from './draw-nodes.ts'
import { drawPath, drawTiming } from './draw-timing.ts'

/** One of this many worlds runs a hand-written script. */
const SCHEDULED_ONE_IN = 5
/** Seeds with this last digit run a world with a store. */
const ON_STORE = 8

export interface ForcedOptions {
  /** Runs this script instead of the one that the seed chooses. */
  readonly schedule?: string
  /** Uses the timing of production for over a simulated minute, instead of a short and busy world. */
  readonly long?: boolean
  /** Lets programs with the real client library take the place of the virtual clients. Such a world has the timing of production. */
  readonly programs?: boolean
  /** Draws no session timeout, whose longer waits would hide a planted bug in another rule. */
  readonly keepsTiming?: boolean
}

export function drawOptions(seed: number, forced: ForcedOptions = {}): SwarmOptions {
  const random = createRandom(`${seed}/options`)
  const { programs = false, long = false } = forced
  const timing = drawTiming(random.fork('timing'), long || programs)
  const schedule = forced.schedule ?? (programs ? scriptForPrograms(seed) : scheduleOf(seed))
  const cluster = drawNodes(random.fork('nodes'), timing.rho)
  const path = drawPath(random.fork('path'), timing)
  const shortMs = programs ? 12_000 : 4_000
  const faultMs = Math.max(timing.promiseMs * random.pick([6, 8]), long ? 40_000 : shortMs)
  const faults = drawFaults(random.fork('faults'), { timing, lengthMs: faultMs })
  const options: SwarmOptions = {
    seed,
    ...cluster,
    inMemory: [],
    timing,
    nodeLimits: {
      sessionLeaseMs: timing.promiseMs * random.pick([1, 2, 4]),
      drainMs: timing.promiseMs * random.pick([0.5, 2]),
      restartMs: 0,
    },
    path,
    disk: drawDisk(random.fork('disk')),
    timerLateMs: random.pick([0.01, 0.1, 1, 5]),
    inputMs: 0,
    codec: random.chance(1, 10),
    split: random.chance(1, 4),
    mixed: random.chance(1, 4),
    ...drawClients(random.fork('clients'), timing),
    portion: random.pick([1, 5, 1_000]),
    backlogFrom: random.fork('orphans').pick([0, 1_000]),
    fencing: random.chance(1, 4),
    ...drawTokens(random),
    leasesDiffer: random.chance(1, 4),
    warmUpMs: 200 + timing.promiseMs * 1.5,
    faultMs,
    coreMs: timing.promiseMs / 2,
    faults,
    calm: faults.length === 0 && schedule === undefined && path.lossPerMille === 0,
    schedule,
    boundMs: boundOf(timing),
  }
  return withGrace(options, drawGrace(random.fork('grace'), options))
}

/**
 * Scripts that bootstrap a cluster again do not wait as long as real nodes do, so they get no grace period.
 */
function drawGrace(random: Random, { schedule, timing }: SwarmOptions): Millis {
  const script = schedule === undefined ? undefined : findSchedule(schedule)
  if (script !== undefined && (script.takesGrace ?? script.hasDrawnFaults) !== true) return 0
  return Math.round(timing.promiseMs * random.pick([0, 0, 0, 0.3, 1, 2]))
}

/** Draws initial fencing tokens that soon cross a power of two. */
function drawTokens(random: Random): Pick<SwarmOptions, 'tokensPerView' | 'founded'> {
  const founded = 2 ** random.pick([0, 23, 31, 32, 33]) - random.pick([1, 3, 9])
  return { tokensPerView: random.pick([20, 2_000, 2 ** 27]), founded: Math.max(0, founded) }
}

/** The scripts are chosen round-robin, so that a short run covers each of them. */
function scheduleOf(seed: number): string | undefined {
  if (seed % 10 === ON_STORE) return 'store-faults'
  if (seed % SCHEDULED_ONE_IN !== 0) return undefined
  return schedules[(seed / SCHEDULED_ONE_IN) % schedules.length]?.name
}

function drawDisk(random: Random): DiskBehaviour {
  const maxMs = random.pick([0.5, 5, 40])
  return { latency: { kind: 'uniform', minMs: maxMs / 10, maxMs }, failurePerMille: 0 }
}

/**
 * The time within which the service must come back. It is long on purpose, because it is used after the worst
 * faults. It covers several failed elections and one view for each missing member, each with the wait for the
 * leases of the evicted nodes.
 */
function boundOf(timing: MembershipTiming): Millis {
  const { electionMs, suspectMs, promiseMs, installMs } = timing
  return 2_000 + 6 * electionMs + 3 * suspectMs + 4 * promiseMs + 4 * installMs
}
