/** The functions of one copy of the package, on a cluster of another. */
import { expect, onTestFinished, test, vi } from 'vitest'

async function load() {
  vi.resetModules()
  return {
    ...(await import('../../src/index.ts')),
    ...(await import('../../src/recipes/index.ts')),
    ...(await import('../../src/testing/index.ts')),
    ...(await import('../../src/web-locks/index.ts')),
  }
}

const [one, other] = [await load(), await load()]

async function setUp() {
  expect(other.handOver).not.toBe(one.handOver)
  const cluster = await one.testCluster()
  onTestFinished(() => cluster.close())
  return { cluster, space: cluster.lockspace('s') }
}

test('a marker is a reservation, without a warning', async () => {
  using warn = vi.spyOn(process, 'emitWarning')
  const { space } = await setUp()
  const options = { atLeastMs: 600_000 }
  expect(await other.runOnce(space, 'job', () => undefined, options)).toBe(true)
  expect(await one.runOnce(space, 'job', () => undefined, options)).toBe(false)
  expect(warn).not.toHaveBeenCalled()
})

test('a lock is handed over, redeemed, and used as a parent', async () => {
  const { space } = await setUp()
  const parent = await other.redeem(space, await other.handOver(await space.acquire('a')))
  const child = await space.acquire('b', { parent })
  await parent.unlock({ subtree: 'with' })
  expect(child.held).toBe(false)
})

test('a lock on several slots is known as such', async () => {
  const { space } = await setUp()
  const lock = await other.semaphore(space, 'a', { slots: 2 }).acquire({ weight: 2 })
  await expect(one.handOver(lock)).rejects.toThrow('several slots')
})

test('a recipe that waits for itself fails', async () => {
  const { cluster } = await setUp()
  const [outer, inner] = [one, other].map((copy) =>
    copy.semaphore(cluster.lockspace('s'), 'a', { slots: 1 }),
  )
  const nested = outer.request(async () => await inner.request(() => undefined))
  await expect(nested).rejects.toThrow(one.LockDeadlockError)
})

test('`instanceof` knows the errors of both, and tells their classes apart', () => {
  const error = new one.LockTimeoutError({ resource: { space: 's', name: 'a' }, mode: 'EX' })
  const classes = [
    other.LockTimeoutError,
    other.LockLostError,
    class extends other.LockTimeoutError {},
  ]
  expect(classes.map((type) => error instanceof type)).toEqual([true, false, false])
})

test('web locks keep one order', async () => {
  const { cluster } = await setUp()
  expect(other.webLocks(cluster)).toBe(one.webLocks(cluster))
})

test('`close` waits for the callbacks of both, and lets their nested calls pass', async () => {
  const { cluster, space } = await setUp()
  const [begun, goOn] = [Promise.withResolvers(), Promise.withResolvers()]
  const work = other.requestAll(space, ['a', 'b'], async () => {
    begun.resolve()
    await goOn.promise
    return await space.request('c', ({ held }) => held)
  })
  await begun.promise
  const closing = cluster.close({ drainMs: 600_000 })
  await expect(other.readWriteLock(space, 'd').write(() => 1)).rejects.toThrow(
    other.SessionClosedError,
  )
  goOn.resolve()
  expect(await work).toBe(true)
  await closing
})
