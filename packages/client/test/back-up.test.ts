/** `lock.backUp()`: a young lock gets its backup at once. */
import { expect, test } from 'vitest'
import type { Cluster } from '../src/cluster.ts'
import type { ClusterOptions } from '../src/cluster-options.ts'
import { LockLostError, LockUnlockedError } from '../src/errors.ts'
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
