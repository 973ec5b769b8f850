/** Counts the function calls of the product with V8's precise coverage. */
import { Session } from 'node:inspector/promises'
import { copyOf } from './virtual/modules.ts'

const inspector = new Session()

/** V8 counts only in code that it compiles afterwards. */
export async function startCounting(): Promise<void> {
  inspector.connect()
  await inspector.post('Profiler.enable')
  // With `detailed`, V8 reports far fewer calls for the same work.
  await inspector.post('Profiler.startPreciseCoverage', { callCount: true, detailed: false })
}

/** Resolves with the calls that each process and its threads make during `work`. */
export async function callsDuring(work: () => Promise<void>): Promise<(process: string) => number> {
  // This resets the counters.
  await inspector.post('Profiler.takePreciseCoverage')
  await work()
  const { result } = await inspector.post('Profiler.takePreciseCoverage')
  const calls = new Map<string, number>()
  for (const { url, functions } of result) {
    const [process] = copyOf(url)?.split('/') ?? []
    if (process === undefined) continue
    const sum = functions.reduce((all, { ranges }) => all + (ranges[0]?.count ?? 0), 0)
    calls.set(process, (calls.get(process) ?? 0) + sum)
  }
  return (process) => calls.get(process) ?? 0
}
