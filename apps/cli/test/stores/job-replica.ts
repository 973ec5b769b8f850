/** A replica that answers each line of its input, such as `give NAME`. Arguments: the store's URL or nothing, and options as JSON. */
import { createInterface } from 'node:readline'
import { handOver, redeem } from '@holdfast/client'
import { runOnce } from '@holdfast/client/recipes'
import { embed } from '@holdfast/node'
import { etcd } from '@holdfast/store-etcd'
import { kubernetes } from '@holdfast/store-kubernetes'
import { postgres } from '@holdfast/store-postgres'
import { sqlite } from '@holdfast/store-sqlite'

const [url, given] = process.argv.slice(2)
const storeOf = { postgres, etcds: etcd, kubernetes }[url.split(':')[0]] ?? sqlite
const { keepsEvents, ...options } = JSON.parse(given)
const events = []
const cluster = await embed({
  ...(url && { store: storeOf(url) }),
  ...(keepsEvents && { onEvent: (event) => events.push(event.fact?.fact ?? event.fact ?? event) }),
  listen: { port: 0 },
  quickStart: true,
  closeOn: ['SIGTERM'],
  // Its locks and hanging jobs never end.
  drainMs: 0,
  ...options,
})
const space = cluster.lockspace('jobs')
const atLeastMs = 600_000
const held = new Map()
const commands = {
  hold: async (name) => held.set(name, await space.acquire(name)).has(name),
  persist: async (name) => Boolean(await space.acquire(name, { persistent: true })),
  adopt: async (name) => held.set(name, await space.acquireOrphan(name)).has(name),
  unlock: (name) =>
    held
      .get(name)
      .unlock()
      .then(() => true),
  keep: async (name) => (await space.acquire(name, { persistent: true })).unlock({ orphan: true }),
  async write(name) {
    const lock = await space.acquire(name, { persistent: true, useValue: true })
    await lock.handle.convert('PW', { persistent: true, useValue: true, value: Buffer.from(name) })
    return lock.unlock({ orphan: true })
  },
  async gift(name) {
    const lock = await space.acquire(name, { useValue: true })
    await lock.convert('PW', { value: Buffer.from(name) })
    return handOver(lock, { withinMs: atLeastMs })
  },
  share: async (name) =>
    handOver(await space.acquire(name, { mode: 'PR' }), { withinMs: atLeastMs }),
  // These three answer with JSON.
  events: async () => JSON.stringify(events.splice(0)),
  refusal: (name) => commands.give(name).catch(({ message }) => JSON.stringify(message)),
  async usage() {
    const headers = { authorization: `Bearer ${options.clientToken}` }
    const metrics = await (
      await fetch(`${cluster.embedded.httpAddress}/metrics`, { headers })
    ).text()
    const [received, entries] = [/bytes_total{dir="in"} (.*)/, /^holdfast_reservations (.*)/m].map(
      (line) => Number(line.exec(metrics)?.[1]),
    )
    globalThis.gc?.()
    const { user, system } = process.cpuUsage()
    const heap = process.memoryUsage().heapUsed
    return JSON.stringify({ received, entries, heap, cpuMs: (user + system) / 1_000 })
  },
  purge: () => space.purge(),
  holds: async (name) => !held.get(name).signal.aborted,
  pass: async (name) => (await redeem(space, await commands.give(name))).unlock().then(() => true),
  give: async (name) => handOver(await space.acquire(name), { withinMs: atLeastMs }),
  redeem: (ticket) => redeem(space, ticket).then(({ name }) => name),
  try: async (name) => (await space.tryAcquire(name)) !== undefined,
  run: (name) => runOnce(space, name, () => undefined, { atLeastMs }),
  // Unlike `run`, it leaves only a marker, and keeps no lock.
  mark: (name) => runOnce(space, name, () => undefined, { everyMs: 86_400_000 }),
  // The form of the manual's nightly job, which sets its marker after the work.
  finish: (name) =>
    runOnce(space, name, () => undefined, {
      atLeastMs,
      dueAt: performance.timeOrigin,
      takeOver: true,
    }),
  hang: (name) =>
    new Promise((begun) => {
      const job = () => new Promise(() => begun(true))
      void runOnce(space, name, job, { atLeastMs })
    }),
}
// A line with several arguments runs the command for each, and answers with as many words.
for await (const line of createInterface({ input: process.stdin })) {
  const [command, ...words] = line.split(' ')
  const queue = words.entries()
  const lane = async () => {
    for (const [at, word] of queue)
      words[at] = String(await commands[command](word).catch(({ name }) => name))
  }
  await Promise.all(Array.from({ length: 500 }, lane))
  console.log(words.join(' '))
}
