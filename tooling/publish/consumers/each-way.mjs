// For bundlers: takes a lock by each transport, and with a thread.
import assert from 'node:assert'
import { connect } from '@holdfast/client'
import { requestAll } from '@holdfast/client/recipes'

/** Longer than a session lives without a keepalive. */
const BLOCKED_MS = 3_000
/** `ws` masks a long frame in another way than a short one. */
const NAME = 'long'.repeat(50)

export async function takeEachWay(address) {
  for (const one of [address, address.replace('ws:', 'tcp:')]) {
    const cluster = await connect(one)
    assert.equal(await requestAll(cluster.lockspace('names'), [NAME], () => 'ran'), 'ran')
    await cluster.close()
  }
  const cluster = await connect(address)
  const lock = await cluster.lockspace('names').acquire(NAME)
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, BLOCKED_MS)
  lock.assertHeld()
  await cluster.close()
  return 'done'
}
