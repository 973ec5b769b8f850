// @module-tag slow
/** A call of `runOnce` while the store of its cluster is away. */
import { randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { LockTimeoutError } from '@holdfast/client'
import { runOnce } from '@holdfast/client/recipes'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createNode } from '../../src/index.ts'

/** The store stops answering. A write that it has taken lands when it is back. */
async function startWithStoreAway(outageMs: number) {
  let [record, gate] = [undefined, Promise.resolve()]
  const store = {
    description: randomUUID(),
    check: async () => undefined,
    close: async () => undefined,
    read: () => gate.then(() => record),
    async swap(_, expected, next) {
      await gate
      if (record?.stamp !== expected) return false
      record = next
      return true
    },
  }
  const times = { outageMs, aloneMs: outageMs, quickStart: true }
  const node = await createNode({ store, listen: { port: 0 }, ...times })
  const back = Promise.withResolvers()
  onTestFinished(() => [back.resolve(), node.close()][1])
  const space = (await node.connect()).lockspace('s')
  await space.request('ready', () => undefined)
  const witness = await space.acquire('witness')
  gate = back.promise
  const run = (job, atLeastMs) => runOnce(space, 'job', job, { atLeastMs, returnEarly: true })
  return { run, witness, comeBack: back.resolve }
}

test('it waits for more than half of `atLeastMs`', async () => {
  const [{ run, comeBack }, job] = [await startWithStoreAway(3_600_000), vi.fn()]
  const running = run(job, 6_000)
  await delay(3_500)
  expect(job).not.toHaveBeenCalled()
  comeBack()
  expect([await running, await run(job, 6_000)]).toEqual([true, false])
})

test('it fails when its marker would have expired', async () => {
  const { run } = await startWithStoreAway(3_600_000)
  await expect(run(expect.unreachable, 2_000)).rejects.toThrow(LockTimeoutError)
})

test('it outlasts the loss of all locks', { timeout: 120_000 }, async () => {
  const [{ run, witness, comeBack }, job] = [await startWithStoreAway(5_000), vi.fn()]
  const running = run(job, 600_000)
  await expect.poll(() => witness.held, { timeout: 30_000 }).toBe(false)
  comeBack()
  expect([await running, await run(job, 600_000)]).toEqual([true, false])
  expect(job).toHaveBeenCalledOnce()
})
