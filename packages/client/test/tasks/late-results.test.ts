import { inspect } from 'node:util'
import { describe, expect, onTestFinished, test } from 'vitest'
import { createCluster } from '../../src/index.ts'
import * as recipes from '../../src/recipes/index.ts'
import { TestNode } from '../../src/testing/test-node.ts'
import { webLocks } from '../../src/web-locks/index.ts'

const of = (cluster) => cluster.lockspace('s')
const forms = {
  request: (cluster, body) => of(cluster).request('a', body),
  requestAll: (cluster, body) => recipes.requestAll(of(cluster), ['a', 'b'], body),
  semaphore: (cluster, body) =>
    recipes.semaphore(of(cluster), 'a', { slots: 2 }).request({ weight: 2 }, body),
  read: (cluster, body) => recipes.readWriteLock(of(cluster), 'a').read(body),
  write: (cluster, body) => recipes.readWriteLock(of(cluster), 'a').write(body),
  webLocks: (cluster, body) => webLocks(cluster).request('a', body),
}

/** `stall` lets the lease run out. */
async function start() {
  let now = 0
  const cluster = await createCluster({
    openPort: async () => new TestNode().openPort(),
    clock: { now: () => now, jumps: () => 0 },
  })
  onTestFinished(() => cluster.close())
  const stall = <Result>(result: Result): Result => {
    now += 2 ** 50
    return result
  }
  return { cluster, stall }
}

describe.each(Object.entries(forms))('the loss in %s', (_, call) => {
  test.each(['secret', undefined])('carries the result %s, but not into logs', async (result) => {
    const { cluster, stall } = await start()
    const error = await call(cluster, () => stall(result)).catch((thrown) => thrown)
    expect([error.code, error.hasResult, error.result]).toEqual(['lock-lost', true, result])
    expect(inspect(error) + JSON.stringify(error)).not.toContain('secret')
  })

  test('has no result of work that has not finished, even if an inner callback has', async () => {
    const { cluster, stall } = await start()
    const body = () => of(cluster).request('inner', () => stall(7))
    const error = await call(cluster, body).catch((thrown) => thrown)
    expect([error.code, error.hasResult, error.result]).toEqual(['lock-lost', false, undefined])
  })
})
