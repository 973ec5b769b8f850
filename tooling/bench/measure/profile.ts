import { type Profiler, type Runtime, Session } from 'node:inspector'

/** Maps a function's file to a component. The first match wins. */
const PARTS: readonly (readonly [RegExp, string])[] = [
  [/packages\/client\/(src|dist)\/(wire|hot|check|pieces)/, 'calls and events as bytes'],
  [/packages\/client\//, 'client: lock handles and session'],
  [/packages\/lock-engine\//, 'lock engine'],
  [/apps\/node\//, 'node: gateway and node machine'],
  [/packages\/driver\//, 'driver: turns and clocks'],
  [/packages\/transport\//, 'calls and events as bytes'],
  [/packages\/transport-ws\/|\/ws\//, 'WebSocket'],
  [/packages\//, 'other packages'],
  [/^node:/, 'Node.js: streams, timers, promises'],
  [/tooling\/bench/, 'the benchmark itself'],
]
const INTERVAL_US = 200

/** CPU time by component, in µs. */
export type Stages = Readonly<Record<string, number>>

/**
 * Begins to profile this process. The returned function ends that, and gives where the time went.
 */
export function startProfile(): () => Promise<Stages> {
  const session = new Session()
  session.connect()
  session.post('Profiler.enable')
  session.post('Profiler.setSamplingInterval', { interval: INTERVAL_US })
  session.post('Profiler.start')
  const before = process.threadCpuUsage()
  return () =>
    new Promise((resolve, reject) => {
      const { user, system } = process.threadCpuUsage(before)
      session.post('Profiler.stop', (error, result) => {
        session.disconnect()
        if (error === null) resolve(scaled(stagesOf(result.profile), user + system))
        else reject(error)
      })
    })
}

/**
 * Scales the samples to the measured CPU time, because the profiler also counts time in which this process
 * was descheduled.
 */
function scaled(stages: Stages, microseconds: number): Stages {
  const sum = Object.values(stages).reduce((all, time) => all + time, 0)
  const share = microseconds / sum
  return Object.fromEntries(Object.entries(stages).map(([part, time]) => [part, time * share]))
}

function stagesOf({ nodes, samples = [], timeDeltas = [] }: Profiler.Profile): Stages {
  const parts = new Map(nodes.map(({ id, callFrame }) => [id, partOf(callFrame)]))
  const stages: Record<string, number> = {}
  for (const [at, sample] of samples.entries()) {
    const part = parts.get(sample)
    if (part !== undefined) stages[part] = (stages[part] ?? 0) + (timeDeltas[at + 1] ?? 0)
  }
  return stages
}

function partOf({ url, functionName }: Runtime.CallFrame): string | undefined {
  if (functionName === '(idle)') return undefined
  if (functionName === '(garbage collector)') return 'garbage collection'
  // Functions without a file are written in C++. Here nearly all of them read and write sockets.
  if (url === '') return 'system calls'
  return PARTS.find(([pattern]) => pattern.test(url))?.[1] ?? 'others'
}
