// @module-tag slow
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { sqlite } from '@holdfast/store-sqlite'
import { expect, onTestFinished, test } from 'vitest'
import { createNode } from '../../src/index.ts'
import { folderOfTest } from '../support/folder.ts'

const NODE = { quickStart: true, listen: { port: 0 }, clientToken: 'a-token-of-this-test' }
const THREAD = { token: NODE.clientToken, mayBlockMs: 1_000 }

interface Case {
  readonly end: string
  readonly inWorker?: boolean
  readonly nodeInWorker?: boolean
  readonly embeds?: object
  readonly connects?: object
  readonly onVoters?: boolean
}

test.for<[string, Case]>([
  ["the node's thread throws", { end: 'throws' }],
  ["the node's thread has an unhandled rejection", { end: 'rejects' }],
  ["the node's thread exits", { end: 'exits' }],
  ["the node's thread is terminated", { end: 'is terminated' }],
  ["the node's thread runs out of memory", { end: 'runs out of memory' }],
  ["the node's thread of a worker throws", { end: 'throws', inWorker: true }],
  [
    'a worker with the node of its main thread throws',
    { end: 'throws', nodeInWorker: true, embeds: { thread: false } },
  ],
  ['an exit handler computes', { end: 'own exit' }],
  ['an exit handler of a worker computes', { end: 'own exit', inWorker: true }],
  ['an exit handler computes beside its node', { end: 'own exit', embeds: { thread: false } }],
  ['the connection thread throws', { end: 'throws', connects: THREAD }],
  [
    'the connection thread ends under outliveMs 0',
    { end: 'is terminated', connects: { ...THREAD, outliveMs: 0 }, onVoters: true },
  ],
])('the lock ends before a rival gets it when %s', async ([, given]) => {
  const { embeds, connects, onVoters, ...how } = given
  const file = join(await folderOfTest(), 'holdfast.db')
  const node = await createNode({
    ...NODE,
    ...(onVoters ? { name: 'n1' } : { store: sqlite(file) }),
  })
  onTestFinished(() => node.close())
  const cluster = await node.connect()
  const shop = cluster.lockspace('shop')
  const go = await shop.acquire('go')

  const address = connects && node.address
  const options = connects ?? { ...NODE, ...embeds }
  const holder = spawn(process.execPath, [
    '--conditions=@holdfast/source',
    join(import.meta.dirname, 'busy-holder.ts'),
    JSON.stringify({ ...how, file, address, options }),
  ])
  onTestFinished(() => void holder.kill('SIGKILL'))
  let said = ''
  for (const stream of [holder.stdout, holder.stderr])
    stream.on('data', (data) => {
      said += data
    })
  await expect.poll(() => said).toContain('holds')

  const granted = shop.request('order', () => process.hrtime.bigint())
  await go.unlock()
  const grantedAt = await granted
  await expect.poll(() => said).toContain('aborted true')
  const heldUntil = BigInt(/held until (\d+)/.exec(said)?.[1] as string)
  expect(Number(heldUntil - grantedAt) / 1e6).toBeLessThan(0)
})
