import { createServer } from 'node:http'
import { setInterval as every } from 'node:timers/promises'
import { onStopSignal } from 'holdfast'
import { embed } from 'holdfast/node'
import { leaderElection, runOnce } from 'holdfast/recipes'
import { fencedRow, postgres } from 'holdfast/store-postgres'
import pg from 'pg' // npm install pg

const { DATABASE_URL, PORT = '8080' } = process.env
const pool = new pg.Pool({ connectionString: DATABASE_URL }).on('error', console.error)
const cluster = await embed({ store: postgres(DATABASE_URL) })
const shop = cluster.lockspace('shop', { timeoutMs: 5_000 })

async function addItem({ name, token }) {
  const order = fencedRow(pool, 'orders', { id: name }, token)
  return order.write({ items: (await order.read()).items + 1 })
}
const server = createServer(async ({ url }, response) => {
  if (!server.listening) response.setHeader('connection', 'close') // or a stop would never end
  const answer = await shop.request(url, addItem).catch((error) => {
    if (error.hasResult) return error.result // the lock was lost, but the row took the write
    response.statusCode = error.reason === 'busy' ? 409 : 503
    return { error: error.message }
  })
  response.end(JSON.stringify(answer))
}).listen(PORT, () => console.log('ready'))
onStopSignal(() => server.close(() => cluster.close().then(() => pool.end())))

const report = () => pool.query('INSERT INTO reports SELECT now(), count(*) FROM orders')
const nightly = () => runOnce(shop, 'report', { everyMs: 86_400_000 }, report).catch(console.error)
setInterval(nightly, 60_000).unref()
await leaderElection(shop, 'planner').lead(`port ${PORT}`, async ({ token, signal }) => {
  for await (const _ of every(1_000, null, { signal }))
    await fencedRow(pool, 'plans', { id: 1 }, token).write({ port: PORT }).catch(console.error)
})
