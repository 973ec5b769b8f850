// A deploy script that removes its installation before its first lock, and then blocks. Its argument is a node's address.
import assert from 'node:assert'
import { renameSync } from 'node:fs'
import { connect } from '@holdfast/client'

process.removeAllListeners('warning')
renameSync('node_modules', 'removed')
try {
  await using cluster = await connect(process.argv[2], { sessionTimeoutMs: 0 })
  const lock = await cluster.lockspace('names').acquire('name')
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5_000)
  assert.ok(lock.held)
} finally {
  renameSync('removed', 'node_modules')
}
console.log('done')
