// For bundlers and flags of Node.js: the node and its built-in store run in a thread.
import assert from 'node:assert'
import { randomUUID } from 'node:crypto'
import { embed } from '@holdfast/node'
import { postgres } from '@holdfast/store-postgres'
import { sqlite } from '@holdfast/store-sqlite'

/** Resolves with `done`, or with the reason why there is no thread. */
export async function blockEmbedded(blockedMs, url = process.env.POSTGRES) {
  let said = 'done'
  const cluster = await embed({
    store: url ? postgres(url) : sqlite(`${randomUUID()}.db`),
    cluster: randomUUID(),
    listen: { port: 0 },
    http: { port: 0 },
    quickStart: true,
    onEvent({ kind, reason }) {
      if (kind === 'no-thread') said = reason
    },
  })
  const lock = await cluster.lockspace('names').acquire('embedded')
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, blockedMs)
  lock.assertHeld()
  assert.equal((await fetch(`${cluster.embedded.httpAddress}/metrics`)).status, 200)
  await cluster.close()
  return said
}
