/** A restart of all nodes on a store waits for the session timeout only while a client may rely on it. */
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { sqlite } from '@holdfast/store-sqlite'
import { expect, test } from 'vitest'
import { createNode } from '../../src/index.ts'
import { folderOfTest } from '../support/folder.ts'

const token = 'a-token-for-the-clients'

test.concurrent.for([
  { client: 'none', waits: false },
  { client: 'has closed', waits: false },
  { client: 'still holds', waits: true },
])('after a clean stop: %o', { tags: 'slow' }, async ({ client, waits }, context) => {
  const store = sqlite(join(await folderOfTest(context), 'holdfast.db'))
  const options = { store, listen: { port: 0 }, clientToken: token }
  const first = await createNode({ ...options, quickStart: true, limits: { drainMs: 50 } })
  const program = await connect(first.address, { token, follow: false })
  if (client !== 'none') {
    const lock = await program.lockspace('s').acquire('a')
    const { failover } = lock.handle.home.machine
    await context.expect.poll(() => failover.conn.lease.extendedUntil).toBeGreaterThan(0)
  }
  if (client !== 'still holds') await program.close()
  await first.leave()
  await first.close()
  const startedAt = performance.now()
  await using second = await createNode(options)
  await using own = await second.connect()
  await own.lockspace('s').request('a', () => undefined)
  expect(performance.now() - startedAt > 7_000).toBe(waits)
  await program.close()
})
