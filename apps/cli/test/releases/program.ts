/** A busy program of any release, which reports each hold to its parent. Any failed call or lost lock ends it. */
import { setTimeout as delay } from 'node:timers/promises'
import { inspect } from 'node:util'

const { checkout, name, addresses, token, node } = JSON.parse(process.argv[2])
const load = (folder: string) => import(`${checkout}/${folder}/src/index.ts`)
const { connect, counter, handOver, redeem } = await load('packages/client')
const { runOnce } = await import(`${checkout}/packages/client/src/recipes/index.ts`)

// A failed trial shows these notes, which tell a bug from a machine that is short of CPU time.
const note = (text: string) => process.connected && process.send({ note: `${name} ${text}` })
let tickedAt = performance.now()
setInterval(() => {
  const ms = Math.round(performance.now() - tickedAt)
  tickedAt += ms
  if (ms > 600) note(`has stalled for ${ms} ms`)
}, 100)
function onEvent({ kind, fact }): void {
  if (kind === 'membership') note(inspect(fact, { depth: 0, breakLength: Infinity }))
}

async function embed({ store: url, ...options }) {
  if (url !== undefined) {
    const [kind] = /^(postgres|etcd|sqlite|kubernetes)/.exec(url)
    options.store = (await load(`packages/store-${kind}`))[kind](url.replace(/^sqlite:/, ''))
  }
  return (await load('apps/node')).embed({ ...options, onEvent })
}

const cluster = await (node ? embed(node) : connect(addresses, { token, patienceMs: 60_000 }))
const space = cluster.lockspace('upgrade')
const stop = Promise.withResolvers()
let isStopping = false
const tasks: Promise<unknown>[] = []
/** All processes of a machine share this clock. */
const now = process.hrtime.bigint

/** Holds the lock until `work` ends. With a value block it also counts up. */
async function use(resource: string, lock, work: Promise<unknown>): Promise<void> {
  const from = now()
  await work
  lock.assertHeld()
  const reading = lock.value && lock.read(counter)
  const isInvalid = reading?.state === 'not-valid'
  const count = reading && BigInt(reading.value ?? reading.last ?? 0)
  process.send({
    hold: { resource, by: name, from, to: now(), token: lock.token, count, isInvalid },
  })
  await lock.unlock(reading && { value: counter.of(count + 1n) })
}

async function loop(resourceAt: (turn: number) => string, options = {}): Promise<void> {
  for (let turn = 0; !isStopping; turn += 1) {
    const resource = resourceAt(turn)
    await use(resource, await space.acquire(resource, options), delay(30))
  }
}

const calls = {
  async start() {
    await space.acquire('count', { mode: 'NL', useValue: true })
    tasks.push(
      loop(() => 'count', { useValue: true }),
      loop((turn) => `plain/${turn % 12}`),
    )
  },
  async hold(resources: string[]) {
    for (const one of resources) tasks.push(use(one, await space.acquire(one), stop.promise))
  },
  wait(resources: string[]) {
    for (const one of resources)
      tasks.push(space.acquire(one).then((lock) => use(one, lock, delay(1))))
  },
  async handOver(resource: string) {
    const lock = await space.acquire(resource)
    process.send({ hold: { resource, by: name, from: now(), to: now(), token: lock.token } })
    return handOver(lock, { withinMs: 3_600_000 })
  },
  redeem: async ({ resource, ticket }) => use(resource, await redeem(space, ticket), delay(1)),
  /** Resolves with true if the job has run. */
  runOnce: (job: string) => runOnce(space, job, { tick: 'once' }, () => undefined),
  /** Leaves a persistent lock as an orphan. */
  async orphan(resource: string) {
    const lock = await space.acquire(resource, { persistent: true })
    process.send({ hold: { resource, by: name, from: now(), to: now(), token: lock.token } })
    await lock.handle.unlock({ orphan: true })
  },
  adopt: async (resource: string) => use(resource, await space.acquireOrphan(resource), delay(1)),
  async finish() {
    isStopping = true
    stop.resolve()
    await Promise.all(tasks)
  },
  stop: () => calls.finish().then(() => cluster.close()),
}
process.on('message', async ([call, argument]) =>
  process.send({ answer: await calls[call](argument) }),
)
process.on('disconnect', () => process.exit())
console.log('loaded')
