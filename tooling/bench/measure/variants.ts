/** Compares Holdfast with itself, such as a node with an access file and one without. */
import { type Compared, compared, median, medians, type Round } from './compare.ts'
import { latencies, type Pair, runLanes } from './lanes.ts'
import { cpuTimeOf, descendantsOf } from './system.ts'
import { warmUp } from './warm-up.ts'

/** The targets are tighter than the machine's drift, so the turns are short. Idle pings burden both alike. */
const TURN_MS = 100

/** Times each variant for `forMs`. Each figure is the median over the turns. */
export async function compareVariants(one: Round, other: Round, forMs: number): Promise<Compared> {
  const alternate = async (eachMs: number): Promise<Compared> => {
    const turns: Compared[] = []
    while (turns.length < eachMs / TURN_MS)
      turns.push(compared(await one(TURN_MS), await other(TURN_MS)))
    return medians(turns)
  }
  await warmUp(alternate, [process.pid, ...descendantsOf(process.pid)], forMs)
  return await alternate(forMs)
}

/** Pairs per second. */
export function rateOf(pair: Pair, inFlight: number): Round {
  return async (forMs) => (await runLanes(pair, inFlight, forMs)).pairsPerSecond
}

/** The median time of a pair, in ms. */
export function latencyOf(pair: Pair): Round {
  return async (forMs) => median(await latencies(pair, forMs))
}

/** The CPU time of a pair in this process and in the nodes, in µs. */
export function costOf(pair: Pair, inFlight: number, nodes: readonly number[]): Round {
  const pids = [process.pid, ...nodes]
  return async (forMs) => {
    const before = cpuTimeOf(pids)
    const { pairs } = await runLanes(pair, inFlight, forMs)
    return (cpuTimeOf(pids) - before) / pairs
  }
}
