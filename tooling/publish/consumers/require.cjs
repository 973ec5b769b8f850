// A CommonJS program that takes a lock at a node of its own.
const assert = require('node:assert')
const { connect } = require('@holdfast/client')
const { createNode } = require('@holdfast/node')

async function main() {
  const node = await createNode({ name: 'n1', listen: { port: 0 } })
  const cluster = await connect(node.address)
  const space = cluster.lockspace('names')
  const lock = await space.acquire('name')
  assert.equal(typeof lock.token, 'bigint')
  assert.equal(await space.tryAcquire('name'), undefined)
  await cluster.close()
  await node.close()
  console.log('done')
}

void main()
