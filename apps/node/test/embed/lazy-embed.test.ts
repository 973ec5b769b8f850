// @module-tag extended
import { join } from 'node:path'
import { sqlite } from '@holdfast/store-sqlite'
import { expect, test, vi } from 'vitest'
import { embed } from '../../src/index.ts'
import { folderOfTest } from '../support/folder.ts'

const OPTIONS = { lazy: true, listen: { port: 0 }, quickStart: true }

test('an unused cluster creates no store, not even when it closes', async () => {
  const store = vi.fn()
  const cluster = await embed({ ...OPTIONS, store })
  const space = cluster.lockspace('s')
  await cluster.close()
  await expect(space.acquire('a')).rejects.toThrow('close')
  expect([(await cluster.embedded.stopped).why, store.mock.calls]).toEqual(['closed', []])
})

test.each([true, false])(
  'the first calls start one node, after a failure too (thread: %s)',
  { tags: 'slow' },
  async (thread) => {
    const file = join(await folderOfTest(), 'holdfast.db')
    const store = vi.fn(() => sqlite(file)).mockImplementationOnce(() => sqlite(':memory:'))
    const cluster = await embed({ ...OPTIONS, store, thread })
    const space = cluster.lockspace('s')
    await expect(space.acquire('a')).rejects.toMatchObject({ name: 'StoreSetupError' })
    await Promise.all([space.acquire('a'), space.acquire('b')])
    expect([store.mock.calls.length, cluster.embedded.name]).toEqual([2, cluster.node])
    await cluster.close()
    expect((await cluster.embedded.stopped).why).toBe('left')
  },
)

test('the store may come from an async function, whose rejection is that of the call', async () => {
  const file = join(await folderOfTest(), 'holdfast.db')
  const store = vi.fn(async () => sqlite(file)).mockRejectedValueOnce(new Error('sealed vault'))
  await using cluster = await embed({ ...OPTIONS, store })
  await expect(cluster.lockspace('s').acquire('a')).rejects.toThrow('sealed vault')
  await using lock = await cluster.lockspace('s').acquire('a')
  expect(lock.held).toBe(true)
})

test('`close` does not wait for a store that never comes', async () => {
  const store = vi.fn(() => new Promise(() => undefined))
  const cluster = await embed({ ...OPTIONS, store })
  const call = expect(cluster.lockspace('s').acquire('a')).rejects.toThrow('close')
  await expect.poll(() => store).toHaveBeenCalled()
  await Promise.all([cluster.close(), call])
})

test('`close` stops a node that is just starting', async () => {
  const cluster = await embed({
    ...OPTIONS,
    store: sqlite(join(await folderOfTest(), 'holdfast.db')),
  })
  const call = expect(cluster.lockspace('s').acquire('a')).rejects.toThrow('close')
  await Promise.all([cluster.close(), call, cluster.embedded.stopped])
})

test('two copies of the package install one signal handler', async () => {
  const before = process.listenerCount('SIGUSR2')
  vi.resetModules()
  const other = await import('../../src/index.ts')
  const options = { ...OPTIONS, store: vi.fn(), closeOn: ['SIGUSR2'] }
  await using _first = await embed(options)
  await using _second = await other.embed(options)
  expect(process.listenerCount('SIGUSR2')).toBe(before + 1)
})
