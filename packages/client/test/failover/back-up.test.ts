/** `lock.backUp()` and `backUpFirst` wait for a spare connection. The tests of `session` have the single-node cluster. */
import { expect, test } from 'vitest'
import { LockLostError, LockUnlockedError } from '../../src/base/errors.ts'
import { leaderElection } from '../../src/recipes/leader-election.ts'
import { inTime, SeveralNodes, until } from '../support/several-nodes.ts'

const patient = { timeoutMs: Number.POSITIVE_INFINITY }

async function start(options = {}, next = ['n1', 'n2']) {
  const nodes = new SeveralNodes(next)
  nodes.outliveMs = 60_000
  const cluster = await nodes.connect(options)
  return { nodes, space: cluster.lockspace('s'), [Symbol.asyncDispose]: () => cluster.close() }
}

/** Holds the answers of the second node back. */
function stallSpare(nodes: SeveralNodes): Promise<void> {
  nodes.stalls = ({ node }) => node === 'n2'
  return until(() => nodes.stalled.length > 0)
}

test('one spare serves all locks, whatever `backupsMax` says, and the session moves there without a dial', async () => {
  await using play = await start({ limits: { backupsMax: 1 } })
  const { nodes, space } = play
  const locks = await Promise.all(['a', 'b', 'c'].map((name) => space.acquire(name)))
  expect(await Promise.all(locks.map((lock) => lock.backUp(patient)))).toEqual([true, true, true])
  expect(nodes.line(1).calls.map(({ kind }) => kind)).toEqual(['spare'])
  nodes.breakOff(nodes.line(0))
  await until(() => nodes.moves === 1)
  expect(locks.map((lock) => [lock.held, lock.handle.session])).toEqual(
    locks.map(() => [true, 'n2/2']),
  )
})

test('one address may lead to the own node first', async () => {
  await using play = await start({ portsMax: 1 }, ['n1', 'n1', 'n1', 'n2'])
  expect(await (await play.space.acquire('a')).backUp(patient)).toBe(true)
  expect(play.nodes.open.map(({ node }) => node)).toEqual(['n1', 'n2'])
})

test.each([
  ['there is one node', {}, ['n1']],
  ['the program does not reconnect', { reconnect: false }, ['n1', 'n2']],
])('the program keeps a lock that gets no spare: %s', async (_, options, next) => {
  await using play = await start(options, next)
  const lock = await play.space.acquire('a')
  expect(await inTime(lock.backUp(patient))).toBe(false)
  await lock.unlock()
  await expect(lock.backUp()).rejects.toThrow(LockUnlockedError)
})

test('the wait ends with its time limit', async () => {
  await using play = await start()
  const lock = await play.space.acquire('a')
  const [answer] = await Promise.all([lock.backUp({ timeoutMs: 20 }), stallSpare(play.nodes)])
  expect(answer).toBe(false)
})

test.each(['backUp', 'acquire', 'convert'] as const)(
  '%s rejects when the lock is lost during the wait',
  async (call) => {
    await using play = await start({ backUpFirst: true })
    const { nodes, space } = play
    const stalled = stallSpare(nodes)
    const lock = await space.acquire('a', { mode: 'PR', timeoutMs: 50 })
    const calls = {
      backUp: () => lock.backUp(patient),
      acquire: () => space.acquire('b'),
      convert: () => lock.convert('EX'),
    }
    const waiting = calls[call]()
    await stalled
    await space.whoHas('a')
    nodes.line(0).client.onEvents([{ kind: 'closed', reason: 'revoked' }])
    await expect(waiting).rejects.toThrow(LockLostError)
  },
)

test('with backUpFirst an abort ends the wait, and frees the new lock', async () => {
  await using play = await start({ backUpFirst: true })
  const impatience = new AbortController()
  const acquiring = play.space.acquire('a', { signal: impatience.signal })
  await stallSpare(play.nodes)
  impatience.abort(new Error('enough'))
  await expect(acquiring).rejects.toThrow('enough')
  await until(() => play.nodes.lockCount === 0)
})

test.each([
  ['request', (space, work) => space.request('a', work)],
  ['an election', (space, work) => leaderElection(space, 'a').lead('me', work)],
])('with backUpFirst the spare is open from the first moment of %s', async (_, way) => {
  await using play = await start({ backUpFirst: true })
  expect(await way(play.space, () => play.nodes.line(1).calls)).toMatchObject([{ kind: 'spare' }])
})
