/** A program sees a grant before the blocking callbacks that follow it. */
import { describe, expect, onTestFinished, test } from 'vitest'
import type { Lock } from '../../src/index.ts'
import { semaphore } from '../../src/recipes/index.ts'
import { testCluster } from '../../src/testing/index.ts'
import type { FakeNode } from '../support/fake-node.ts'
import { granted, setting, turn } from '../support/setting.ts'
import { until } from '../support/several-nodes.ts'

async function wrapped<Value>(call: () => Promise<Value>, layers = 50): Promise<Value> {
  if (layers === 0) return await call()
  const value = await wrapped(call, layers - 1)
  await new Promise((resolve) => process.nextTick(resolve))
  return value
}

/** Grants the next call, with notices in the same frame. */
async function grantAndBlock(node: FakeNode, kind: 'request' | 'convert'): Promise<void> {
  const { call, lock, mode } = await node.next(kind)
  node.emit(
    { kind: 'completion', call, lock, outcome: 'granted', mode },
    { kind: 'blocking', lock, mode: 'PW' },
    { kind: 'blocking', lock, mode: 'EX' },
  )
}

async function start() {
  const play = await setting()
  onTestFinished(() => play.cluster.close())
  const seen: string[] = []
  const note = (what: string): void => void seen.push(what)
  return { ...play, space: play.cluster.lockspace('orders'), seen, note }
}

const conversions: Record<string, (lock: Lock) => Promise<unknown>> = {
  plain: (lock) => lock.convert('PR'),
  'with a timeout': (lock) => lock.convert('PR', { timeoutMs: 600_000 }),
  'with a signal': (lock) => lock.convert('PR', { signal: new AbortController().signal }),
  'on the handle': (lock) => lock.handle.convert('PR'),
  'in wrappers': (lock) => wrapped(() => lock.convert('PR')),
}

describe.each([{ mode: 'NL' }, { mode: 'NL', keep: true }] as const)('%o', (options) => {
  test.each(Object.entries(conversions))('a conversion %s', async (_, convert) => {
    const { seen, note, ...play } = await start()
    const lock = await granted(play, options)
    lock.onBlocking(note)
    await turn()
    void grantAndBlock(play.node, 'convert')
    await convert(lock)
    note('granted')
    await turn()
    expect(seen).toEqual(['granted', 'PW', 'EX'])
  })
})

test('a wrapper registers the callback before it passes the lock on', async () => {
  const { node, space, seen, note } = await start()
  void grantAndBlock(node, 'request')
  await wrapped(async () => (await space.acquire('a')).onBlocking(note))
  note('granted')
  await turn()
  expect(seen).toEqual(['granted', 'EX'])
})

test('`enqueue` completes first, by callback and by promise', async () => {
  const { node, space, seen, note } = await start()
  const onCompletion = () => note('completed')
  const handle = space.enqueue({ name: 'a', mode: 'PR', onCompletion, onBlocking: note })
  await turn()
  void grantAndBlock(node, 'request')
  await wrapped(() => handle.completion)
  note('granted')
  await turn()
  expect(seen).toEqual(['completed', 'granted', 'PW', 'EX'])
})

test('a notice that precedes a grant keeps its place, while the conversion waits', async () => {
  const { seen, note, ...play } = await start()
  const lock = await granted(play, { mode: 'PR' })
  lock.onBlocking(note)
  await turn()
  const converting = lock.convert('EX')
  const { call, lock: number } = await play.node.next('convert')
  play.node.emit(
    { kind: 'blocking', lock: number, mode: 'PW' },
    { kind: 'completion', call, lock: number, outcome: 'granted', mode: 'EX' },
  )
  await converting
  expect(seen).toEqual(['PW'])
})

test('a callback that is removed meanwhile does not run, and its successor does', async () => {
  const { seen, note, ...play } = await start()
  const lock = await granted(play, { mode: 'NL' })
  const remove = lock.onBlocking(() => note('removed'))
  void grantAndBlock(play.node, 'convert')
  await lock.convert('PR')
  remove()
  lock.onBlocking(note)
  await turn()
  expect(seen).toEqual(['EX'])
})

test('a cache is never filled after its callback has given the lock up', async () => {
  await using cluster = await testCluster()
  const space = cluster.lockspace('s')
  const cached = await space.acquire('a', { mode: 'NL' })
  let cache: string | undefined
  cached.onBlocking(async () => {
    cache = undefined
    await cached.convert('NL')
  })
  const first = await space.acquire('a')
  const [converting, second] = [cached.convert('PR'), space.acquire('a')]
  await cluster.status()
  first.release()
  await converting
  cache = `read in ${cached.mode}`
  expect(cache).toBe('read in PR')
  await second
  expect(cache).toBeUndefined()
})

test('the slot of a semaphore has the same order', async () => {
  await using cluster = await testCluster()
  const pool = semaphore(cluster.lockspace('s'), 'a', { slots: 1 })
  const first = await pool.acquire()
  const [second, third] = [pool.acquire(), pool.acquire()]
  const seen: string[] = []
  await cluster.status()
  first.release()
  await wrapped(async () => (await second).onBlocking(() => seen.push('blocking')))
  seen.push('granted')
  await until(() => seen.length > 1)
  expect(seen.slice(0, 2)).toEqual(['granted', 'blocking'])
  ;(await second).release()
  await third
})
