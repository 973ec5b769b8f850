import { getEventListeners } from 'node:events'
import { connect, LockTimeoutError } from '@holdfast/client'
import { expect, test } from 'vitest'
import { startNodeProcess } from './node-process.ts'

const token = 'a-token-for-the-clients'
const COUNT = 100_000

test.each([
  ['', 0],
  [', also when the program may block', 60_000],
])(
  '100,000 locks at once cost no lock and no refusal, and hold up nothing else%s',
  async (_, mayBlockMs) => {
    await using node = await startNodeProcess({
      node: { name: 'n1', listen: { port: 0 }, clientToken: token },
    })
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
    expect(await status).toBeLessThan(COUNT / 10)
    expect(held.held).toBe(true)
    await held.unlock()
  },
)

test('100,000 requests with one signal, or with a time limit that passes, cost no lock', async () => {
  await using node = await startNodeProcess({
    node: { name: 'n1', listen: { port: 0 }, clientToken: token },
  })
  await using cluster = await connect(node.address, { token })
  const space = cluster.lockspace('orders')
  const held = await space.acquire('busy')
  const all = (call: (index: number) => Promise<unknown>): Promise<unknown[]> =>
    Promise.all(Array.from({ length: COUNT }, (_, index) => call(index).catch((error) => error)))

  const { signal } = new AbortController()
  const served = await all((index) => space.request(`order/${index}`, { signal }, () => 'served'))
  expect(new Set(served)).toEqual(new Set(['served']))
  expect(getEventListeners(signal, 'abort')).toEqual([])
  expect(held.held).toBe(true)

  const late = await all(() => space.acquire('busy', { timeoutMs: 1_000 }))
  expect(late.filter((error) => !LockTimeoutError.is(error)).slice(0, 3)).toEqual([])
  expect(held.held).toBe(true)
})
