import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { afterEach, expect, test, vi } from 'vitest'

afterEach(() => void vi.useRealTimers())

/** All that Vitest can fake in a process of its own. */
const toFake = [
  'setTimeout',
  'clearTimeout',
  'setInterval',
  'setImmediate',
  'queueMicrotask',
  'performance',
  'Date',
] as const

test.each(['before', 'after'])('time that is faked %s the module is loaded', async (order) => {
  const fake = (): unknown => vi.useFakeTimers({ now: new Date('2040-01-01'), toFake: [...toFake] })
  vi.resetModules()
  if (order === 'before') fake()
  const timers = await import('../src/timers.ts')
  if (order === 'after') fake()
  const begunAt = timers.performance.now()
  await new Promise<void>((resolve) => timers.setTimeout(resolve, 1))
  await new Promise<void>((resolve) => timers.setImmediate(resolve))
  await new Promise<void>(timers.queueMicrotask)
  await new Promise<void>(timers.nextTick)
  await timers.delay(1)
  expect(timers.performance.now()).toBeGreaterThan(begunAt)
  expect(timers.timeOfDay()).toBeLessThan(Date.now())
})

test('a spy on `Date.now` changes nothing, before or after the module is loaded', async () => {
  vi.resetModules()
  const early = await import('../src/timers.ts')
  using _spy = vi.spyOn(Date, 'now').mockReturnValue(0)
  vi.resetModules()
  const late = await import('../src/timers.ts')
  expect(Math.min(early.timeOfDay(), late.timeOfDay())).toBeGreaterThan(0)
})

test('mock timers of `node:test` reach neither the module nor a later test', async () => {
  const file = fileURLToPath(new URL('mock-timers.mjs', import.meta.url))
  const { stdout } = await promisify(execFile)(process.execPath, ['--test-reporter=tap', file], {
    timeout: 300_000,
  })
  expect(stdout).toContain('# pass 2')
})
