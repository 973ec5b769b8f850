import { setTimeout as delay } from 'node:timers/promises'
import { beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import type { Cluster } from '../../src/cluster/cluster.ts'
import type { Lockspace } from '../../src/lockspace/lockspace.ts'
import {
  acquireAll,
  type Leader,
  leaderElection,
  readWriteLock,
  requestAll,
  runOnce,
  semaphore,
  type Term,
} from '../../src/recipes/index.ts'
import { createEngineNode, type EngineNode } from '../support/engine-node.ts'
import { turn } from '../support/setting.ts'

let node: EngineNode
/** The same lockspace in two programs. */
let here: Lockspace
let there: Lockspace
let cluster: Cluster

beforeEach(async () => {
  node = createEngineNode()
  cluster = await node.connect()
  here = cluster.lockspace('s')
  there = (await node.connect()).lockspace('s')
})

const never = (): Promise<never> => new Promise(() => undefined)
const free = () => expect.poll(() => node.busyCount).toBe(0)

describe('requestAll', () => {
  test('gives the locks in the order of the names, and one lock for a name given twice', async () => {
    const shown = await requestAll(here, ['b', 'a', 'b'], ({ locks }) => {
      expect(locks[0]).toBe(locks[2])
      return locks.map(({ name, mode }) => `${name} ${mode}`)
    })
    expect(shown).toEqual(['b EX', 'a EX', 'b EX'])
    await free()
  })

  test('holds nothing when one of the locks is not to be had in time', async () => {
    await using _busy = await there.acquire('b')
    const options = { timeoutMs: 30 }
    await expect(acquireAll(here, ['a', 'b', 'c'], options)).rejects.toMatchObject({
      code: 'lock-timed-out',
    })
    await expect.poll(() => node.busyCount).toBe(1)
  })

  test('does not look at all earlier locks for each further name', async () => {
    const any = vi.spyOn(AbortSignal, 'any')
    onTestFinished(() => any.mockRestore())
    const names = Array.from({ length: 100 }, (_, at) => `name-${at}`)
    await requestAll(here, names, () => undefined)
    expect(any.mock.calls.flat(2).length).toBeLessThanOrEqual(names.length)
  })

  test('has one time limit for all of them', async () => {
    const names = ['a', 'b', 'c', 'd']
    const busy = await Promise.all(names.map((name) => there.acquire(name)))
    const wait = acquireAll(here, names, { timeoutMs: 150 }).then(
      () => 'granted',
      () => 'timed out',
    )
    for (const lock of busy) {
      await delay(60)
      await lock.unlock()
    }
    expect(await wait).toBe('timed out')
  })

  test('asks for free names all at once, and waits for a busy one without those after it', async () => {
    const names = Array.from({ length: 200 }, (_, at) => `name-${100 + at}`)
    const acquire = vi.spyOn(here, 'acquire')
    const busy = await there.acquire('name-150')
    const all = requestAll(here, names, ({ locks }) => locks.filter(({ held }) => held).length)
    expect(acquire).toHaveBeenCalledTimes(200)
    await expect.poll(() => acquire).toHaveBeenCalledTimes(201)
    await (await there.acquire('name-151')).unlock()
    expect(await there.tryAcquire('name-149')).toBeUndefined()
    await busy.unlock()
    expect(await all).toBe(200)
    await free()
  })

  test('makes few tries in vain when all names are busy', async () => {
    const names = Array.from({ length: 50 }, (_, at) => `name-${100 + at}`)
    for (const lock of await Promise.all(names.map((name) => there.acquire(name))))
      lock.onBlocking(() => lock.release())
    const acquire = vi.spyOn(here, 'acquire')
    await requestAll(here, names, () => undefined)
    expect(acquire.mock.calls.length).toBeLessThanOrEqual(4 * names.length)
  })

  test('says so when a lock was lost before the body ended', async () => {
    const lost = requestAll(here, ['a', 'b'], async ({ signal }) => {
      node.cut()
      expect(signal.aborted).toBe(true)
    })
    await expect(lost).rejects.toMatchObject({ code: 'lock-lost' })
  })
})

describe('a semaphore', () => {
  test('serves those who wait in their order, before whoever only tries', async () => {
    const [mine, theirs] = [here, there].map((one) => semaphore(one, 'x', { slots: 2 }))
    const slots = [await mine?.acquire(), await theirs?.acquire()]
    expect(await mine?.tryAcquire()).toBeUndefined()
    const order: number[] = []
    const waiting = [0, 1, 2, 3].map(async (place) => {
      await mine?.request(() => order.push(place))
    })
    await turn()
    await slots[1]?.unlock()
    await Promise.all(waiting)
    expect(order).toEqual([0, 1, 2, 3])
    await slots[0]?.unlock()
    await free()
  })

  test('needs one lock for each who waits, however many slots there are', async () => {
    const all = semaphore(here, 'x', { slots: 20 })
    const slots = await Promise.all(Array.from({ length: 20 }, () => all.acquire()))
    const waiting = Array.from({ length: 20 }, () => all.request(() => undefined))
    await expect.poll(() => node.lockCount).toBe(2 * 20 + 20)
    await Promise.all(slots.map((slot) => slot.unlock()))
    await Promise.all(waiting)
    await free()
  })

  test('ends a wait in time, and leaves nothing behind', async () => {
    const one = semaphore(here, 'x', { slots: 1 })
    const slot = await one.acquire()
    await expect(one.acquire({ timeoutMs: 20 })).rejects.toMatchObject({ code: 'lock-timed-out' })
    await expect(one.acquire({ signal: AbortSignal.timeout(20) })).rejects.toThrow('timeout')
    await slot.unlock()
    await free()
    expect((await one.tryAcquire())?.held).toBe(true)
  })

  test('lets a caller with more slots pass one with fewer, also one of the last release', async () => {
    const small = semaphore(there, 'x', { slots: 1 })
    const inside = await small.acquire()
    const waiting = small.request(({ name }) => name)
    await expect.poll(() => node.lockCount).toBe(2)
    await using _oldTurn = await there.acquire('x/turn')
    const large = semaphore(here, 'x', { slots: 5 })
    expect(await large.request(({ name }) => name, { timeoutMs: 20_000 })).toBe('x/2')
    await inside.unlock()
    expect(await waiting).toBe('x/1')
  })

  test.each([0, 1.5, -1, 1_001, Number.NaN])('of %s slots is refused', (slots) => {
    expect(() => semaphore(here, 'x', { slots })).toThrow('must be a whole number from 1 to')
  })
})

describe('a read-write lock', () => {
  test('lets a writer in although there is always somebody who reads', async () => {
    let isOver = false
    let reads = 0
    /** Ends when somebody else has begun to read, or when nobody does for a while. */
    const read = async (): Promise<void> => {
      reads += 1
      const mine = reads
      for (let turns = 0; turns < 100 && reads === mine; turns += 1) await turn()
    }
    const readers = [here, there, here, there, here].map(async (space) => {
      while (!isOver) await readWriteLock(space, 'catalogue').read(read)
    })
    await expect.poll(() => reads).toBeGreaterThan(100)
    const writer = readWriteLock(there, 'catalogue')
    expect(await writer.write(({ mode }) => mode)).toBe('EX')
    isOver = true
    await Promise.all(readers)
  })
})

describe('an election', () => {
  test('tells followers of each new leader, and of none when nobody leads', async () => {
    const [mine, theirs] = [leaderElection(here, 'x'), leaderElection(there, 'x')]
    const heard: Leader[] = []
    const end = new AbortController()
    const following = (async () => {
      for await (const leader of mine.follow({ signal: end.signal })) heard.push(leader)
    })()
    const terms: bigint[] = []
    for (const about of ['first', 'second', 'third']) {
      await theirs.lead(about, async ({ token }) => {
        terms.push(token)
        await expect.poll(() => heard.at(-1)).toEqual({ token, about })
      })
      expect(await mine.leader()).toBeUndefined()
    }
    expect(heard.map(({ token }) => token)).toEqual(terms)
    end.abort('enough')
    await expect(following).rejects.toBe('enough')
    await free()
  })

  test('tells watchers when there is no leader: at first, after a term, and after a death', async () => {
    const news = leaderElection(there, 'x').watch()[Symbol.asyncIterator]()
    const next = async () => (await news.next()).value?.about ?? 'nobody'
    expect(await next()).toBe('nobody')
    const term = Promise.withResolvers<void>()
    void leaderElection(here, 'x').lead('first', () => term.promise)
    expect(await next()).toBe('first')
    term.resolve()
    expect(await next()).toBe('nobody')
    leaderElection(here, 'x')
      .lead('second', never)
      .catch(() => undefined)
    expect(await next()).toBe('second')
    const afterDeath = next()
    await cluster.close({ drainMs: 0 })
    expect(await afterDeath).toBe('nobody')
    await news.return?.()
  })

  test.each([true, false])(
    'passes a shutdown on to the term with stopOnAbort: %s',
    async (stopOnAbort) => {
      const shutdown = new AbortController()
      const work = async (term: Term) => {
        shutdown.abort('shutdown')
        expect(await leaderElection(there, 'x').leader()).toMatchObject({ about: 'me' })
        return term.signal.reason
      }
      const options = { signal: shutdown.signal, stopOnAbort }
      const heard = await leaderElection(here, 'x').lead('me', work, options)
      expect(heard).toBe(stopOnAbort ? 'shutdown' : undefined)
      await free()
    },
  )
})

describe('runOnce', () => {
  test('keeps others from the job for as long as it was told, however short the job is', async () => {
    const job = vi.fn()
    const end = new AbortController()
    const running = runOnce(here, 'nightly', job, { atLeastMs: 3_600_000, signal: end.signal })
    await expect.poll(() => job).toHaveBeenCalledOnce()
    expect(await runOnce(there, 'nightly', job, { atLeastMs: 200 })).toBe(false)
    end.abort()
    expect(await running).toBe(true)
    await there.request('nightly', String)

    expect(await runOnce(there, 'nightly', job, { atLeastMs: 0 })).toBe(true)
    expect(job).toHaveBeenCalledTimes(2)
  })

  test('gives the lock back early when it is asked to, and rejects with what the job threw', async () => {
    const end = new AbortController()
    const failing = runOnce(
      here,
      'nightly',
      () => {
        queueMicrotask(() => end.abort())
        throw new Error('the disk is full')
      },
      { atLeastMs: 3_600_000, signal: end.signal },
    )
    await expect(failing).rejects.toThrow('the disk is full')
    await there.acquire('nightly')
  })

  test('does not wait for the rest of the time when the lock is lost', async () => {
    const job = vi.fn()
    const running = runOnce(here, 'nightly', job, { atLeastMs: 3_600_000 })
    await expect.poll(() => job).toHaveBeenCalled()
    await turn()
    await cluster.close()
    expect(await running).toBe(true)
  })

  test('with takeOver the others wait, and one of them begins the job anew when its program has gone', async () => {
    const [first, next] = [vi.fn(never), vi.fn()]
    const options = { atLeastMs: 0, takeOver: true }
    void runOnce(here, 'nightly', first, options)
    await expect.poll(() => first).toHaveBeenCalledOnce()
    const standby = (await node.connect()).lockspace('s')
    const waiting = [
      runOnce(there, 'nightly', next, options),
      runOnce(standby, 'nightly', next, options),
    ]
    await turn()
    await cluster.close({ drainMs: 0 })
    expect((await Promise.all(waiting)).toSorted()).toEqual([false, true])
    expect(next).toHaveBeenCalledOnce()
    // The next night begins afresh, when the node has read the last unlocks.
    await expect.poll(() => node.lockCount).toBe(0)
    expect(await runOnce(there, 'nightly', next, options)).toBe(true)
  })

  test.each([false, true])(
    'runs once although its program ends early (takeOver: %s)',
    async (takeOver) => {
      const job = vi.fn()
      const name = 'n'.repeat(255)
      const options = { atLeastMs: 3_600_000, takeOver }
      const running = runOnce(here, name, job, options)
      await expect.poll(() => job.mock.calls.length + node.busyCount).toBe(3)
      await here.whoHas(name)
      await cluster.close()
      await running
      expect(await runOnce(there, name, job, options)).toBe(false)
      expect(job).toHaveBeenCalledOnce()
      const next = { atLeastMs: 1, dueAt: Date.now() + options.atLeastMs }
      expect(await runOnce(there, name, job, next)).toBe(true)
    },
  )

  test('refuses a call that was due long ago, as after a slow connect', async () => {
    const late = runOnce(here, 'nightly', never, { atLeastMs: 3_000, dueAt: Date.now() - 31_000 })
    await expect(late).rejects.toThrow('the job may have run elsewhere')
  })

  test('refuses a time that is none', async () => {
    const wrong = runOnce(here, 'nightly', () => undefined, { atLeastMs: Number.NaN })
    await expect(wrong).rejects.toThrow('atLeastMs: NaN must be a number of ms, 0 or more')
  })
})

test('a recipe takes a time limit that has passed, and an option that is undefined', async () => {
  const options = { timeoutMs: -5, owner: undefined }
  expect(await requestAll(here, ['a'], () => 'done', options)).toBe('done')
})

test('no recipe takes an option that would let several callers in, or one that it would ignore', async () => {
  const work = vi.fn()
  const slots = semaphore(here, 'exports', { slots: 1 })
  const election = leaderElection(here, 'scheduler')
  const calls: ((options: object) => Promise<unknown>)[] = [
    (options) => slots.acquire(options),
    (options) => slots.tryAcquire(options),
    (options) => slots.request(work, options),
    async (options) => semaphore(here, 'exports', { slots: 1, ...options }),
    (options) => readWriteLock(here, 'catalogue').read(work, options),
    (options) => readWriteLock(here, 'catalogue').write(work, options),
    (options) => election.lead('me', work, options),
    (options) => election.leader(options),
    (options) => election.follow(options)[Symbol.asyncIterator]().next(),
    (options) => runOnce(here, 'nightly', work, { atLeastMs: 0, ...options }),
  ]
  const wrong = { mode: 'PR', owner: 'all of us', range: { start: 1, end: 2 }, persistent: true }
  for (const [option, value] of Object.entries(wrong)) {
    const all = (options: object) => requestAll(here, ['a', 'b'], work, options)
    for (const call of option === 'mode' ? calls : [...calls, all]) {
      await expect(call({ [option]: value }), String(call)).rejects.toMatchObject({
        name: 'TypeError',
        message: expect.stringContaining(`${option}: unknown in`),
      })
    }
  }
  expect([work.mock.calls, node.lockCount]).toEqual([[], 0])
})
