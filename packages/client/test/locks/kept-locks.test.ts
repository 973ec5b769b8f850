import { describe, expect, test } from 'vitest'
import type { AcquireOptions } from '../../src/lock/request-options.ts'
import { type Setting, setting, turn } from '../support/setting.ts'

const keep = { keep: true } as const

/** A lock that was used once and then kept. */
async function kept(given: Setting, options: AcquireOptions = keep): Promise<number> {
  const acquiring = given.cluster.lockspace('orders').acquire('o/1', options)
  const call = await given.node.grantNext(100n)
  const lock = await acquiring
  await lock.unlock()
  expect(lock.held).toBe(false)
  return call.lock
}

const acquire = ({ cluster }: Setting, options: AcquireOptions = keep) =>
  cluster.lockspace('orders').acquire('o/1', options)

describe('a kept lock', () => {
  test('is asked for once, and each use has the next token', async () => {
    const given = await setting()
    await kept(given)
    const tokens: (bigint | undefined)[] = []
    for (let use = 0; use < 5; use += 1) {
      const lock = await acquire(given)
      expect(lock).toMatchObject({ held: true, mode: 'EX', name: 'o/1' })
      tokens.push(lock.token)
      if (use % 2 === 0) await lock.unlock()
      else lock.release()
      await lock.unlock()
    }
    expect(tokens).toEqual([101n, 102n, 103n, 104n, 105n])
    await turn()
    expect(given.node.calls).toHaveLength(1)
    expect(given.node.calls[0]).toMatchObject({ keep: true, notify: true, alone: true })
  })

  test('reports no error when it is wanted and revoked in one frame', async () => {
    const given = await setting()
    const lock = await kept(given)
    given.node.emit(
      { kind: 'blocking', lock, mode: 'PR' },
      { kind: 'revoking', locks: [lock], detail: '' },
    )
    await given.node.next('give-up')
    const reason = 'the lock is being unlocked already'
    given.node.complete(await given.node.next('unlock'), { outcome: 'refused', reason })
    await turn()
    expect(given.callbackErrors).toEqual([])
  })

  test('serves a body of `request`, and a try', async () => {
    const given = await setting()
    await kept(given)
    const space = given.cluster.lockspace('orders')
    expect(await space.request('o/1', keep, ({ token }) => token)).toBe(101n)
    const lock = await space.tryAcquire('o/1', keep)
    expect(lock?.token).toBe(102n)
  })

  test('serves no other name or lockspace, and no array whose bytes have changed', async () => {
    const given = await setting()
    await kept(given)
    const orders = given.cluster.lockspace('orders')
    const bytes = new TextEncoder().encode('o/1')
    await orders.request(bytes, keep, () => undefined)
    bytes[2] = '2'.charCodeAt(0)
    void orders.acquire(bytes, keep)
    await orders.request('o/1', keep, () => undefined)
    void orders.acquire('o/3', keep)
    void given.cluster.lockspace('bills').acquire('o/1', keep)
    await turn()
    expect(given.node.calls.slice(1)).toMatchObject([
      { resource: { space: 'orders', name: 'o/2' } },
      { resource: { space: 'orders', name: 'o/3' } },
      { resource: { space: 'bills', name: 'o/1' } },
    ])
  })

  test('is kept again after it was given up', async () => {
    const given = await setting()
    for (let round = 0; round < 2; round += 1) {
      const lock = await kept(given)
      const { length } = given.node.calls
      await (await acquire(given)).unlock()
      expect(given.node.calls).toHaveLength(length)
      given.node.emit({ kind: 'blocking', lock, mode: 'EX' })
      given.node.settle(await given.node.next('unlock'), 'unlocked')
    }
  })

  test('is given up as soon as somebody wants it', async () => {
    const given = await setting()
    const lock = await kept(given)
    given.node.emit({ kind: 'blocking', lock, mode: 'PR' })
    given.node.emit({ kind: 'blocking', lock, mode: 'EX' })
    await turn()
    expect(given.node.calls.slice(1)).toMatchObject([{ kind: 'unlock', lock }])
    void acquire(given)
    await turn()
    expect(given.node.calls.at(-1)).toMatchObject({ kind: 'request' })
  })

  test('is given up after the present use, which hears of it', async () => {
    const given = await setting()
    const number = await kept(given)
    const lock = await acquire(given)
    const heard: string[] = []
    lock.onBlocking((mode) => heard.push(mode))
    given.node.emit({ kind: 'blocking', lock: number, mode: 'EX' })
    await turn()
    expect(heard).toEqual(['EX'])
    expect(lock.held).toBe(true)
    const unlocking = lock.unlock()
    await given.node.next('unlock').then((call) => given.node.settle(call, 'unlocked'))
    await unlocking
    expect(lock.held).toBe(false)
  })

  test('that is in use is asked of the node, which has the one queue', async () => {
    const given = await setting()
    await kept(given)
    const first = await acquire(given)
    const second = acquire(given)
    expect(await given.node.next('request')).toMatchObject({ keep: true })
    expect(first.held).toBe(true)
    given.node.cut('cable')
    await expect(first.unlock()).rejects.toMatchObject({ code: 'lock-lost' })
    second.catch(() => undefined)
  })

  test('is asked for anew when it was lost between two uses', async () => {
    const given = await setting()
    await kept(given)
    given.node.now = 60_000
    const acquiring = acquire(given)
    expect(await given.node.next('close')).toBeDefined()
    await given.node.grantNext(900n)
    expect(await acquiring).toMatchObject({ token: 900n, held: true })
    expect(given.node.sessions).toBe(2)
  })

  test('tells its present use, and no earlier one, that it was lost', async () => {
    const given = await setting()
    const number = await kept(given)
    const earlier = await acquire(given)
    await earlier.unlock()
    const { signal } = earlier
    const lock = await acquire(given)
    given.node.emit({ kind: 'lost', lock: number })
    expect([signal.reason.code, lock.signal.reason.code]).toEqual(['lock-unlocked', 'lock-lost'])
  })

  test('that was lost during its use is not said to be unlocked', async () => {
    const given = await setting()
    await kept(given)
    const lock = await acquire(given)
    given.node.now = 60_000
    await expect(lock.unlock()).rejects.toMatchObject({ code: 'lock-lost' })
  })

  test('hears nothing of what is said to an earlier use', async () => {
    const given = await setting()
    const number = await kept(given)
    const earlier = await acquire(given)
    await earlier.unlock()
    const lock = await acquire(given)
    void earlier.handle.convert('NL')
    expect((await given.node.next('convert')).lock).not.toBe(number)
    void given.cluster.lockspace('orders').enqueue({ name: 'x', mode: 'EX', parent: earlier })
    expect((await given.node.next('request')).parent).not.toBe(number)
    await lock.unlock()
    expect((await acquire(given)).token).toBe(103n)
  })

  test('is asked for anew when the tokens of its grant are used up', async () => {
    const given = await setting()
    const acquiring = acquire(given)
    // This is nearly the last token of its view: there is room for two uses.
    const token = 2n ** 28n - 2n ** 19n - 1n
    const { lock: number } = await given.node.grantNext(token)
    await (await acquiring).unlock()
    const last = await acquire(given)
    expect(last.token).toBe(token + 1n)
    await last.unlock()
    void acquire(given)
    await turn()
    expect(given.node.calls.slice(1)).toMatchObject([
      { kind: 'unlock', lock: number },
      { kind: 'request', keep: true },
    ])
  })

  test('goes when so many others are kept that a program of many names would never end', async () => {
    const given = await setting()
    const space = given.cluster.lockspace('orders')
    const numbers: number[] = []
    for (let name = 0; name < 1_002; name += 1) {
      const acquiring = space.acquire(`o/${name}`, keep)
      numbers.push((await given.node.grantNext(100n)).lock)
      const lock = await acquiring
      // The first is in use all the time.
      if (name > 0) await lock.unlock()
    }
    await turn()
    const unlocks = given.node.calls.filter(({ kind }) => kind === 'unlock')
    expect(unlocks).toMatchObject([{ lock: numbers[1] }])
  })

  test('is in nobody`s way in its own program', async () => {
    const given = await setting()
    await kept(given)
    void acquire(given, { mode: 'PR' })
    await turn()
    expect(given.node.calls.slice(1).map(({ kind }) => kind)).toEqual(['unlock', 'request'])
  })

  test('ends with its use when that has converted it', async () => {
    const given = await setting()
    await kept(given)
    const lock = await acquire(given)
    void lock.convert('PR')
    given.node.settle(await given.node.next('convert'), 'granted', 'PR')
    void lock.unlock()
    expect(await given.node.next('unlock')).toBeDefined()
  })

  test.each([
    ['granted', 'PW'],
    ['denied', 'EX'],
  ] as const)('keeps the token of its use when a conversion is %s', async (outcome, mode) => {
    const given = await setting()
    await kept(given)
    const lock = await acquire(given)
    const converting = lock.handle.convert('PW')
    given.node.complete(await given.node.next('convert'), { outcome, mode, token: 100n })
    await converting
    expect(lock.token).toBe(101n)
  })

  test('refuses options that would have to hold for all its uses', async () => {
    const given = await setting()
    const wrong: AcquireOptions[] = [{ owner: 'x' }, { useValue: true }, { mode: 'CW' }]
    for (const options of wrong) {
      await expect(acquire(given, { ...keep, ...options })).rejects.toThrow(
        /^keep does not go with /,
      )
    }
    const owned = given.cluster.lockspace('orders').as('x').acquire('o/1', keep)
    await expect(owned).rejects.toThrow('keep does not go with owner')
    expect(given.node.calls).toEqual([])
  })

  test('goes with options that are there and say nothing', async () => {
    const given = await setting()
    const options = { ...keep, owner: undefined, parent: undefined } as unknown as AcquireOptions
    await kept(given, options)
    expect((await acquire(given, options)).token).toBe(101n)
  })
})
