/**
 * Times Holdfast and its baselines. Each side's clients have processes of their own.
 *
 * Idle clients and nodes of Holdfast send pings, which would slow a baseline, and suspended ones fail over.
 * So Holdfast's processes exist only for its own round, and the baseline has half a round before it and half
 * a round after it, which cancels a steady drift of the machine. An idle baseline costs next to nothing.
 */
import { cpuTimeOf, descendantsOf, V8_THREADS } from './system.ts'
import { warmUp } from './warm-up.ts'

/** What clients do; see `sides/loads.ts`. */
export type Load = 'idle' | 'pairs' | 'latency' | 'jobs' | 'arrivals' | 'hand-off' | 'kill' | 'hold'

export interface Sample {
  /** Completed pairs, or whatever the load repeats. */
  readonly count: number
  readonly ms: number
  /** Latencies in ms, if the load records them. */
  readonly times: readonly number[]
  /** Locks lost since the process started. */
  readonly lost: number
}

export interface Client {
  /** Reports on the next `forMs`. The load continues until another is asked for, so no sample starts empty. */
  sample(load: Load, forMs: number): Promise<Sample>
}

/** Starts the servers and the clients of one side, and leaves their end to `parts`. */
export type Side = (parts: AsyncDisposableStack) => Promise<readonly Client[]>

/** A sample of all clients of a side, with the CPU time of its clients and servers. */
export interface Timing extends Sample {
  readonly cpuUs: number
  /** The part of `cpuUs` that V8's background threads took. */
  readonly v8Us: number
}

export interface WarmTiming extends Timing {
  /** The first round of the warm-up. */
  readonly first: Timing
  readonly warmUpMs: number
  readonly isSettled: boolean
}

export interface Method {
  readonly load: Load
  /** For a load that is too light to warm anything up. */
  readonly warmWith?: Load
  /** How long each side is timed. */
  readonly forMs: number
}

interface StartedSide extends AsyncDisposable {
  readonly pids: readonly number[]
  time(load: Load, forMs: number): Promise<Timing>
}

/** The share of a round in which a load starts before it is timed. */
const LEAD_IN = 0.1

export async function timeSides<const Baselines extends readonly Side[]>(
  [holdfast, ...baselines]: readonly [Side, ...Baselines],
  { load, warmWith = load, forMs }: Method,
): Promise<readonly [WarmTiming, ...{ [At in keyof Baselines]: WarmTiming }]> {
  const round = async (side: StartedSide, ms: number): Promise<Timing> => {
    await side.time(load, LEAD_IN * forMs)
    return await side.time(load, ms)
  }
  const warmRound = async (side: StartedSide, ms: number): Promise<WarmTiming> => {
    const since = performance.now()
    const first = await side.time(warmWith, forMs)
    const isSettled = await warmUp((stepMs) => side.time(warmWith, stepMs), side.pids, forMs)
    return { first, isSettled, warmUpMs: performance.now() - since, ...(await round(side, ms)) }
  }
  await using waiting = new AsyncDisposableStack()
  const halves: (readonly [StartedSide, WarmTiming])[] = []
  for (const baseline of baselines) {
    const side = waiting.use(await startSide(baseline))
    halves.push([side, await warmRound(side, forMs / 2)])
    await side.time('idle', 0)
  }
  const timings: WarmTiming[] = []
  {
    await using side = await startSide(holdfast)
    timings.push(await warmRound(side, forMs))
  }
  for (const [side, before] of halves) {
    timings.push({ ...before, ...joined(before, await round(side, forMs / 2)) })
    await side.time('idle', 0)
  }
  return timings as never
}

/** For a row that times a side's cold start. Others use `timeSides`. */
export async function startSide(side: Side): Promise<StartedSide> {
  await using parts = new AsyncDisposableStack()
  const others = new Set(descendantsOf(process.pid))
  const clients = await side(parts)
  const pids = descendantsOf(process.pid).filter((pid) => !others.has(pid))
  const all = parts.move()
  return {
    pids,
    async time(load, forMs) {
      const [cpuUs, v8Us] = [cpuTimeOf(pids), cpuTimeOf(pids, V8_THREADS)]
      const since = performance.now()
      const samples = await Promise.all(clients.map((client) => client.sample(load, forMs)))
      const ms = performance.now() - since
      return {
        cpuUs: cpuTimeOf(pids) - cpuUs,
        v8Us: cpuTimeOf(pids, V8_THREADS) - v8Us,
        ms,
        // Each client has its own clock, and a busy one starts its sample late.
        count: samples.reduce((sum, one) => sum + (one.count / one.ms) * ms, 0),
        times: samples.flatMap(({ times }) => times),
        lost: samples.reduce((sum, { lost }) => sum + lost, 0),
      }
    },
    [Symbol.asyncDispose]: () => all.disposeAsync(),
  }
}

function joined(one: Timing, other: Timing): Timing {
  return {
    count: one.count + other.count,
    ms: one.ms + other.ms,
    times: [...one.times, ...other.times],
    lost: other.lost,
    cpuUs: one.cpuUs + other.cpuUs,
    v8Us: one.v8Us + other.v8Us,
  }
}
