/**
 * The manual's `service.mjs` on advisory locks: orders, a nightly job and a leader. It is JavaScript because
 * TypeScript would add a compiler to its memory.
 */
import { createServer } from 'node:http'
import { setInterval as every } from 'node:timers/promises'
import pg from 'pg'

const { DATABASE_URL, PORT } = process.env
const pool = new pg.Pool({ connectionString: DATABASE_URL }).on('error', console.error)

async function withLock(name, work) {
  const client = await pool.connect()
  try {
    await client.query('SELECT pg_advisory_lock(hashtext($1))', [name])
    return await work(client)
  } finally {
    await client.query('SELECT pg_advisory_unlock(hashtext($1))', [name])
    client.release()
  }
}

async function addItem(client, id) {
  const read = 'INSERT INTO orders VALUES ($1) ON CONFLICT (id) DO UPDATE SET id = $1 RETURNING *'
  const [{ items }] = (await client.query(read, [id])).rows
  const write = 'UPDATE orders SET items = $2 WHERE id = $1 RETURNING *'
  return (await client.query(write, [id, items + 1])).rows[0]
}
createServer(async ({ url }, response) => {
  response.end(JSON.stringify(await withLock(url, (client) => addItem(client, url))))
}).listen(PORT, '127.0.0.1')

const report = (client) => client.query('INSERT INTO reports SELECT now(), count(*) FROM orders')
setInterval(() => withLock('report', report), 86_400_000)
await withLock('planner', async (client) => {
  const plan = 'INSERT INTO plans VALUES (1, $1) ON CONFLICT (id) DO UPDATE SET port = $1'
  for await (const _ of every(1_000)) await client.query(plan, [PORT])
})
