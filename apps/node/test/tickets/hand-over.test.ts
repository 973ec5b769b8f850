// @module-tag extended
/** A lock goes from one program to another by a ticket. */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import {
  connect,
  handOver,
  json,
  LockHasChildrenError,
  LockRefusedError,
  LockUnlockedError,
  OrphanNotFoundError,
  redeem,
} from '@holdfast/client'
import { runOnce } from '@holdfast/client/recipes'
import { testCluster } from '@holdfast/client/testing'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { createNode } from '../../src/index.ts'
import { Reservations } from '../../src/machine/reservations/reservations.ts'
import { SessionManager } from '../../src/machine/sessions/session-manager.ts'
import {
  connectTo,
  holdAll,
  namesOf,
  nodeOf,
  nodes,
  useNodes,
  warm,
} from '../support/busy-programs.ts'
import { patient } from '../support/memory-nodes.ts'

const LONG = { withinMs: 30 * 86_400_000 }
const spaceAt = async (at, options = {}) =>
  (await connectTo(at, { direct: false, ...options })).lockspace('s')

/** Runs the action when a node gets the first such call. */
function atCall(isIt, action) {
  const original = SessionManager.prototype.call
  const spy = vi.spyOn(SessionManager.prototype, 'call').mockImplementation(function (...given) {
    original.apply(this, given)
    if (!isIt(given[1])) return
    spy.mockRestore()
    action()
  })
}

describe('in a cluster', () => {
  useNodes()

  test('only the ticket gets the lock, once, with a higher token, before all who wait', {
    tags: 'slow',
  }, async () => {
    const [web, worker, rival] = [await connectTo(0), await spaceAt(1), await spaceAt(2)]
    for (const name of namesOf('größe', 6)) {
      const lock = await web.lockspace('s').acquire(name)
      const waiting = rival.acquire(name)
      const ticket = await handOver(lock, LONG)
      expect(lock.held).toBe(false)
      await lock.unlock()
      await expect(rival.acquireOrphan(name)).rejects.toThrow(OrphanNotFoundError)
      const taken = await redeem(worker, ` ${ticket}\n`)
      expect([taken.name, taken.mode, taken.token > lock.token]).toEqual([name, 'EX', true])
      await expect(redeem(worker, ticket)).rejects.toThrow('the ticket was redeemed')
      const again = await redeem(web.lockspace('s'), await handOver(taken))
      await again.unlock()
      expect((await waiting).token).toBeGreaterThan(again.token)
    }
  })

  test('it outlasts its program, and keeps mode, range and value; each ticket has its own lock', {
    tags: 'slow',
  }, async () => {
    const [web, worker] = [await connectTo(0, { mayBlockMs: 5_000 }), await spaceAt(1)]
    const [low, high] = [0n, 10n].map((start) => ({ start, end: start + 9n }))
    const tickets = []
    for (const range of [low, high]) {
      const lock = await web.lockspace('s').acquire('file', { range, useValue: true })
      await lock.convert('PW', { value: json().of('begun') })
      tickets.push(await handOver(lock, LONG))
    }
    await web.close()
    const lock = await redeem(worker.as('worker'), tickets[1], { useValue: true })
    expect([lock.mode, lock.range, lock.value.valid]).toEqual(['PW', high, true])
    expect((await redeem(worker, tickets[0])).range).toEqual(low)
  })

  test('a ticket that nobody redeems ends after its time', async () => {
    const [web, rival] = [await spaceAt(0), await spaceAt(1)]
    const lock = await web.acquire('a')
    const since = performance.now()
    const ticket = await handOver(lock, { withinMs: 500 })
    const next = await rival.acquire('a', { useValue: true })
    expect([performance.now() - since >= 500, next.value.valid]).toEqual([true, false])
    await next.unlock()
    await expect(redeem(rival, ticket)).rejects.toThrow(OrphanNotFoundError)
  })

  test('a redeemed lock does not end with the time of its ticket, but with its program', async () => {
    const [web, worker, rival] = [await spaceAt(0), await connectTo(1), await spaceAt(2)]
    const ticket = await handOver(await web.acquire('a'), { withinMs: 3_000 })
    await redeem(worker.lockspace('s'), ticket)
    await expect(rival.acquire('a', { timeoutMs: 3_500 })).rejects.toThrow('EX is held')
    await worker.close()
    await rival.acquire('a')
  })

  test('tickets and their times survive the orderly stop of their node, and of their master', async () => {
    const [first, second, worker] = [
      await nodes[2].connect(),
      await nodes[1].connect(),
      await spaceAt(0),
    ]
    const [web, master] = [first.lockspace('s'), second.lockspace('s')]
    for (const name of ['kept', 'ending']) await master.acquire(name, { mode: 'NL' })
    const ticket = await handOver(await web.acquire('kept'), LONG)
    await handOver(await web.acquire('ending'), { withinMs: 5_000 })
    await Promise.all([first.close(), second.close()])
    for (const at of [2, 1]) await nodes[at].leave({ permanent: true })
    await expect(worker.acquireOrphan('kept')).rejects.toThrow(OrphanNotFoundError)
    expect(await worker.tryAcquire('kept')).toBe(undefined)
    expect((await redeem(worker, ticket)).held).toBe(true)
    await worker.acquire('ending')
  })

  test('a redemption that is aborted on its way leaves the ticket good', async () => {
    const [web, worker] = [await spaceAt(0), await spaceAt(1)]
    const ticket = await handOver(await web.acquire('a'), LONG)
    const impatience = new AbortController()
    atCall(
      ({ kind }) => kind === 'adopt',
      () => impatience.abort('given up'),
    )
    await expect(redeem(worker, ticket, { signal: impatience.signal })).rejects.toBe('given up')
    await delay(200)
    await expect(web.acquireOrphan('a')).rejects.toThrow(OrphanNotFoundError)
    expect((await redeem(worker, ticket)).held).toBe(true)
  })

  test('hand-overs during the orderly stop of their node give good tickets', async () => {
    const [web, worker] = [await connectTo(1, { direct: false }), await spaceAt(0)]
    const locks = await holdAll(web, namesOf('a', 6))
    const tickets = new Promise((resolve) => {
      web.onLeaving(() => resolve(Promise.all(locks.map((lock) => handOver(lock, LONG)))))
    })
    const [all] = await Promise.all([tickets, nodes[1].leave()])
    for (const ticket of all) expect((await redeem(worker, ticket)).held).toBe(true)
  })

  test('so does one whose program has no other node to move to', async () => {
    const [web, worker] = [await connectTo(1, { follow: false }), await spaceAt(0)]
    const [lock] = await holdAll(web, ['a', 'b'])
    const ticket = new Promise((resolve) => {
      web.onLeaving(() => resolve(handOver(lock, LONG).finally(() => web.close())))
    })
    const [text] = await Promise.all([ticket, nodes[1].leave()])
    expect((await redeem(worker, text)).held).toBe(true)
  })

  test('a ticket for a shared or a kept lock works once', async () => {
    const spaces = [await spaceAt(0), await spaceAt(1), await spaceAt(2)]
    for (const options of [{ mode: 'PR' }, { keep: true }]) {
      const ticket = await handOver(await spaces[0].acquire(JSON.stringify(options), options), LONG)
      const ends = await Promise.allSettled(spaces.map((space) => redeem(space, ticket)))
      expect(ends.map(({ status }) => status).sort()).toEqual(['fulfilled', 'rejected', 'rejected'])
    }
  })

  test('operators see tickets as orphans, and release or purge them', async () => {
    const cluster = await connectTo(1)
    const space = cluster.lockspace('s')
    const tickets = []
    for (const name of ['a', 'b']) tickets.push(await handOver(await space.acquire(name), LONG))
    await expect(space.acquire('a', { noQueue: true })).rejects.toThrow('a hand-over ticket')
    const listed = await Array.fromAsync(cluster.locks({ scope: 'cluster' }))
    expect(listed).toMatchObject([{ orphan: true }, { orphan: true }])
    await cluster.revoke(`${listed[0].node}/${listed[0].session}#${listed[0].lock}`)
    await (await space.acquire(listed[0].resource.name)).unlock()
    expect(await cluster.purge()).toBe(1)
    expect(await space.tryAcquire(listed[1].resource.name)).toBeDefined()
    for (const one of tickets) await expect(redeem(space, one)).rejects.toThrow(OrphanNotFoundError)
  })

  test('the program keeps a lock that cannot be handed over', async () => {
    const web = await spaceAt(0)
    const parent = await web.acquire('a')
    const child = await web.acquire('b', { parent })
    await expect(handOver(parent)).rejects.toThrow(LockHasChildrenError)
    await expect(handOver(child)).rejects.toThrow(LockRefusedError)
    await child.unlock()
    await expect(handOver(child)).rejects.toThrow(LockUnlockedError)
    expect(parent.held).toBe(true)
  })
})

describe('with a lease that a test can wait out', () => {
  useNodes({ ...patient, timing: { ...patient.timing, promiseMs: 20_000 } })

  test("a link's node, which is also the master, dies during the hand-over", async () => {
    const lock = (await holdAll(await warm(), namesOf('a'))).find((one) => nodeOf(one) === 'n3')
    atCall(
      ({ kind }) => kind === 'reserve',
      () => setImmediate(() => nodes[2].close()),
    )
    const [ticket, worker] = [await handOver(lock, LONG), await spaceAt(1)]
    expect(await worker.tryAcquire(lock.name)).toBe(undefined)
    expect((await redeem(worker, ticket)).token).toBeGreaterThan(lock.token)
  })
})

test('tickets and their times survive the restart of a node that is alone', {
  tags: 'slow',
}, async () => {
  const dataDir = await mkdtemp(join(tmpdir(), 'hand-over-'))
  onTestFinished(() => rm(dataDir, { recursive: true }))
  const options = { name: 'n1', dataDir, listen: { port: 0 } }
  const before = await createNode(options)
  const web = await before.connect()
  const ticket = await handOver(await web.lockspace('s').acquire('kept', { keep: true }), LONG)
  await handOver(await web.lockspace('s').acquire('ending'), { withinMs: 2_000 })
  await web.close()
  await before.leave()
  await before.close()
  await using after = await createNode(options)
  await using cluster = await after.connect()
  const worker = cluster.lockspace('s')
  await expect(worker.acquireOrphan('kept')).rejects.toThrow(OrphanNotFoundError)
  expect((await redeem(worker, ticket)).held).toBe(true)
  await worker.acquire('ending')
})

test('a node without a disk refuses all that it would lose, and the program keeps its lock', async () => {
  await using node = await createNode({ name: 'n1', listen: { port: 0 } })
  await using cluster = await node.connect()
  const [space, job] = [cluster.lockspace('s'), vi.fn()]
  const lock = await space.acquire('a')
  const advice = 'give createNode a dataDir or a store'
  await expect(handOver(lock)).rejects.toThrow(advice)
  await expect(lock.convert('PR', { persistent: true })).rejects.toThrow(advice)
  await expect(space.acquire('b', { persistent: true })).rejects.toThrow(advice)
  for (const takeOver of [false, true])
    await expect(runOnce(space, 'job', { everyMs: 60_000, takeOver }, job)).rejects.toThrow(advice)
  expect([lock.held, lock.mode, job.mock.calls]).toEqual([true, 'EX', []])
  expect(await space.tryAcquire('b')).toBeDefined()
})

test.for([
  ['an exclusive lock is redeemed', {}, 'EX'],
  ['a shared lock may have had another redeemer', { mode: 'PR' }, 'OrphanNotFoundError'],
  ['so may a lock with an owner', { owner: 'web' }, 'OrphanNotFoundError'],
])('after a restart that loses the answer to the end of a ticket, %s', async ([, terms, end]) => {
  const dataDir = await mkdtemp(join(tmpdir(), 'hand-over-'))
  onTestFinished(() => rm(dataDir, { recursive: true }))
  const before = await createNode({ name: 'n1', dataDir, listen: { port: 0 } })
  await using cluster = await connect(before.address)
  const space = cluster.lockspace('s')
  const ticket = await handOver(await space.acquire('a', terms), LONG)
  const ended = Promise.withResolvers()
  const original = Reservations.prototype.end
  const spy = vi.spyOn(Reservations.prototype, 'end')
  spy.mockImplementation(function (id, nonce, answer, now) {
    const lose = (outcome, at) => (outcome === 'done' ? ended.resolve() : answer(outcome, at))
    original.call(this, id, nonce, lose, now)
  })
  const redeemed = redeem(space, ticket).then(
    ({ mode }) => mode,
    ({ name }) => name,
  )
  await ended.promise
  spy.mockRestore()
  const port = Number(new URL(before.address).port)
  await before.leave()
  await before.close()
  await using _after = await createNode({ name: 'n1', dataDir, listen: { port } })
  expect(await redeemed).toBe(end)
  await expect(redeem(space, ticket)).rejects.toThrow(OrphanNotFoundError)
})

test('a cluster for tests has tickets, and wrong input is named', async () => {
  await using cluster = await testCluster()
  const space = cluster.lockspace('s')
  const lock = await space.acquire(Uint8Array.of(0, 255))
  for (const withinMs of [0, -1, Number.NaN, Number.POSITIVE_INFINITY, '5'])
    await expect(handOver(lock, { withinMs })).rejects.toThrow(/withinMs/)
  await expect(handOver(lock, { ttl: 5 })).rejects.toThrow(TypeError)
  await expect(handOver('a')).rejects.toThrow('needs a lock')
  const warn = vi.spyOn(process, 'emitWarning')
  const both = [0, 1].map(() => handOver(lock, { withinMs: 30 * 86_400_000 - 0.5 }))
  await expect(both[1]).rejects.toThrow(LockUnlockedError)
  const ticket = await both[0]
  expect(warn).not.toHaveBeenCalled()
  for (const wrong of [undefined, '', ticket.slice(0, -4), 'hf1_e30', `hf1_${'A'.repeat(1e6)}`])
    await expect(redeem(space, wrong)).rejects.toThrow('a ticket is the whole text')
  await expect(redeem(cluster.lockspace('t'), ticket)).rejects.toThrow('of the lockspace s, not t')
  await expect(redeem(space, ticket, { mode: 'PR' })).rejects.toThrow(TypeError)
  expect((await redeem(space, ticket)).resource).toEqual(lock.resource)
})
