// An ES module that takes locks in each way that `@holdfast/client` has, at a node of its own.
import assert from 'node:assert'
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { connect } from '@holdfast/client'
import { fileLocks } from '@holdfast/client/files'
import { semaphore } from '@holdfast/client/recipes'
import { testCluster } from '@holdfast/client/testing'
import { webLocks } from '@holdfast/client/web-locks'
import { createNode } from '@holdfast/node'

const node = await createNode({ name: 'n1', listen: { port: 0 } })
const cluster = await connect(node.address)
const space = cluster.lockspace('names')
assert.equal(await space.request('name', ({ token }) => typeof token), 'bigint')
assert.equal(await webLocks(cluster).request('web-lock', ({ name }) => name), 'web-lock')
assert.ok((await semaphore(space, 'places', { slots: 2 }).acquire()).held)
const inTest = await testCluster()
assert.ok(await (await fileLocks(inTest).open('file')).tryLock({ mode: 'write' }))
await inTest.close()
const members = ['node_modules/@holdfast/cli/dist/main.js', 'members', '--address', node.address]
const { stdout } = await promisify(execFile)(process.execPath, members)
assert.match(stdout, /n1/)
await cluster.close()
await node.close()
console.log('done')
