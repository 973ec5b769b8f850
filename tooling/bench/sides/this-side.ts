/**
 * What every process of a measurement does: it ends with the benchmark, and tells what it has used.
 */
import { heapBytes } from '../measure/heap-bytes.ts'
import { startProfile } from '../measure/profile.ts'

process.on('disconnect', () => process.exit(0))
const heard: string[] = []
const waiting: ((message: string) => void)[] = []
let stopProfile: ReturnType<typeof startProfile> | undefined
/** Questions that every process can answer. */
const answers: Readonly<Record<string, () => string | number | Promise<string>>> = {
  heap: heapBytes,
  cpu: cpuMs,
  profile() {
    stopProfile = startProfile()
    return 'started'
  },
  stages: async () => JSON.stringify(await stopProfile?.()),
}
process.on('message', async (message) => {
  const answer = answers[String(message)]
  if (answer !== undefined) tell(await answer())
  else if (waiting.length > 0) waiting.shift()?.(String(message))
  else heard.push(String(message))
})

export function tell(message: string | number): void {
  process.send?.(String(message))
}

/** What the benchmark says next, except for such questions. */
export function hear(): Promise<string> {
  const next = heard.shift()
  if (next !== undefined) return Promise.resolve(next)
  return new Promise((resolve) => waiting.push(resolve))
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1_000
}
