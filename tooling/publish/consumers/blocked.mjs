// A program that blocks its event loop for longer than its locks would live without its keepalive thread.
import assert from 'node:assert'
import { once } from 'node:events'
import { isMainThread, parentPort, Worker } from 'node:worker_threads'
import { connect } from '@holdfast/client'
import { createNode } from '@holdfast/node'

const BLOCKED_MS = 5_000
// The client reports such a block, and the tests expect no other output.
process.removeAllListeners('warning')

async function serve() {
  const node = await createNode({ name: 'n1', listen: { port: 0 } })
  parentPort.postMessage(node.address)
}

async function block() {
  const [address] = await once(new Worker(new URL(import.meta.url)), 'message')
  const cluster = await connect(address)
  const lock = await cluster.lockspace('names').acquire('name')
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, BLOCKED_MS)
  assert.ok(lock.held)
  await lock.unlock()
  await cluster.close()
  console.log('done')
  process.exit()
}

await (isMainThread ? block() : serve())
