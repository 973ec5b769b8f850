// @module-tag extended
import { getEventListeners } from 'node:events'
import { connect, LockTimeoutError } from '@holdfast/client'
import { afterAll, expect, test } from 'vitest'
import { createNode } from '../../src/index.ts'
import { startNodeProcess } from '../support/node-process.ts'
import { isSweep } from '../support/sweep.ts'

const token = 'a-token-for-the-clients'
/** The default is still several times as many as a client sends ahead. */
const COUNT = isSweep ? 100_000 : 12_000
const node = await startNodeProcess({
  node: { name: 'n1', listen: { port: 0 }, clientToken: token },
})
afterAll(() => node[Symbol.asyncDispose]())

test.each([
  ['', 0],
  [', also when the program may block', 60_000],
])(
  'very many locks at once cost no lock and no refusal, and hold up nothing else%s',
  async (_, mayBlockMs) => {
    await using cluster = await connect(node.address, { token, mayBlockMs })
    const space = cluster.lockspace('orders')
    const held = await space.acquire('held all the time')
    let granted = 0
    const use = async (index: number): Promise<void> => {
      const lock = await space.acquire(`order/${index}`)
      granted += 1
      await lock.unlock()
    }
    const all = Array.from({ length: COUNT }, (_, index) => use(index))
    // This comes after all the others, like a ping. A ping without an answer for too long looks
    // like the death of the program.
    const status = cluster.status().then(() => granted)
    const ended = await Promise.allSettled(all)
    const failures = ended.flatMap((one) => (one.status === 'rejected' ? [String(one.reason)] : []))
    expect(failures.slice(0, 3)).toEqual([])
    expect(await status).toBeLessThan(10_000)
    expect(held.held).toBe(true)
    await held.unlock()
  },
)

test('very many requests with one signal, or with a time limit that passes, cost no lock', async () => {
  await using cluster = await connect(node.address, { token })
  const space = cluster.lockspace('orders')
  const held = await space.acquire('busy')
  const all = (call: (index: number) => Promise<unknown>): Promise<unknown[]> =>
    Promise.all(
      Array.from({ length: isSweep ? COUNT : 3_000 }, (_, index) =>
        call(index).catch((error) => error),
      ),
    )

  const { signal } = new AbortController()
  const served = await all((index) => space.request(`order/${index}`, { signal }, () => 'served'))
  expect(new Set(served)).toEqual(new Set(['served']))
  expect(getEventListeners(signal, 'abort')).toEqual([])
  expect(held.held).toBe(true)

  const late = await all(() => space.acquire('busy', { timeoutMs: 1_000 }))
  expect(late.filter((error) => !LockTimeoutError.is(error)).slice(0, 3)).toEqual([])
  expect(held.held).toBe(true)
})

test.each([
  ['locks of a node in its own process', true, {}],
  ['a lock that it keeps', false, { keep: true, mode: 'PR' }],
] as const)('a program that does nothing but take %s loses none', async (_, isLocal, options) => {
  const limits = { sessionLeaseMs: 3_000 }
  await using own = await createNode({
    name: 'n1',
    listen: { port: 0 },
    clientToken: token,
    limits,
  })
  await using cluster = await (isLocal ? own.connect() : connect(own.address, { token }))
  const other = await cluster.lockspace('s').acquire('b')
  let rings = 0
  const timer = setInterval(() => rings++, 1)
  // The loop outlasts a lease. On a busy machine it goes on until the timer has rung often enough.
  const end = performance.now() + 1.5 * limits.sessionLeaseMs
  while (performance.now() < end + (rings > 20 ? 0 : 60_000)) {
    const lock = await cluster.lockspace('s').acquire('a', options)
    lock.assertHeld()
    await lock.unlock()
  }
  clearInterval(timer)
  expect([other.held, rings > 20]).toEqual([true, true])
})
