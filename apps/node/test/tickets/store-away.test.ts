// @module-tag extended
/** A call of `runOnce` while the store of its cluster is away. */
import { randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import { LockTimeoutError } from '@holdfast/client'
import { runOnce } from '@holdfast/client/recipes'
import { expect, onTestFinished, test, vi } from 'vitest'
import { createNode } from '../../src/index.ts'

function gatedStore() {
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
  return { store, awayUntil: (back) => (gate = back) }
}

/** The store stops answering. A write that it has taken lands when it is back. */
async function startWithStoreAway(outageMs: number) {
  const { store, awayUntil } = gatedStore()
  const times = { outageMs, aloneMs: outageMs, quickStart: true }
  const node = await createNode({ store, listen: { port: 0 }, ...times })
  const back = Promise.withResolvers()
  onTestFinished(() => [back.resolve(), node.close()][1])
  const space = (await node.connect()).lockspace('s')
  await space.request('ready', () => undefined)
  const witness = await space.acquire('witness')
  awayUntil(back.promise)
  const run = (job, options) => runOnce(space, 'job', job, options)
  return { run, witness, comeBack: back.resolve }
}

test.for([{ atLeastMs: 1_000 }, { everyMs: 1_000 }])(
  'it waits for longer than its %o',
  async (name) => {
    const [{ run, comeBack }, job] = [await startWithStoreAway(3_600_000), vi.fn()]
    const options = { ...name, dueAt: Date.now() }
    const running = run(job, options)
    await delay(2_500)
    expect(job).not.toHaveBeenCalled()
    comeBack()
    expect([await running, await run(job, options)]).toEqual([true, false])
  },
)

test('it fails when its period is over', async () => {
  const { run } = await startWithStoreAway(3_600_000)
  const late = run(expect.unreachable, { everyMs: 1_000, dueAt: Date.now() - 28_000 })
  await expect(late).rejects.toThrow('has not confirmed')
  await expect(late).rejects.toThrow(LockTimeoutError)
})

test('it waits out the start-up delay of a new cluster, and runs each job once', async () => {
  const node = await createNode({ store: gatedStore().store, listen: { port: 0 } })
  onTestFinished(() => node.close())
  const [space, dueAt] = [(await node.connect()).lockspace('s'), Date.now()]
  const names = [{ atLeastMs: 4_000, dueAt }, { everyMs: 1_000, dueAt }, { tick: dueAt }]
  const runAll = () => Promise.all(names.map((name, at) => runOnce(space, `${at}`, name, String)))
  expect(await runAll()).toEqual([true, true, true])
  expect(Date.now() - dueAt).toBeGreaterThan(2_000)
  expect(await runAll()).toEqual([false, false, false])
})

test('it outlasts the loss of all locks', { timeout: 120_000 }, async () => {
  const [{ run, witness, comeBack }, job] = [await startWithStoreAway(5_000), vi.fn()]
  const running = run(job, { tick: 'a' })
  await expect.poll(() => witness.held, { timeout: 30_000 }).toBe(false)
  comeBack()
  expect([await running, await run(job, { tick: 'a' })]).toEqual([true, false])
  expect(job).toHaveBeenCalledOnce()
})
