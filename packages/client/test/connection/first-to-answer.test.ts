import { setImmediate } from 'node:timers/promises'
import { expect, test, vi } from 'vitest'
import { JobQueue } from '../../src/base/job-queue.ts'
import { firstToAnswer } from '../../src/connection/first-to-answer.ts'

const never = () => new Promise<never>(() => undefined)

test('an address keeps its head start while it is busy with other dials', async () => {
  const answers = [true, true, false]
  const port = { send: never, receive: never, close: never }
  const slow = { dial: never, isBusy: () => answers.shift() ?? false }
  const next = { dial: async () => port, isBusy: () => false }
  expect(await firstToAnswer([slow, next], () => 1, undefined)).toEqual({ port, at: 1 })
  expect(answers).toEqual([])
})

test('an address is busy only while its backlog moves', async () => {
  const queue = new JobQueue(1)
  const isBusy = queue.watchBacklog()
  const tasks = [1, 2, 3].map(() => Promise.withResolvers<void>())
  const runs = tasks.map(({ promise }) => queue.run(() => promise, undefined))
  expect(isBusy()).toBe(false)
  tasks[0]?.resolve()
  await runs[0]
  expect([isBusy(), isBusy()]).toEqual([true, false])
  for (const task of tasks) task.resolve()
  await Promise.all(runs)
  expect(isBusy()).toBe(false)
})

test('dials that began in an outage do not prevent a new one', async () => {
  const port = { close: never }
  let lost = 5
  const dial = async () => (lost-- > 0 ? never() : port)
  expect(await firstToAnswer([{ dial, isBusy: () => false }], () => 1, undefined)).toEqual({
    port,
    at: 0,
  })
})

test('a program with slow turns dials once', async () => {
  const dial = vi.fn(async () => {
    for (let turn = 0; turn < 5; turn += 1) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 30)
      await setImmediate()
    }
    return { close: never }
  })
  await firstToAnswer([{ dial, isBusy: () => false }], () => 1, undefined)
  expect(dial).toHaveBeenCalledOnce()
})

test('a dial that becomes urgent cuts its head start short', async () => {
  let headStartMs = Infinity
  const dials = [never, async () => ({})].map((dial) => ({ dial, isBusy: () => false }))
  const dialing = firstToAnswer(dials, () => headStartMs, undefined)
  headStartMs = 1
  expect(await dialing).toMatchObject({ at: 1 })
})
