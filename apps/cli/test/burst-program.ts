// A process that holds one lock, makes many calls from one loop, and prints what came of them.
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { connect } from '@holdfast/client'

const [method = 'request', way = 'plain', count = '250000'] = process.argv.slice(2)
await using cluster = await connect(process.env['HOLDFAST_ADDRESS'], {
  cluster: 'play',
  token: process.env['HOLDFAST_CLIENT_TOKEN'] ?? '',
})
const space = cluster.lockspace(`${method} ${way}`)
const earlier = await space.acquire('earlier')
const shared = AbortSignal.timeout(2_000)
const optionsOf = {
  plain: () => ({}),
  'one-name': () => ({ timeoutMs: 4_000 }),
  'long-timeout': () => ({ timeoutMs: 600_000 }),
  'short-timeout': () => ({ timeoutMs: 1_000 }),
  'shared-signal': () => ({ signal: shared }),
  'own-signal': () => ({ signal: new AbortController().signal }),
  'timeout-signal': () => ({ signal: AbortSignal.timeout(2_000) }),
}[way]

const outcomes: Record<string, number> = {}
function note(outcome: unknown): void {
  const name = outcome instanceof Error ? outcome.name : 'granted'
  outcomes[name] = (outcomes[name] ?? 0) + 1
}

const work = (): void => undefined
const since = performance.now()
const calls = Array.from({ length: Number(count) }, (_, at) =>
  space[method](way === 'one-name' ? 'row' : `row/${at}`, optionsOf(), work).then(note, note),
)
const loopMs = Math.round(performance.now() - since)
const stalls = monitorEventLoopDelay()
stalls.enable()
await Promise.all(calls)
const result = {
  isHeld: earlier.held,
  peakMiB: Math.round(process.resourceUsage().maxRSS / 1_024),
  loopMs,
  stallMs: Math.round(stalls.max / 1e6),
  totalMs: Math.round(performance.now() - since),
  outcomes,
}
process.stdout.write(`${JSON.stringify(result)}\n`)
