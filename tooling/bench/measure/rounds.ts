/** The thread CPU clock ticks every 4 ms. A round spans only a few ticks, so a single round is imprecise. */
const runsPerRound = 2_000

export interface Timed {
  /** The operation to measure. Its argument is drawn before timing starts. */
  readonly run: (drawn: number) => void
}

/**
 * CPU time per run of each case, in µs: the interquartile mean of its rounds. The cases are interleaved, so
 * that noise on the host affects them all.
 */
export function measureRounds<Each extends Timed>(
  all: readonly Each[],
  draw: (each: Each) => number,
  forMs: number,
): ReadonlyMap<Each, number> {
  const rounds = all.map((each) => ({ each, times: [] as number[] }))
  const end = performance.now() + forMs * all.length
  do {
    for (const { each, times } of rounds) {
      const drawn = Array.from({ length: runsPerRound }, () => draw(each))
      times.push(roundMicroseconds(each, drawn))
    }
  } while (performance.now() < end)
  return new Map(rounds.map(({ each, times }) => [each, middleMean(times)]))
}

function roundMicroseconds({ run }: Timed, drawn: readonly number[]): number {
  // CPU time, so that a loaded host does not look like a slow engine.
  const start = process.threadCpuUsage()
  for (const number of drawn) run(number)
  const { user, system } = process.threadCpuUsage(start)
  return (user + system) / drawn.length
}

function middleMean(times: readonly number[]): number {
  const quarter = Math.floor(times.length / 4)
  const middle = times.toSorted((a, b) => a - b).slice(quarter, times.length - quarter)
  return middle.reduce((sum, time) => sum + time, 0) / middle.length
}
