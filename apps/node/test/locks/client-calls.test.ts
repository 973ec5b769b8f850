import {
  type Cluster,
  connect,
  counter,
  LockDeniedError,
  LockLostError,
  LockRefusedError,
  type Lockspace,
} from '@holdfast/client'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { createNode, type Node } from '../../src/index.ts'

const token = 'a-token-for-the-clients'
let node: Node
/** One session over a connection, one in this process. */
let remote: Cluster
let local: Cluster

beforeEach(async () => {
  node = await createNode({ name: 'n1', listen: { port: 0 }, quickStart: true, clientToken: token })
  remote = await connect(node.address, { token })
  local = await node.connect()
})
afterEach(async () => {
  await Promise.all([remote.close(), local.close()])
  await node.close()
})

describe('the calls of a client, at a node', () => {
  test('take names of any bytes, which are the same as their text', async () => {
    await using lock = await remote.lockspace('größe').acquire(new Uint8Array([0xc3, 0xbc]))
    expect(lock).toMatchObject({ name: 'ü', held: true })
    const byText = local.lockspace('größe').acquire('ü', { noQueue: true })
    await expect(byText).rejects.toThrow(LockDeniedError)
    await expect(byText).rejects.toThrow('EX on größe/ü: busy')
    await using other = await local.lockspace('größe').acquire(new Uint8Array([0, 0xff]))
    expect(other.name).toBe('\\x00\\xff')
  })

  test('let two tasks of one session wait for each other, and one owner for nobody', async () => {
    const space = remote.lockspace('s')
    const first = await space.acquire('a')
    const second = space.acquire('a')
    await first.unlock()
    await using _second = await second
    const mine = await remote.lockspace('s').as('tx').acquire('b')
    await using _also = await local.lockspace('s').as('tx').acquire('b')
    expect(await local.lockspace('s').tryAcquire('b')).toBeUndefined()
    await mine.unlock()
  })

  test('report a session that would wait for itself, as data and with the cycle', async () => {
    const space = remote.lockspace('s')
    const first = space.enqueue({ name: 'a', mode: 'EX' })
    const second = space.enqueue({ name: 'a', mode: 'PR' })
    expect(await first.completion).toMatchObject({ outcome: 'granted', mode: 'EX' })
    expect(await second.completion).toMatchObject({
      outcome: 'deadlock',
      reason: expect.stringContaining('s/a'),
    })
  })

  test('end at their time limit', async () => {
    await using _lock = await remote.lockspace('s').acquire('a')
    const waiting = local.lockspace('s').acquire('a', { timeoutMs: 30 })
    await expect(waiting).rejects.toMatchObject({ code: 'lock-timed-out' })
  })

  test('lock parts of a resource', async () => {
    const lower = { range: { start: 0, end: 9 } }
    const upper = { range: { start: 10n, end: 2n ** 64n - 1n } }
    await using lock = await remote.lockspace('s').acquire('a', lower)
    await using _upper = await local.lockspace('s').acquire('a', upper)
    expect(await local.lockspace('s').tryAcquire('a', lower)).toBeUndefined()
    await lock.convert('EX', { range: { start: 0, end: 4 } })
    expect(lock.range).toEqual({ start: 0n, end: 4n })
    await using rest = await local.lockspace('s').tryAcquire('a', { range: { start: 5, end: 9 } })
    expect(rest?.range).toEqual({ start: 5n, end: 9n })
  })

  test('lock below a lock, and take a subtree away', async () => {
    const space = remote.lockspace('s')
    const parent = await space.acquire('file', { mode: 'CR' })
    const child = await space.acquire('page', { parent })
    // The same name elsewhere.
    await using _other = await space.acquire('page')
    await expect(parent.unlock()).rejects.toMatchObject({ code: 'lock-has-children' })
    expect([parent.held, child.held]).toEqual([true, true])
    expect(await parent.handle.unlock({ subtree: 'below' })).toMatchObject({
      also: [child.handle.number],
    })
    expect([parent.held, child.held]).toEqual([true, false])
    const again = await space.acquire('page', { parent })
    await parent.unlock({ subtree: true })
    expect([parent.held, again.held]).toEqual([false, false])
    expect(again.signal.reason).toMatchObject({ code: 'lock-unlocked' })
    await again.unlock()
  })

  test('take no parent of another connection', async () => {
    await using parent = await remote.lockspace('s').acquire('file', { mode: 'CR' })
    const below = local.lockspace('s').acquire('page', { parent })
    await expect(below).rejects.toThrow('the parent is a lock of another connection')
  })

  test('carry typed values', async () => {
    const options = { mode: 'NL', useValue: true } as const
    await using here = await remote.lockspace('s').acquire('a', options)
    await using there = await local.lockspace('s').acquire('a', options)
    expect(here.read(counter)).toEqual({ state: 'empty' })
    await here.convert('EX')
    await here.convert('NL', { value: counter.of(41n) })
    await there.convert('PR')
    expect(there.read(counter)).toEqual({ state: 'valid', value: 41n })
  })

  test('tell what a conversion came to, and blocking callbacks in between', async () => {
    const heard: string[] = []
    const handle = remote.lockspace('s').enqueue({
      name: 'a',
      mode: 'PR',
      onCompletion: ({ of, outcome, mode }) => heard.push(`${of} ${outcome} ${mode}`),
      onBlocking: (wanted) => {
        heard.push(`blocking ${wanted}`)
        return handle.convert('NL')
      },
    })
    await handle.completion
    await using _other = await local.lockspace('s').acquire('a')
    await expect
      .poll(() => heard)
      .toEqual(['request granted PR', 'blocking EX', 'convert granted NL'])
  })

  test('take over what a session left behind', async () => {
    const range = { start: 3n, end: 4n }
    const dying = await connect(node.address, { token })
    await dying.lockspace('s').acquire('a', { persistent: true, range })
    await dying.close()
    const space = local.lockspace('s')
    await expect
      .poll(() => space.acquireOrphan('a', { mode: 'PR' }).catch(({ code }) => code))
      .toBe('lock-denied')
    expect(await space.tryAcquire('a', { range })).toBeUndefined()
    await using orphan = await space.acquireOrphan('a')
    expect(orphan).toMatchObject({ mode: 'EX', range, held: true })
    await expect(space.acquireOrphan('a')).rejects.toMatchObject({ code: 'orphan-not-found' })
  })

  test('end one of two transactions that wait for each other, with the cycle', async () => {
    const one = remote.lockspace('s').as('one')
    const two = local.lockspace('s').as('two')
    const held = await one.acquire('a')
    await using _b = await two.acquire('b')
    const losing = one.acquire('b', { priority: 1 })
    const winning = two.acquire('a')
    await expect(losing).rejects.toMatchObject({
      code: 'lock-deadlock',
      cycle: expect.stringMatching(/owner one .* owner two .* owner one/),
    })
    await held.unlock()
    await using won = await winning
    expect(won.held).toBe(true)
  })

  test('open a lockspace that all agree on, and leave it', async () => {
    const space = await remote.openLockspace('s', { create: 'new', attributes: { deadlockMs: 0 } })
    expect(space.attributes).toMatchObject({ deadlockMs: 0, mastering: 'directory' })
    const refused = { code: 'call-refused', call: 'open-space' }
    await expect(local.openLockspace('s', { create: 'new' })).rejects.toMatchObject(refused)
    const other = { attributes: { deadlockMs: 5 } }
    await expect(local.openLockspace('s', other)).rejects.toMatchObject(refused)
    await using same = await local.openLockspace('s')
    expect(same.attributes).toEqual(space.attributes)
    const lock = await space.acquire('a')
    await expect(space.leave()).rejects.toMatchObject({ code: 'call-refused' })
    await space.leave({ force: 'discard' })
    expect(lock.signal.reason).toMatchObject({ code: 'lock-lost', reason: 'lockspace-left' })
    await using free = await same.tryAcquire('a')
    expect(free?.held).toBe(true)
  })
})

describe('kept locks', () => {
  const keep = { keep: true } as const

  test('go back and forth between programs that want them, and tokens rise over all', async () => {
    const tokens: bigint[] = []
    const use = async (space: Lockspace, uses: number): Promise<void> => {
      for (let count = 0; count < uses; count += 1) {
        await space.request('a', keep, ({ token }) => void tokens.push(token ?? 0n))
      }
    }
    const spaces = [remote, remote, local, local].map((cluster) => cluster.lockspace('s'))
    // More uses in a row than one grant has tokens for.
    await use(remote.lockspace('s'), 2_500)
    await Promise.all(spaces.map((space) => use(space, 200)))
    expect(tokens).toHaveLength(3_300)
    expect(tokens.every((token, at) => at === 0 || token > (tokens[at - 1] ?? 0n))).toBe(true)
  })

  test('are not held by a stream of uses when somebody else waits', async () => {
    let isOver = false
    const stream = (async () => {
      while (!isOver) await remote.lockspace('s').request('a', keep, () => undefined)
    })()
    await (await local.lockspace('s').acquire('a')).unlock()
    isOver = true
    await stream
  })

  test('are marked in reports, and given back after a tryAcquire', async () => {
    await (await remote.lockspace('s').acquire('a', keep)).unlock()
    expect(await local.locks()).toMatchObject([{ granted: 'EX', kept: true }])
    const other = local.lockspace('s')
    expect(await other.tryAcquire('a')).toBeUndefined()
    await expect.poll(() => other.tryAcquire('a')).toMatchObject({ held: true })
  })

  test('leave a lockspace with the program', async () => {
    const space = await remote.openLockspace('jobs')
    await (await space.acquire('a', keep)).unlock()
    await space.leave()
    expect(await local.locks()).toEqual([])
  })
})

describe('a lock that was granted within the call', () => {
  test('is one like any other: told of others, converted, listed, lost', async () => {
    const space = local.lockspace('s')
    // The first lock may have to wait for a turn of the event loop.
    await (await space.acquire('a')).unlock()
    const lock = await space.acquire('a')
    const heard: string[] = []
    lock.onBlocking((wanted) => heard.push(wanted))
    const waiting = remote.lockspace('s').acquire('a', { mode: 'PR' })
    await expect.poll(() => heard).toEqual(['PR'])
    expect(await lock.handle.completion).toMatchObject({ outcome: 'granted', token: lock.token })
    await lock.convert('PR')
    const other = await waiting
    expect([lock.mode, lock.token, other.held]).toEqual(['PR', undefined, true])
    expect(await remote.locks()).toHaveLength(2)
    const { signal } = lock
    await local.close()
    expect(LockLostError.is(signal.reason)).toBe(true)
    await expect(lock.unlock()).rejects.toThrow(LockLostError)
  })

  test('has a higher token than the grant before, whoever had that', async () => {
    const tokens: bigint[] = []
    for (const cluster of [local, remote, local, local, remote, local]) {
      await cluster.lockspace('s').request('a', ({ token }) => void tokens.push(token ?? 0n))
    }
    expect(tokens).toEqual(tokens.toSorted((a, b) => (a < b ? -1 : 1)))
    expect(new Set(tokens).size).toBe(6)
  })
})

/** The results of one attempt over a connection and in this process. It must cost no other lock. */
async function endings(attempt: (cluster: Cluster) => Promise<unknown>): Promise<unknown[]> {
  const ends: unknown[] = []
  for (const [at, cluster] of [remote, local].entries()) {
    const bystander = await cluster.lockspace('bystander').acquire(`${at}`)
    ends.push(await attempt(cluster).catch((error: unknown) => error))
    // A call that cost the session would be noticed at the latest now.
    await cluster.status()
    expect(bystander.held).toBe(true)
  }
  return ends
}

describe('a wrong call is refused, with the same words over a connection and in this process', () => {
  test.each([
    ['a mode in small letters', { mode: 'ex' }, 'mode: "ex" must be NL or CR'],
    ['a priority that is no number', { priority: Number.NaN }, 'priority: NaN must be'],
    [
      'a time limit without end',
      { timeoutMs: Number.POSITIVE_INFINITY },
      'timeoutMs: Infinity must',
    ],
    ['a misspelt option', { moed: 'PR' }, 'moed: unknown in acquire; did you mean mode?'],
    ['an owner with half a character', { owner: 'a\ud800' }, 'owner: "a?" must be a name'],
    ['an owner with a byte order mark', { owner: '\ufeffx' }, 'owner: "?x" must be a name'],
  ])('of a lock: %s', async (_, options, words) => {
    const ends = await endings((cluster) => cluster.lockspace('s').acquire('x', options as never))
    for (const end of ends) {
      expect(end).toBeInstanceOf(LockRefusedError)
      expect((end as Error).message).toContain(words)
    }
  })

  test('as data, where outcomes are data', async () => {
    const wrong = { name: 'x', mode: 'EX', alternatePr: true } as const
    const ends = await endings((cluster) => cluster.lockspace('s').enqueue(wrong).completion)
    const reason = 'alternatePr: unknown in request; did you mean alternatePR?'
    expect(ends).toMatchObject([
      { outcome: 'refused', reason },
      { outcome: 'refused', reason },
    ])
  })

  test.each<[string, (cluster: Cluster) => Promise<unknown>]>([
    [
      'a query for the lock -1',
      (cluster) => first(cluster, { filter: { session: 'n1/1', lock: -1 } }),
    ],
    ['a page of half a lock', (cluster) => first(cluster, { pageSize: 1.5 })],
    ['a purge of the node -1', (cluster) => cluster.purge({ node: -1 })],
    ['value blocks of -1 bytes', (cluster) => open(cluster, { valueBytes: -1 })],
    ['a mastering that is none', (cluster) => open(cluster, { mastering: 'x' as 'hash' })],
  ])('that names no lock: %s', async (_, attempt) => {
    const [there, here] = await endings(attempt)
    expect(there).toMatchObject({ code: 'call-refused' })
    expect(here).toEqual(there)
  })
})

function first(cluster: Cluster, query: Parameters<Cluster['locks']>[0]): Promise<unknown> {
  return cluster.locks(query)[Symbol.asyncIterator]().next()
}

type Attributes = NonNullable<Parameters<Cluster['openLockspace']>[1]>['attributes']

function open(cluster: Cluster, attributes: Attributes): Promise<unknown> {
  return cluster.openLockspace('s', { ...(attributes && { attributes }) })
}
