// @module-tag extended
/** The commands on crowded locks. */
import { handOver } from '@holdfast/client'
import { semaphore } from '@holdfast/client/recipes'
import { expect, test } from 'vitest'
import { holdfast } from '../support/in-process.ts'
import { startOneNode } from '../support/one-node.ts'
import { Tunnel } from '../support/tunnel.ts'

const open = await startOneNode()
const said = async (...words: readonly string[]) => (await holdfast(...words)).stdout
const call = (name: string) => ({ name, mode: 'EX', alone: true }) as const

async function bytesOf(...words: readonly string[]): Promise<number> {
  using tunnel = await Tunnel.open(process.env['HOLDFAST_ADDRESS'])
  expect((await holdfast(...words, '--address', tunnel.address)).code).toBe(0)
  return tunnel.received
}

test('a long queue is counted whole, and costs only the bytes of what is shown', async () => {
  await using holder = await open('holder')
  await using web = await open('web')
  await holder.lockspace('shop').acquire('hot')
  for (let at = 0; at < 3_000; at += 1) web.lockspace('shop').enqueue(call('hot'))
  await web.lockspace('shop').whoHas('hot')
  const useOf = async () => /locks held.*/.exec(await said('status'))?.[0]
  await expect.poll(useOf, { timeout: 10_000 }).toBe('locks held: 1, waited for: 3000.')
  expect(await bytesOf('status')).toBeLessThan(30_000)
  expect(await bytesOf('why', 'shop/hot')).toBeLessThan(60_000)
  expect(await bytesOf('show', 'shop/hot')).toBeLessThan(3_000 * 500)
})

test('a cycle through the middle of a long queue is found', async () => {
  await using one = await open('one')
  await using web = await open('web')
  const [a, b] = [one.lockspace('deep'), web.lockspace('deep')]
  const crowd = (count: number) => Array.from({ length: count }, () => b.enqueue(call('hot')))
  const stop = new AbortController()
  const { signal } = stop
  using _ = { [Symbol.dispose]: () => stop.abort() }
  const isQueued = Promise.withResolvers<void>()
  const first = a.request('hot', async () => {
    await isQueued.promise
    await a.request('other', { signal }, () => undefined)
  })
  await expect.poll(() => a.whoHas('hot')).toBeDefined()
  crowd(2_100)
  const second = b.request('other', async () => {
    isQueued.resolve()
    await b.request('hot', { signal }, () => undefined)
  })
  await isQueued.promise
  crowd(100)
  void Promise.allSettled([first, second])
  await expect.poll(() => said('status')).toContain('wait for each other in a cycle')
})

test('a slot counts once among the held locks, and so does a ticket', async () => {
  await using program = await open('jobs')
  const space = program.lockspace('count')
  for (const _ of [1, 2, 3]) await semaphore(space, 'exports', { slots: 3 }).acquire()
  await handOver(await space.acquire('parcel'))
  await expect.poll(() => said('status')).toContain('locks held: 4,')
})

test.each(['👩‍💻', 'می‌خواهم', 'PDF‌ها', '🏴󠁧󠁢󠁳󠁣󠁴󠁿'])('the name %s is shown as written', async (name) => {
  await using program = await open('names')
  await program.lockspace('text').acquire(name)
  expect(await said('show', `text/${name}`)).toContain(`text/${name} is held`)
})

test('a name past the limits is looked up as a whole, or refused', async () => {
  expect(await bytesOf('why', 'a/'.repeat(2_000))).toBeLessThan(30_000)
  for (const names of [Array(17).fill('a'), Array(5).fill('a'.repeat(255))])
    expect(await holdfast('why', ...names)).toMatchObject({ code: 64 })
})
