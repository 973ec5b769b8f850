import { getEventListeners } from 'node:events'
import { orphanNotReady } from '@holdfast/lock-engine/internal'
import { defined } from '@holdfast/primitives/internal'
import { describe, expect, test } from 'vitest'
import {
  LockCancelledError,
  LockDeadlockError,
  LockHasChildrenError,
  LockLostError,
  LockQuotaError,
  LockTimeoutError,
  OrphanNotFoundError,
} from '../../src/base/errors.ts'
import { granted, setting } from '../support/setting.ts'

describe('whose lock it is', () => {
  test('a lock without an owner is a party of its own', async () => {
    const { node, cluster } = await setting()
    const space = cluster.lockspace('orders')
    void space.acquire('a').catch(() => undefined)
    void space.tryAcquire('b').catch(() => undefined)
    void space.request('c', () => undefined).catch(() => undefined)
    for (let count = 0; count < 3; count += 1) {
      const call = await node.next('request')
      expect(call.alone).toBe(true)
      expect(call).not.toHaveProperty('owner')
    }
    await cluster.close()
  })

  test('an owner is given with the call, or once for all', async () => {
    const { node, cluster } = await setting()
    const mine = cluster.lockspace('orders').as('tx-1')
    expect(mine.name).toBe('orders')
    void mine.acquire('a').catch(() => undefined)
    void mine.acquire('b', { owner: 'tx-2' }).catch(() => undefined)
    const calls = [await node.next('request'), await node.next('request')]
    expect(calls.map(({ owner }) => owner)).toEqual(['tx-1', 'tx-2'])
    expect(calls.map(({ alone }) => alone)).toEqual([undefined, undefined])
    await cluster.close()
  })

  test('a lock below one with an owner has that owner', async () => {
    const { node, cluster } = await setting()
    const acquiring = cluster.lockspace('orders').as('tx-1').acquire('o/1')
    await node.grantNext()
    const parent = await acquiring
    void cluster
      .lockspace('orders')
      .acquire('line', { parent })
      .catch(() => undefined)
    expect(await node.next('request')).toMatchObject({ owner: 'tx-1' })
    await cluster.close()
  })
})

describe('what is asked for', () => {
  test('a call that cannot be made leaves nothing at its signal', async () => {
    const { cluster } = await setting()
    const { signal } = new AbortController()
    const wrong = { signal, range: { start: 9, end: 1 } }
    await expect(cluster.lockspace('orders').acquire('a', wrong)).rejects.toThrow(RangeError)
    expect(getEventListeners(signal, 'abort')).toEqual([])
  })

  test('range, priority, time limit and the rest are sent', async () => {
    const { node, cluster } = await setting()
    const terms = {
      priority: 7,
      timeoutMs: 100,
      persistent: true,
      noDeadlockWait: true,
      noDeadlockBlock: true,
    }
    const acquiring = cluster
      .lockspace('orders')
      .acquire('o/1', { ...terms, range: { start: 10, end: 19n } })
    const call = await node.next('request')
    expect(call).toMatchObject({ ...terms, range: { start: 10n, end: 19n } })
    node.complete(call, { mode: 'EX', token: 1n, range: { start: 10n, end: 19n } })
    expect((await acquiring).range).toEqual({ start: 10n, end: 19n })
  })

  test('names are text or bytes, and shown as text', async () => {
    const given = await setting()
    const space = given.cluster.lockspace('größe')
    const byText = space.acquire('ü')
    const call = await given.node.grantNext()
    expect(call.resource).toEqual({ space: 'grÃ¶Ã\u009fe', name: 'Ã¼' })
    const lock = await byText
    expect(lock).toMatchObject({ name: 'ü', resource: call.resource })
    const byBytes = space.acquire(new Uint8Array([0xff, 0x41]))
    given.node.settle(await given.node.next('request'), 'denied')
    await expect(byBytes).rejects.toThrow('EX on größe/\\xffA: busy')
  })

  test('a bad name or range rejects, and sends nothing', async () => {
    const { node, cluster } = await setting()
    const space = cluster.lockspace('orders')
    for (const name of ['', 'ü'.repeat(128), '\udc00', new Uint8Array(256)]) {
      await expect(space.acquire(name)).rejects.toThrow(TypeError)
    }
    await expect(space.acquire(7 as never)).rejects.toThrow(TypeError)
    await expect(space.acquire('a', { range: { start: 1, end: 0 } })).rejects.toThrow(RangeError)
    expect(() => cluster.lockspace('')).toThrow(TypeError)
    expect(node.calls).toEqual([])
  })
})

describe('below another lock', () => {
  test('the request goes to the session of the parent, and errors show the way down', async () => {
    const given = await setting()
    const parent = await granted(given)
    const acquiring = given.cluster.lockspace('orders').acquire('line', { parent })
    const call = await given.node.next('request')
    expect(call).toMatchObject({
      parent: parent.handle.number,
      resource: { space: 'orders', name: 'line' },
    })
    expect(call.resource).not.toHaveProperty('path')
    given.node.settle(call, 'denied')
    await expect(acquiring).rejects.toThrow('EX on orders/o/1 > line: busy')
  })

  test('it rejects when the parent was lost, and does not move to a new session', async () => {
    const given = await setting()
    const parent = await granted(given)
    const acquiring = given.cluster.lockspace('orders').acquire('line', { parent })
    await given.node.next('request')
    given.node.cut('cable')
    await expect(acquiring).rejects.toThrow(LockLostError)
    await expect(
      given.cluster.lockspace('orders').acquire('line', { parent: parent.handle }),
    ).rejects.toThrow(LockLostError)
    expect(given.node.sessions).toBe(1)
  })

  test('it rejects in another lockspace than the parent', async () => {
    const given = await setting()
    const parent = await granted(given)
    await expect(given.cluster.lockspace('other').acquire('a', { parent })).rejects.toThrow(
      'another lockspace: orders',
    )
  })

  test('it rejects below a lock of another connection, and below what is no lock', async () => {
    const [given, other] = [await setting(), await setting()]
    const parent = await granted(other)
    const space = given.cluster.lockspace('orders')
    const acquiring = space.acquire('a', { parent })
    await expect(acquiring).rejects.toThrow(TypeError)
    await expect(acquiring).rejects.toThrow('the parent is a lock of another connection')
    expect(() => space.enqueue({ name: 'a', mode: 'NL', parent })).toThrow('another connection')
    for (const wrong of ['o/1', null, {}]) {
      const options = { parent: wrong } as never
      await expect(space.acquire('a', options)).rejects.toThrow('a parent is a lock')
    }
    expect(given.node.calls).toEqual([])
  })

  test('a lock with locks below it is unlocked with them or not at all', async () => {
    const given = await setting()
    const parent = await granted(given)
    const unlocking = parent.unlock()
    const refusal = { outcome: 'refused', mode: 'EX', code: 'children', reason: 'one' } as const
    given.node.complete(await given.node.next('unlock'), refusal)
    await expect(unlocking).rejects.toThrow(LockHasChildrenError)
    expect(parent.held).toBe(true)
    const again = parent.unlock({ subtree: true })
    const call = await given.node.next('unlock')
    expect(call).toMatchObject({ subtree: 'with' })
    given.node.complete(call, { outcome: 'unlocked', also: [] })
    await again
  })
})

describe('a lock that goes with one above it', () => {
  async function family() {
    const given = await setting()
    const parent = await granted(given)
    const acquiring = given.cluster.lockspace('orders').acquire('row', { parent })
    await given.node.grantNext()
    const row = await acquiring
    const { signal } = row
    const go = async (): Promise<void> => {
      const unlocking = parent.unlock({ subtree: true })
      const also = [row.handle.number]
      given.node.complete(await given.node.next('unlock'), { outcome: 'unlocked', also })
      await unlocking
    }
    return { ...given, parent, row, signal, go }
  }

  test('is not held from the call on, because the node frees it before it answers', async () => {
    const { node, row, parent, signal } = await family()
    void parent.unlock({ subtree: true })
    await expect(row.convert('NL')).rejects.toMatchObject({ code: 'lock-unlocked' })
    expect([row.held, signal.aborted]).toEqual([false, true])
    expect(node.calls.filter(({ kind }) => kind === 'convert')).toEqual([])
  })

  test('aborts its signal, and is unlocked as by a second unlock', async () => {
    const { node, row, signal, go, callbackErrors } = await family()
    await go()
    expect([row.held, signal.aborted, row.signal]).toEqual([false, true, signal])
    expect(signal.reason).toMatchObject({ code: 'lock-unlocked' })
    await row.unlock()
    await row[Symbol.asyncDispose]()
    expect(callbackErrors).toEqual([])
    expect(node.calls.filter(({ kind }) => kind === 'unlock')).toHaveLength(1)
  })

  test('tells its signal also when it is asked for later', async () => {
    const { row, go } = await family()
    await go()
    expect(row.signal.reason).toMatchObject({ code: 'lock-unlocked' })
  })

  test('says that a value was not written', async () => {
    const { row, go } = await family()
    await go()
    const late = row.unlock({ value: new Uint8Array(1) })
    await expect(late).rejects.toMatchObject({ code: 'lock-unlocked' })
  })

  test('ends an unlock of its own that crossed it', async () => {
    const { node, row, go } = await family()
    const going = go()
    const unlocking = row.unlock()
    await going
    node.complete(await node.next('unlock'), { outcome: 'refused', reason: 'there is no lock' })
    await expect(unlocking).resolves.toBeUndefined()
  })
})

describe('outcomes as errors', () => {
  test('a time limit', async () => {
    const { node, cluster } = await setting()
    const acquiring = cluster.lockspace('orders').acquire('a', { timeoutMs: 10 })
    node.settle(await node.next('request'), 'timed-out')
    const error = await acquiring.catch((reason: unknown) => reason)
    expect(LockTimeoutError.is(error)).toBe(true)
    expect(error).toMatchObject({ name: 'LockTimeoutError', code: 'lock-timed-out' })
  })

  test('a wrong name with a time limit is refused before any wait for a node', async () => {
    const { cluster } = await setting()
    await cluster.close()
    const acquiring = cluster.lockspace('orders').acquire(5 as never, { timeoutMs: 10 })
    await expect(acquiring).rejects.toThrow('a name is a string')
  })

  test('a time limit, also while no node can grant', async () => {
    const { node, cluster } = await setting()
    const acquiring = cluster.lockspace('orders').acquire('a', { timeoutMs: 10 })
    const call = await node.next('request')
    await expect(acquiring).rejects.toThrow('no node has answered')
    expect(await node.next('query')).toMatchObject({ what: 'status' })
    expect(await node.next('query')).toMatchObject({ what: 'locks' })
    // What is granted all the same is given back.
    expect(await node.next('cancel')).toMatchObject({ lock: call.lock })
    node.complete(call, { mode: 'EX', token: 1n })
    expect(await node.next('unlock')).toMatchObject({ lock: call.lock })
  })

  const trouble = { why: 'n1 hears 1 of 3 votes', help: 'start n2' }
  const self = { node: 'n1', id: 1, joined: 1, address: 'ws://n1', votes: 1 }
  test.each([
    [{ members: [], trouble }, 'n1 hears 1 of 3 votes'],
    [{ members: [{ ...self, state: 'drained' as const }] }, 'n1 is drained, and grants no new'],
  ])('the error of a time limit tells why no node can grant: %o', async (known, why) => {
    const { node, cluster } = await setting()
    const acquiring = cluster.lockspace('orders').acquire('a', { timeoutMs: 10 })
    await node.next('request')
    const { call } = await node.next('query')
    const status = { node: 'n1', state: 'member', epoch: 1, active: true, ...known } as const
    node.emit({ kind: 'report', call, status })
    await expect(acquiring).rejects.toThrow(`within its timeout; ${why}`)
  })

  test('a time limit of a call that does not wait for others, but for a node', async () => {
    const { node, cluster } = await setting()
    const trying = cluster.lockspace('orders').tryAcquire('a', { timeoutMs: 10 })
    expect(await node.next('request')).not.toHaveProperty('timeoutMs')
    await expect(trying).rejects.toThrow(LockTimeoutError)
  })

  test('a deadlock carries its cycle', async () => {
    const given = await setting()
    const lock = await granted(given, { mode: 'PR' })
    const converting = lock.convert('EX')
    const cycle = 'n1/1 waits for n2/4, which waits for n1/1'
    const ending = { outcome: 'deadlock', mode: 'PR', reason: cycle } as const
    given.node.complete(await given.node.next('convert'), ending)
    const error = await converting.catch((reason: unknown) => reason)
    expect(LockDeadlockError.is(error)).toBe(true)
    expect(error).toMatchObject({ cycle, message: `EX on orders/o/1: deadlock: ${cycle}` })
    expect(lock).toMatchObject({ mode: 'PR', held: true })
  })

  test('a quota', async () => {
    const { node, cluster } = await setting()
    const acquiring = cluster.lockspace('orders').acquire('a')
    const ending = { outcome: 'refused', code: 'quota', reason: 'full' } as const
    node.complete(await node.next('request'), ending)
    const error = await acquiring.catch((reason: unknown) => reason)
    expect(LockQuotaError.is(error)).toBe(true)
    expect(error).toMatchObject({ code: 'lock-quota', message: 'EX on orders/a: refused: full' })
  })

  test('a cancel by another part of the program', async () => {
    const given = await setting()
    const lock = await granted(given, { mode: 'PR' })
    const converting = lock.convert('EX')
    void lock.handle.cancel()
    const call = await given.node.next('convert')
    given.node.settle(call, 'cancelled', 'PR')
    await expect(converting).rejects.toThrow(LockCancelledError)
  })

  test('a lockspace that was left ends a waiting request, once and for all', async () => {
    const { node, cluster } = await setting()
    const acquiring = cluster.lockspace('orders').acquire('a')
    node.settle(await node.next('request'), 'lost')
    await expect(acquiring).rejects.toMatchObject({ code: 'lock-lost', reason: 'lockspace-left' })
    expect(node.calls).toHaveLength(1)
  })

  test('an orphan that is not there', async () => {
    const { node, cluster } = await setting()
    const acquiring = cluster.lockspace('orders').acquireOrphan('a')
    node.settle(await node.next('adopt'), 'not-found')
    const error = await acquiring.catch((reason: unknown) => reason)
    expect(OrphanNotFoundError.is(error)).toBe(true)
    expect(error).toMatchObject({ code: 'orphan-not-found' })
  })

  test('an orphan in another mode is not called busy', async () => {
    const { node, cluster } = await setting()
    const acquiring = cluster.lockspace('orders').acquireOrphan('a', { mode: 'PR' })
    node.settle(await node.next('adopt'), 'denied')
    await expect(acquiring).rejects.toThrow('each orphan of that name has another mode')
  })
})

test('an orphan is acquired as a lock', async () => {
  const { node, cluster } = await setting()
  const acquiring = cluster
    .lockspace('orders')
    .acquireOrphan('a', { mode: 'PW', useValue: true, owner: 'tx-1' })
  const call = await node.next('adopt')
  expect(call).toMatchObject({ mode: 'PW', useValue: true, owner: 'tx-1', notify: true })
  expect(call).not.toHaveProperty('alone')
  node.complete(call, { mode: 'PW', token: 4n, range: { start: 0n, end: 0n } })
  expect(await acquiring).toMatchObject({ token: 4n, range: { start: 0n, end: 0n }, held: true })
})

test.for([undefined, false])('an adopted lock is persistent by default: %s', async (persistent) => {
  const { node, cluster } = await setting()
  const acquiring = cluster
    .lockspace('orders')
    .acquireOrphan('a', defined<{ persistent?: boolean }>({ persistent }))
  const call = await node.next('adopt')
  expect(call.persistent).toBe(persistent ?? true)
  node.complete(call, { mode: 'EX', token: 4n })
  await acquiring
})

test('the client asks again for an orphan that is not ready', async () => {
  const { node, cluster } = await setting()
  const acquiring = cluster.lockspace('orders').acquireOrphan('a')
  node.complete(await node.next('adopt'), { outcome: 'not-found', reason: orphanNotReady })
  void node.next('adopt').then((call) => node.complete(call, { mode: 'EX', token: 4n }))
  expect((await acquiring).token).toBe(4n)
})
