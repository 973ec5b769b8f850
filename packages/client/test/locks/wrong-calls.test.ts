import { describe, expect, test } from 'vitest'
import { connect } from '../../src/cluster/connect.ts'
import { counter } from '../../src/lock/values.ts'
import { leaderElection, requestAll, runOnce, semaphore } from '../../src/recipes/index.ts'
import { granted, setting } from '../support/setting.ts'

describe('a wrong call ends refused, and costs nothing else', () => {
  test.each([
    [{ mode: 'ex' }, 'EX'],
    [{ moed: 'PR' }, 'mode'],
  ])('an acquire: %o', async (wrong, word) => {
    const given = await setting()
    const held = await granted(given)
    const acquiring = given.cluster.lockspace('orders').acquire('x', wrong as never)
    await expect(acquiring).rejects.toMatchObject({ code: 'lock-refused' })
    await expect(acquiring).rejects.toThrow(word)
    expect([held.held, given.node.sessions]).toEqual([true, 1])
    expect(given.node.calls).toHaveLength(1)
  })

  test('calls of a handle, as data', async () => {
    const given = await setting()
    const { handle } = await granted(given)
    const wrong = { value: 'abc' } as never
    expect(await handle.convert('PR', wrong)).toMatchObject({ outcome: 'refused' })
    expect(await handle.unlock(wrong)).toMatchObject({ outcome: 'refused' })
    expect(await handle.cancel({ subtre: true } as never)).toMatchObject({ outcome: 'refused' })
    expect([handle.mode, handle.held]).toEqual(['EX', true])
    const other = given.cluster.lockspace('orders').enqueue({ name: 'y', mode: 'ex' as never })
    expect(await other.completion).toMatchObject({ of: 'request', outcome: 'refused' })
  })

  test('an option that is `undefined` counts as not given', async () => {
    const given = await setting()
    const lock = await granted(given, { noQueue: undefined, useValue: undefined } as never)
    void lock.handle.convert('PR', { noQueue: undefined, queueFair: undefined } as never)
    expect(await given.node.next('convert')).toMatchObject({ noQueue: false, queueFair: false })
  })

  test('calls that name no lock', async () => {
    const { cluster } = await setting()
    const refused = { code: 'call-refused' }
    await expect(cluster.purge({ node: -1 })).rejects.toMatchObject(refused)
    const openLockspace = cluster.openLockspace.bind(cluster, 's')
    await expect(openLockspace({ atributes: {} } as never)).rejects.toThrow('mean attributes?')
    const attributes = { mastering: 'x' } as never
    await expect(openLockspace({ attributes })).rejects.toThrow('must be directory or hash')
    const list = (query: object) => cluster.locks(query)[Symbol.asyncIterator]().next()
    await expect(list({ pageSize: Number.NaN })).rejects.toMatchObject(refused)
    await expect(list({ fliter: {} })).rejects.toThrow('did you mean filter?')
    await expect(list({ filter: { session: 'n1/1', lock: -1 } })).rejects.toThrow('filter.lock')
  })
})

describe('a wrong argument is named before a node is asked', () => {
  const address = 'ws://127.0.0.1:9'
  test.each([
    [[null], 'addresses are a text such as "localhost:7400"'],
    [[7_400], 'addresses are a text'],
    [[new URL(address)], 'addresses are a text'],
    [[address, 'shop'], 'the options of connect must be an object'],
    [[address, { patience: 5 }], 'patience: unknown in connect; did you mean patienceMs?'],
    [[address, { patienceMs: '5' }], 'patienceMs: "5" must be a number of ms'],
    [[address, { patienceMs: Number.NaN }], 'patienceMs: NaN must be a number of ms'],
    [[address, { limits: { pingMax: 5 } }], 'limits: unknown in connect'],
    [[address, { signal: new AbortController() }], 'signal: an object must be an AbortSignal'],
  ])('connect(%o)', async (given, words) => {
    await expect(Reflect.apply(connect, undefined, given)).rejects.toThrow(words)
    await expect(Reflect.apply(connect, undefined, given)).rejects.toThrow(TypeError)
  })

  const work = (): number => 5
  const wrongSignal = { signal: new AbortController() }
  test.each([
    ['acquire', ['x', 'PR'], 'the options of a lock must be an object, such as { mode: "PR" }'],
    ['tryAcquire', ['x', 'PR'], 'the options of a lock must be an object'],
    ['acquire', ['x', null], 'the options of a lock must be an object'],
    ['acquire', ['x', wrongSignal], 'the signal must be an AbortSignal'],
    ['request', ['x'], 'needs a function to run under the lock, as its last argument'],
    ['request', ['x', {}, 5], 'needs a function to run under the lock, as its last argument'],
    ['request', ['x', work, { timeoutMs: 5 }], 'needs a function'],
    ['enqueue', [], 'the options of `enqueue` must be an object'],
    ['enqueue', [{ name: 'x', mode: 'EX', onBlocking: 5 }], 'onBlocking must be a function'],
    ['enqueue', [{ name: 'x', mode: 'EX', onCompletion: 5 }], 'onCompletion must be a function'],
  ] as const)('%s(%o)', async (method, given, words) => {
    const { node, cluster } = await setting()
    const orders = cluster.lockspace('orders')
    const calling = async (): Promise<unknown> => Reflect.apply(orders[method], orders, given)
    await expect(calling()).rejects.toThrow(words)
    expect(node.calls).toEqual([])
  })

  test('work of a recipe that is no function', async () => {
    const { node, cluster } = await setting()
    const jobs = cluster.lockspace('jobs')
    const wrong = { timeoutMs: 5 } as never
    const calls = [
      requestAll(jobs, ['a'], wrong, wrong),
      runOnce(jobs, 'a', wrong, { atLeastMs: 5 }),
      semaphore(jobs, 'a', { slots: 1 }).request(wrong),
      leaderElection(jobs, 'a').lead('me', wrong),
    ]
    for (const { reason } of (await Promise.allSettled(calls)) as PromiseRejectedResult[]) {
      expect(`${reason}`).toMatch(
        /^TypeError: the .* must be a function, which runs under the lock/,
      )
    }
    expect(node.calls).toEqual([])
  })

  test('of a granted lock', async () => {
    const lock = await granted(await setting())
    await expect(lock.convert('PR', wrongSignal as never)).rejects.toThrow('must be an AbortSignal')
    expect(() => lock.onBlocking(5 as never)).toThrow('must be a function')
    expect(() => counter.of(5 as never)).toThrow('a counter is a bigint, such as 5n')
    expect(lock.held).toBe(true)
  })
})

test('errors after `close` tell who has closed the session', async () => {
  const given = await setting()
  const lock = await granted(given)
  await given.cluster.close()
  expect(`${lock.signal.reason}`).toContain('asked (this program has called `close`)')
  const late = given.cluster.lockspace('orders').acquire('x')
  await expect(late).rejects.toThrow('session closed: asked (this program has called `close`)')
})
