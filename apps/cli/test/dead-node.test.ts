/** A program keeps its locks when the node of its session is killed. */

import { spawn } from 'node:child_process'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'
import { expect, test } from 'vitest'
import { startPlayCluster } from './play-cluster.ts'

const cluster = await startPlayCluster({ nodes: 3 })

test('locks and a waiting conversion survive the death of one node after the other', async () => {
  await using program = await cluster.connect()
  await using rival = await cluster.connect(1)
  const locks = program.lockspace('test')
  const lock = await locks.acquire('long', { mode: 'EX' })
  const { token } = lock
  const reader = await locks.acquire('read', { mode: 'PR' })
  const upgrader = await locks.acquire('read', { mode: 'PR' })
  const upgrading = upgrader.convert('EX', { noDeadlockWait: true }).catch((error) => error)
  let losses = 0
  lock.signal.addEventListener('abort', () => {
    losses += 1
  })
  for (const name of ['n1', 'n2']) {
    await delay(1_800)
    expect(program.node).toBe(name)
    await cluster.endNode(name, 'SIGKILL')
    await delay(100)
    expect([name, losses, lock.held]).toEqual([name, 0, true])
    cluster.startNode(name)
    await cluster.gathered(['n1', 'n2', 'n3'])
    expect(await rival.lockspace('test').tryAcquire('long', { mode: 'EX' })).toBe(undefined)
    expect([name, losses, lock.held, lock.token]).toEqual([name, 0, true, token])
  }
  expect([upgrader.held, upgrader.mode]).toEqual([true, 'PR'])
  await reader.unlock()
  expect([await upgrading, upgrader.mode]).toEqual([undefined, 'EX'])
  await lock.unlock()
  await using next = await rival.lockspace('test').tryAcquire('long', { mode: 'EX' })
  expect(next?.token ?? 0n).toBeGreaterThan(token ?? 0n)
})

test('a program that blocks its event loop keeps its lock, although its node dies meanwhile', async () => {
  await cluster.gathered(['n1', 'n2', 'n3'])
  await using program = await connect([...cluster.addresses], {
    cluster: 'play',
    token: cluster.access.token ?? '',
    mayBlockMs: 30_000,
  })
  await using rival = await cluster.connect(1)
  const locks = program.lockspace('test')
  // On a busy machine the second session may open too late for the first lock.
  await locks.request('early', (early) => expect.poll(() => early.backUp()).toBe(true))
  // From here on the program does not run, so only `backUpFirst` can give these locks their backups.
  const converted = await locks.acquire('converted', { mode: 'PR' })
  const [lock] = await Promise.all([locks.acquire('blocked'), converted.convert('EX')])
  const node = cluster.nodes.get('n1')
  expect([program.node, lock.held]).toEqual(['n1', true])
  spawn('sh', ['-c', `sleep 1; kill -9 ${node?.pid}`])
  // This is longer than a program may trust a node that has died.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 4_500)
  expect([lock.held, lock.signal.aborted, converted.held]).toEqual([true, false, true])
  await node?.gone
  expect(await rival.lockspace('test').tryAcquire('blocked', { mode: 'EX' })).toBe(undefined)
  expect(lock.held).toBe(true)
  await lock.unlock()
})
