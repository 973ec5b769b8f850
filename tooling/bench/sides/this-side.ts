/** The child's end of the benchmark's IPC: exits with the parent, and reports resource usage. */
import { heapBytes } from '../measure/heap-bytes.ts'
import { startProfile } from '../measure/profile.ts'

process.on('disconnect', () => process.exit(0))
const inbox: string[] = []
const waiting: ((message: string) => void)[] = []
let stopProfile: ReturnType<typeof startProfile> | undefined
/** Built-in queries that every child answers. */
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
  if (answer !== undefined) report(await answer())
  else if (waiting.length > 0) waiting.shift()?.(String(message))
  else inbox.push(String(message))
})

export function report(message: string | number): void {
  process.send?.(String(message))
}

/** The parent's next message, other than the built-in queries. */
export function receive(): Promise<string> {
  const next = inbox.shift()
  if (next !== undefined) return Promise.resolve(next)
  return new Promise((resolve) => waiting.push(resolve))
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1_000
}
