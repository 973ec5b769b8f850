// A process that holds one lock, makes many calls from one loop, and prints what came of them.
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { connect } from '@holdfast/client'
import { readWriteLock, requestAll, semaphore } from '@holdfast/client/recipes'
import { webLocks } from '@holdfast/client/web-locks'

const [method = 'request', way = 'plain', count = '250000', leastMs = '0'] = process.argv.slice(2)
await using cluster = await connect(process.env['HOLDFAST_ADDRESS'], {
  cluster: 'play',
  token: process.env['HOLDFAST_CLIENT_TOKEN'] ?? '',
})
const space = cluster.lockspace(`${method} ${way}`)
const earlier = await space.acquire('earlier')
const names = Array.from({ length: Number(count) }, (_, at) =>
  way === 'one-name' ? 'row' : `row/${at}`,
)
const held = []
const shape = { mode: 'PR', useValue: way === 'values' }
while (['convert', 'unlock'].includes(method) && held.length < names.length) {
  const some = names.slice(held.length, held.length + 1_000)
  held.push(...(await Promise.all(some.map((name) => space.acquire(name, shape)))))
}
// Each of the answers that can be on their way at once has a full value block.
for (const [at, name] of way === 'values' ? names.slice(0, 4_096).entries() : []) {
  const lock = held[at] ?? (await space.acquire(name))
  await lock.convert('EX')
  await lock.convert('NL', { value: new Uint8Array(1_024).fill(1) })
}
const shared = AbortSignal.timeout(2_000)
const optionsOf = {
  plain: () => ({}),
  values: () => ({ useValue: true }),
  checks: () => (earlier.held ? {} : { timeoutMs: 0 }),
  child: () => ({ parent: earlier }),
  'one-name': () => ({ timeoutMs: 4_000 }),
  'long-timeout': () => ({ timeoutMs: 600_000 }),
  'short-timeout': () => ({ timeoutMs: 1_000 }),
  'shared-signal': () => ({ signal: shared }),
  'own-signal': () => ({ signal: new AbortController().signal }),
  'timeout-signal': () => ({ signal: AbortSignal.timeout(2_000) }),
}[way]

const outcomes: Record<string, number> = {}
function note(outcome: unknown): void {
  const name = outcome instanceof Error ? outcome.name : (outcome?.outcome ?? 'granted')
  outcomes[name] = (outcomes[name] ?? 0) + 1
}

const work = (): void => undefined
const [web, slots] = [webLocks(cluster), semaphore(space, 'slots', { slots: 4 })]
const manySlots = semaphore(space, 'many', { slots: 100 })
const call =
  {
    enqueue: (name) => space.enqueue({ name, mode: 'EX' }).completion,
    adopt: (name) => space.adopt({ name, mode: 'EX' }).completion,
    convert: (_, at) => held[at].convert('EX'),
    unlock: (_, at) => held[at].unlock(),
    webLocks: (name) => web.request(name, optionsOf(), work),
    write: (name) => readWriteLock(space, name).write(work, optionsOf()),
    requestAll: (name) => requestAll(space, [name], work, optionsOf()),
    'semaphore-100': () => manySlots.request(optionsOf(), work),
    semaphore: () => slots.request(work, optionsOf()),
  }[method] ?? ((name) => space[method](name, optionsOf(), work))
const since = performance.now()
const calls = names.map((name, at) => {
  while (performance.now() < since + (Number(leastMs) * at) / names.length);
  return call(name, at).then(note, note)
})
const loopMs = Math.round(performance.now() - since)
const stalls = monitorEventLoopDelay()
stalls.enable()
await Promise.all(calls)
const result = {
  isHeld: earlier.held,
  loss: earlier.signal.reason?.message,
  peakMiB: Math.round(process.resourceUsage().maxRSS / 1_024),
  loopMs,
  stallMs: Math.round(stalls.max / 1e6),
  totalMs: Math.round(performance.now() - since),
  outcomes,
}
process.stdout.write(`${JSON.stringify(result)}\n`)
