/** `lock.backUp()`: a young lock gets its backup at once. */
import { expect, test } from 'vitest'
import { LockDeniedError, LockLostError, LockUnlockedError } from '../src/base/errors.ts'
import type { Cluster } from '../src/cluster/cluster.ts'
import type { Lockspace } from '../src/lockspace/lockspace.ts'
import { leaderElection } from '../src/recipes/leader-election.ts'
import type { ClusterOptions } from '../src/session/cluster-options.ts'
import { inTime, SeveralNodes, until } from './several-nodes.ts'

const patient = { timeoutMs: Number.POSITIVE_INFINITY }

/** No lock of this program is ever old enough for a backup. */
function connect(nodes: SeveralNodes, options: Partial<ClusterOptions> = {}): Promise<Cluster> {
  return nodes.connect({ limits: { pingMsMax: 5, backUpAfterMs: 60_000 }, ...options })
}

test('a lock and its parent survive their node, and a lock beside them does not', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  await using cluster = await connect(nodes)
  const space = cluster.lockspace('s')
  const [parent, other] = [await space.acquire('a'), await space.acquire('b')]
  const child = await space.acquire('c', { parent, persistent: true })
  const both = await Promise.all([child.backUp(patient), child.backUp(patient)])
  expect(both).toEqual([true, true])
  nodes.cut(nodes.line(0))
  expect([parent.held, child.held, other.held]).toEqual([true, true, false])
})

test('a conversion ends the backup, and the program can take the next one at once', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  await using cluster = await connect(nodes)
  const lock = await cluster.lockspace('s').acquire('a')
  await lock.backUp(patient)
  const converting = lock.convert('PR')
  expect(await lock.backUp(patient)).toBe(false)
  await converting
  expect(await lock.backUp(patient)).toBe(true)
  nodes.cut(nodes.line(0))
  expect([lock.held, lock.mode]).toEqual([true, 'PR'])
})

test.each([
  ['the program knows one node', { portsMax: 1 }],
  ['the program does not reconnect', { reconnect: false }],
])('the program keeps a lock that gets no backup: %s', async (_, ofCluster) => {
  await using cluster = await connect(new SeveralNodes(['n1', 'n2']), ofCluster)
  const lock = await cluster.lockspace('s').acquire('a')
  expect(await inTime(lock.backUp(patient))).toBe(false)
  await lock.unlock()
  await expect(lock.backUp()).rejects.toThrow(LockUnlockedError)
})

async function waitingForBackup(timeoutMs: number) {
  const nodes = new SeveralNodes(['n1', 'n2'])
  nodes.stalls = (_, { kind }) => kind === 'inherited'
  const cluster = await connect(nodes)
  const lock = await cluster.lockspace('s').acquire('a')
  const answer = lock.backUp({ timeoutMs })
  await until(() => nodes.stalled.length > 0)
  return { nodes, answer, [Symbol.asyncDispose]: () => cluster.close() }
}

test('the wait ends with its time limit', async () => {
  await using play = await waitingForBackup(20)
  expect(await inTime(play.answer)).toBe(false)
})

test('the wait ends when the second node dies', async () => {
  await using play = await waitingForBackup(patient.timeoutMs)
  play.nodes.cut(play.nodes.line(1))
  expect(await inTime(play.answer)).toBe(false)
})

test('the call rejects when the first node dies before the backup is there', async () => {
  await using play = await waitingForBackup(patient.timeoutMs)
  play.nodes.cut(play.nodes.line(0))
  await expect(inTime(play.answer)).rejects.toThrow(LockLostError)
})

test('with backUpFirst an abort ends the wait for the backup, and frees the lock', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  nodes.stalls = (_, { kind }) => kind === 'inherited'
  await using cluster = await connect(nodes, { backUpFirst: true })
  const impatience = new AbortController()
  const acquiring = cluster.lockspace('s').acquire('a', { signal: impatience.signal })
  await until(() => nodes.lockCount > 0)
  impatience.abort(new Error('enough'))
  await expect(acquiring).rejects.toThrow('enough')
  nodes.goOn()
  await until(() => nodes.lockCount === 0)
})

test('with backUpFirst the program gets no lock that was lost during the wait', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  await using cluster = await connect(nodes, { backUpFirst: true })
  nodes.stalls = (_, { kind }) => {
    if (kind === 'inherited') setImmediate(() => nodes.cut(nodes.line(0)))
    return kind === 'inherited'
  }
  await expect(cluster.lockspace('s').acquire('a')).rejects.toThrow(LockLostError)
})

/** The ways in which a program gets a lock. Each calls `work` as soon as the program has it. */
type Way = (space: Lockspace, work: (signal: AbortSignal) => void) => Promise<unknown>

const ways: Readonly<Record<string, Way>> = {
  request: (space, work) => space.request('a', ({ signal }) => work(signal)),
  convert: (space, work) =>
    space.request('a', { mode: 'PR' }, async (lock) => {
      await lock.convert('EX')
      work(lock.signal)
    }),
  'a denied conversion': (space, work) =>
    space.request('read', { mode: 'PR' }, async (lock) => {
      await expect(lock.convert('EX', { noQueue: true })).rejects.toThrow(LockDeniedError)
      work(lock.signal)
    }),
  async acquireOrphan(space, work) {
    await using lock = await space.acquireOrphan('left')
    work(lock.signal)
  },
  'an election with a follower': (space, work) =>
    leaderElection(space, 'followed').lead('me', ({ signal }) => work(signal)),
}

test.each(Object.entries(ways))(
  'with backUpFirst a lock survives its node from the first moment after %s',
  async (_, way) => {
    const nodes = new SeveralNodes(['n0', 'n0', 'n1', 'n2'])
    await using other = await connect(nodes)
    await other.lockspace('s').acquire('read', { mode: 'PR' })
    await other.lockspace('s').acquire('followed', { mode: 'CR' })
    const gone = await connect(nodes)
    await gone.lockspace('s').acquire('left', { persistent: true })
    await gone.close()
    await using cluster = await connect(nodes, { backUpFirst: true })
    expect.hasAssertions()
    await way(cluster.lockspace('s'), (signal) => {
      nodes.cut(nodes.line(2))
      expect(signal.aborted).toBe(false)
    })
  },
)

test('with backUpFirst a conversion that is granted resolves, although its signal ends the wait for the backup', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  await using cluster = await connect(nodes, { backUpFirst: true })
  const lock = await cluster.lockspace('s').acquire('a', { mode: 'PR' })
  nodes.stalls = (_, { kind }) => kind === 'inherited'
  const impatience = new AbortController()
  const converting = lock.convert('EX', { signal: impatience.signal })
  await until(() => nodes.stalled.length > 0)
  impatience.abort(new Error('enough'))
  await converting
  expect([lock.held, lock.mode]).toEqual([true, 'EX'])
})

test('with backUpFirst a conversion rejects when its lock is lost during the wait', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  await using cluster = await connect(nodes, { backUpFirst: true })
  const lock = await cluster.lockspace('s').acquire('a', { mode: 'PR' })
  nodes.stalls = (_, { kind }) => {
    if (kind === 'inherited') setImmediate(() => nodes.cut(nodes.line(0)))
    return kind === 'inherited'
  }
  await expect(lock.convert('EX')).rejects.toThrow(LockLostError)
})

test('with backUpFirst a lock gets its backup while more than a thousand requests wait', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  await using cluster = await connect(nodes, { backUpFirst: true })
  const space = cluster.lockspace('s')
  await space.acquire('wanted')
  for (let count = 0; count < 1_100; count += 1)
    space.enqueue({ name: 'wanted', mode: 'PR', alone: true })
  const locks = await Promise.all(['a', 'b', 'c'].map((name) => space.acquire(name)))
  nodes.cut(nodes.line(0))
  expect(locks.map(({ held }) => held)).toEqual([true, true, true])
})
