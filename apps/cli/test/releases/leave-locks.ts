/** A program of any release, which leaves all that can outlast it in the cluster, and prints what it has left. */
const [checkout, address, token] = process.argv.slice(2)
const { connect, counter, handOver } = await import(`${checkout}/packages/client/src/index.ts`)
const { runOnce } = await import(`${checkout}/packages/client/src/recipes/index.ts`)

const HOUR_MS = 3_600_000
const dueAt = Date.now()
const cluster = await connect(address, { token, name: 'writer' })
const space = cluster.lockspace('old')

const tickets = {}
// 290adb28 has no tickets.
for (const name of handOver ? ['order/1', 'Straße-鍵', 'order/3'] : [])
  tickets[name] = await handOver(await space.acquire(name), { withinMs: HOUR_MS })

await new Promise((resolve) => {
  const job = () => new Promise(() => resolve())
  void runOnce(space, 'nightly', job, { atLeastMs: HOUR_MS, leaveMark: true, dueAt }).catch(() => 0)
})

const orphan = await space.acquire('orphan', { persistent: true, useValue: true })
await orphan.convert('EX', { value: counter.of(42n) })
await orphan.handle.unlock({ orphan: true })

const held = await space.acquire('held')
await held.backUp()
console.log(JSON.stringify({ dueAt, tickets, token: String(held.token) }))
