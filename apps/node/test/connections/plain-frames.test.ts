/** A node serves WebSockets and plain frames on one port, and on a Unix socket. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { readAddresses } from '@holdfast/client/internal'
import { expect, onTestFinished, test } from 'vitest'
import { createNode } from '../../src/index.ts'

test('clients of each kind of address find the token, and take turns', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'hf-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const socketPath = join(folder, 'n 1.sock')
  await using node = await createNode({
    name: 'n1',
    listen: { port: 0 },
    socketPath,
    quickStart: true,
  })
  await using first = await connect(node.address)
  for (const address of [node.address.replace('ws:', 'tcp:'), `unix:${socketPath}`]) {
    await using second = await connect([address])
    await using _lock = await second.lockspace('a').acquire(address)
    expect(await first.lockspace('a').tryAcquire(address)).toBeUndefined()
  }
  const secure = connect(node.address.replace('ws:', 'tls:'), { patienceMs: 0 })
  await expect(secure).rejects.toThrow('write tcp://')
})

test('a node whose peers have plain addresses gives one as its own', async () => {
  const both = { listen: { port: 0 }, peerToken: 'the-token-of-all-peers', quickStart: true }
  await using one = await createNode({ ...both, name: 'n1' })
  const peers = [{ node: 'n1', address: one.address.replace('ws:', 'tcp:') }]
  await using two = await createNode({ ...both, name: 'n2', peers, join: true })
  expect(two.address).toMatch(/^tcp:\/\/127.0.0.1:\d+$/)
  await using cluster = await connect(two.address)
  await cluster.lockspace('a').request('b', () => undefined)
})

test('plain addresses are completed', () => {
  expect(readAddresses('TLS://n1, tcp://[::1]:1/ unix:///run/a unix:7401')).toEqual([
    'tls://n1:7400',
    'tcp://[::1]:1',
    'unix:/run/a',
    'wss://unix:7401',
  ])
})
