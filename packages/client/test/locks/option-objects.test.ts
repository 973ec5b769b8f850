/** Options mean the same in any kind of object. */
import { runInNewContext } from 'node:vm'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { type Cluster, connect, createCluster, type Lock } from '../../src/index.ts'
import type * as Granted from '../../src/lock/granted-lock-options.ts'
import * as names from '../../src/lock/option-names.ts'
import type { AcquireOptions, EnqueueOptions } from '../../src/lock/request-options.ts'
import * as recipes from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'
import { createFakeNode } from '../support/fake-node.ts'
import { granted, setting, turn } from '../support/setting.ts'

type Shape = <Options extends object>(options: Options) => Options

const described = (options: object, describe: (value: unknown) => PropertyDescriptor) =>
  Object.fromEntries(Object.entries(options).map(([key, value]) => [key, describe(value)]))

const shapes: Record<string, Shape> = {
  'an instance': (options) => Object.assign(new (class Options {})(), options),
  'getters of a class': (options) => {
    class Options {}
    const getters = described({ ...options, unrelated: 1 }, (value) => ({ get: () => value }))
    Object.defineProperties(Options.prototype, getters)
    return new Options() as typeof options
  },
  'no prototype': (options) => Object.assign(Object.create(null), options),
  'inherited fields': (options) => Object.create(options),
  'fields that are not enumerable': (options) =>
    Object.create(
      Object.prototype,
      described(options, (value) => ({ value })),
    ),
  'another realm': (options) => Object.assign(runInNewContext('({})'), options),
}

const value = Uint8Array.of(1)
const space = (cluster: Cluster) => cluster.lockspace('s')
const work = () => undefined
const terms = { mode: 'PR', label: 'l', useValue: true, priority: 3 } as const
const limits = { noDeadlockWait: true }

const calls: Record<string, (as: Shape, cluster: Cluster, lock: Lock) => unknown> = {
  acquire: (as, cluster) => space(cluster).acquire('a', as({ ...terms, persistent: true })),
  tryAcquire: (as, cluster) => space(cluster).tryAcquire('a', as(terms)),
  request: (as, cluster) => space(cluster).request('a', as(terms), work),
  acquireOrphan: (as, cluster) => space(cluster).acquireOrphan('a', as({ mode: 'PR' })),
  enqueue: (as, cluster) => space(cluster).enqueue(as({ ...terms, name: 'a', atHead: true })),
  convert: (as, _, lock) => lock.convert('NL', as({ value })),
  unlock: (as, _, lock) => lock.unlock(as({ value })),
  'handle.convert': (as, _, lock) => lock.handle.convert('NL', as({ invalidate: true })),
  'handle.unlock': (as, _, lock) => lock.handle.unlock(as({ invalidate: true })),
  'handle.cancel': (as, _, lock) => lock.handle.cancel(as({ subtree: true })),
  'cluster.purge': (as, cluster) => cluster.purge(as({ node: 2 })),
  'lockspace.purge': (as, cluster) => space(cluster).purge(as({ node: 2 })),
  openLockspace: (as, cluster) =>
    cluster.openLockspace('o', as({ create: 'new', attributes: as({ valueBytes: 8 }) })),
  locks: (as, cluster) =>
    cluster
      .locks(as({ pageSize: 5, filter: as({ contended: true }) }))
      [Symbol.asyncIterator]()
      .next(),
  read: (as, cluster) => recipes.readWriteLock(space(cluster), 'a').read(work, as(limits)),
  lead: (as, cluster) => recipes.leaderElection(space(cluster), 'a').lead('me', work, as(limits)),
  leader: (as, cluster) => recipes.leaderElection(space(cluster), 'a').leader(as(limits)),
  semaphore: (as, cluster) =>
    recipes.semaphore(space(cluster), 'a', as({ slots: 1 })).tryAcquire(as(limits)),
  acquireAll: (as, cluster) => recipes.acquireAll(space(cluster), ['a'], as({ mode: 'PR' })),
}

async function sentBy(call: (typeof calls)[string], as: Shape): Promise<unknown[]> {
  const play = await setting()
  const lock = await granted(play)
  Promise.resolve(call(as, play.cluster, lock)).catch(work)
  for (let turns = 0; turns < 3; turns += 1) await turn()
  const sent = play.node.calls.slice(1)
  await play.cluster.close()
  return sent
}

describe.each(Object.entries(shapes))('%s', (_, as) => {
  test.each(Object.entries(calls))('%s sends the same as with a literal', async (_, call) => {
    const wanted = await sentBy(call, (options) => options)
    expect(wanted).not.toEqual([])
    expect(await sentBy(call, as)).toEqual(wanted)
  })

  test('`close` drains', async () => {
    const cluster = await testCluster()
    const lock = await space(cluster).acquire('a')
    const closing = cluster.close(as({ drainMs: 3_600_000 }))
    await turn()
    expect(lock.held).toBe(true)
    await lock.unlock()
    await closing
  })

  test('a wrong value is refused, also a nested one', async () => {
    await using cluster = await testCluster()
    await expect(cluster.close(as({ drainMs: -1 }))).rejects.toThrow('drainMs')
    const options = as({ tls: as({ caFile: 1 as never }) })
    await expect(connect([], options)).rejects.toThrow('tls.caFile')
  })

  test('`createCluster` has its options', async () => {
    const [node, onCallbackError] = [createFakeNode(), vi.fn()]
    await using cluster = await createCluster(as({ openPort: node.openPort, onCallbackError }))
    cluster.onClosed(() => Promise.reject(new Error('of the callback')))
    node.cut('by the test')
    await expect.poll(() => onCallbackError).toHaveBeenCalled()
  })
})

test('a method keeps its object', async () => {
  const cluster = await testCluster()
  onTestFinished(() => cluster.close())
  class Request {
    readonly name = 'a'
    readonly mode = 'EX'
    readonly #outcome = Promise.withResolvers<string>()
    get outcome(): Promise<string> {
      return this.#outcome.promise
    }
    onCompletion({ outcome }: { outcome: string }): void {
      this.#outcome.resolve(outcome)
    }
  }
  const request = new Request()
  space(cluster).enqueue(request)
  expect(await request.outcome).toBe('granted')
})

test('the lists have each name of the types', () => {
  type All = AcquireOptions & EnqueueOptions & Granted.ConvertFlags & Granted.UnlockFlags
  // biome-ignore format: a table of names
  const all: Record<keyof All | keyof Granted.ConvertOptions, 1> = {
    range: 1, noQueue: 1, tellHolders: 1, atHead: 1, anyOrder: 1, alternatePR: 1, alternateCW: 1,
    noDeadlockWait: 1, noDeadlockBlock: 1, persistent: 1, priority: 1, timeoutMs: 1, useValue: 1,
    signal: 1, mode: 1, notify: 1, expedite: 1, parent: 1, owner: 1, alone: 1, keep: 1, label: 1,
    masterHere: 1, maxHoldMs: 1, name: 1, onCompletion: 1, onBlocking: 1, queueFair: 1, demote: 1,
    value: 1, invalidate: 1, subtree: 1, force: 1, orphan: 1,
  }
  const listed = [names.OF_ENQUEUE, names.OF_CONVERT, names.OF_UNLOCK].flatMap((one) => [
    ...one.keys(),
  ])
  expect(new Set(listed)).toEqual(new Set(Object.keys(all)))
})
