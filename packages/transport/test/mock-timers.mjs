// Runs under `node:test`, which fakes time before this file loads the timers.
import assert from 'node:assert'
import { test } from 'node:test'

async function useAll(timers) {
  timers.clearTimeout(timers.setTimeout(() => assert.fail('a cleared timer fired'), 1))
  timers.setTimeout(() => assert.fail('this timer kept the process alive'), 600_000).unref()
  assert.equal(await new Promise((resolve) => timers.setTimeout(resolve, 1, 'given')), 'given')
  await new Promise((resolve) => timers.setImmediate(resolve))
  await new Promise((resolve) => {
    let rounds = 0
    const timer = timers.setInterval(
      () => ++rounds === 3 && resolve(timers.clearInterval(timer)),
      1,
    )
  })
  assert.equal(await timers.delay(1, 'value'), 'value')
  const aborted = timers.delay(600_000, undefined, { signal: AbortSignal.abort() })
  await assert.rejects(aborted, { name: 'AbortError' })
  assert.ok(timers.timeOfDay() > 0)
}

test('with fakes', async ({ mock }) => {
  mock.method(Date, 'now', () => 0)
  mock.timers.enable()
  await useAll(await import('../src/timers.ts'))
})

test('without fakes', async () => {
  await useAll(await import('../src/timers.ts'))
  const { setTimeout } = await import('node:timers/promises')
  await setTimeout(1)
})
