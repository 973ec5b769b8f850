/** The second session of a program: when it opens, ends and takes over. */
import { describe, expect, test } from 'vitest'
import type { Cluster } from '../src/cluster/cluster.ts'
import type { Lock } from '../src/lock/lock.ts'
import type { ClusterOptions } from '../src/session/cluster-options.ts'
import { inTime, pause, SeveralNodes, until } from './several-nodes.ts'

interface Play {
  readonly cluster: Cluster
  readonly lock: Lock
}

/** A program with a lock on `n1` that has its backup on `n2`. */
async function backedUp(nodes: SeveralNodes, options: Partial<ClusterOptions> = {}): Promise<Play> {
  const cluster = await nodes.connect(options)
  const lock = await cluster.lockspace('s').acquire('a')
  await until(() => nodes.inherited === 1, 'the backup')
  return { cluster, lock }
}

test('a lock goes on in the second session', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  const { cluster, lock } = await backedUp(nodes)
  nodes.cut(nodes.line(0))
  await pause(30)
  expect(lock.held).toBe(true)
  expect(await inTime(lock.unlock())).toBe(undefined)
  await cluster.close()
  expect(nodes.lockCount).toBe(0)
})

test('a lock goes on in a third session when both connections break in one turn', async () => {
  const nodes = new SeveralNodes(['n1', 'n2', 'n3'])
  nodes.outliveMs = 60_000
  const { cluster, lock } = await backedUp(nodes)
  for (const line of nodes.open) nodes.breakOff(line)
  await expect.poll(() => lock.handle.session).toBe('n3/3')
  expect(lock.held).toBe(true)
  await cluster.close()
})

test('a lock and a waiting request go on in a fourth session when the third one breaks during its move', async () => {
  const nodes = new SeveralNodes(['n1', 'n2', 'n3', 'n4'])
  nodes.outliveMs = 60_000
  const { cluster, lock } = await backedUp(nodes)
  const next = cluster.lockspace('s').acquire('a')
  await until(() => nodes.line(0).calls.filter(({ kind }) => kind === 'request').length === 2)
  nodes.stalls = ({ node }, { kind }) => node === 'n3' && kind === 'inherited'
  for (const line of nodes.open) nodes.breakOff(line)
  await until(() => nodes.stalled.length > 0)
  nodes.breakOff(nodes.line(2))
  await expect.poll(() => lock.handle.session).toBe('n4/4')
  await lock.unlock()
  expect(await inTime(next)).toMatchObject({ held: true })
  await cluster.close()
})

test.each(['holds', 'unlocks'])(
  'a lock goes on in a fourth session when the program %s a lock that the third one has granted',
  async (deed) => {
    const nodes = new SeveralNodes(['n1', 'n2', 'n3', 'n4'])
    nodes.outliveMs = 60_000
    const cluster = await nodes.connect({ limits: { backUpAfterMs: 60_000 } })
    const lock = await cluster.lockspace('s').acquire('a')
    expect(await lock.backUp()).toBe(true)
    nodes.stalls = ({ node }, { kind }) =>
      (node === 'n1' && kind === 'completion') || (node === 'n3' && kind === 'inherited')
    const asked = cluster.lockspace('s').acquire('b', { mode: 'PR' })
    await until(() => nodes.stalled.length > 0)
    for (const line of nodes.open) nodes.breakOff(line)
    const repeated = await asked
    const unlocked = deed === 'unlocks' ? repeated.unlock() : undefined
    await pause(20)
    nodes.breakOff(nodes.line(2))
    await expect.poll(() => lock.handle.session).toBe('n4/4')
    await Promise.all([lock.unlock(), unlocked ?? repeated.unlock()])
    await cluster.close()
  },
)

test('a request that waits on a leaving node moves to a third session when the second one ends during the move', async () => {
  const nodes = new SeveralNodes(['n0', 'n1', 'n2', 'n3'])
  const other = await nodes.connect({ portsMax: 1 })
  const held = await other.lockspace('s').acquire('a')
  const cluster = await nodes.connect()
  const asked = cluster.lockspace('s').acquire('a')
  await until(() => nodes.line(1).calls.some(({ kind }) => kind === 'request'))
  nodes.refuses = (line, { kind }) => {
    if (line.node === 'n2' && kind === 'continue') nodes.cut(line)
    return !line.isOpen
  }
  nodes.leave('n1')
  await expect.poll(() => nodes.lines.length).toBe(4)
  await held.unlock()
  expect(await inTime(asked)).toMatchObject({ held: true })
  await Promise.all([cluster.close(), other.close()])
})

describe('an unlock does not wait for a second node', () => {
  test('that may not act', async () => {
    const nodes = new SeveralNodes(['n1', 'n2'])
    nodes.withoutAuthority.add('n2')
    const cluster = await nodes.connect()
    const lock = await cluster.lockspace('s').acquire('a')
    await until(() => nodes.lines.length > 1)
    await pause(50)
    const ended = await inTime(lock.unlock())
    await cluster.close()
    expect(ended).toBe(undefined)
  })

  test('whose connection ends just as it has opened the lockspaces', async () => {
    const nodes = new SeveralNodes(['n1', 'n2'])
    const cluster = await nodes.connect()
    const space = await cluster.openLockspace('s')
    nodes.stalls = ({ node }, { kind }) => node === 'n2' && kind === 'space'
    const lock = await space.acquire('a')
    await until(() => nodes.stalled.length > 0)
    nodes.line(1).client.onEvents(nodes.stalled.splice(0).map(([, event]) => event))
    nodes.cut(nodes.line(1))
    await pause(50)
    const ended = await inTime(lock.unlock())
    await cluster.close()
    expect(ended).toBe(undefined)
  })

  test('that stands still before it has given the backup, for longer than locks are trusted', async () => {
    const nodes = new SeveralNodes(['n1', 'n2'])
    nodes.authorityMs = 300
    const cluster = await nodes.connect()
    const lock = await cluster.lockspace('s').acquire('a')
    await until(() => nodes.lines.length === 2 && nodes.line(1).calls.length >= 2)
    nodes.mute.add('n2')
    await pause(30)
    const ended = await inTime(lock.unlock())
    await cluster.close()
    expect(ended).toBe(undefined)
  })
})

describe('when the first and the second session end together', () => {
  test.each([1, 2])(
    'after a pause of the program, it gets a new lock (addresses: %i)',
    async (portsMax) => {
      const nodes = new SeveralNodes(['n1', 'n2'])
      const cluster = await nodes.connect({ portsMax })
      const lock = await cluster.lockspace('s').acquire('a')
      if (portsMax > 1) await until(() => nodes.inherited === 1, 'the backup')
      nodes.skipped += 100_000
      expect(lock.held).toBe(false)
      const next = await inTime(cluster.lockspace('s').acquire('b').catch(String))
      await cluster.close()
      expect(next).toMatchObject({ name: 'b' })
    },
  )

  test.each([true, false])(
    'a young lock moves to a third node (second session: %s)',
    async (hasSecond) => {
      const nodes = new SeveralNodes(hasSecond ? ['n1', 'n2', 'n3'] : ['n1', 'n3'])
      nodes.outliveMs = 10_000
      const cluster = await nodes.connect({ portsMax: 3 })
      const older = await cluster.lockspace('s').acquire('a')
      if (hasSecond) await until(() => nodes.inherited === 1, 'the backup')
      await older.unlock()
      const young = await cluster.lockspace('s').acquire('b')
      nodes.breakOff(nodes.line(0))
      if (hasSecond) nodes.breakOff(nodes.line(1))
      await pause(100)
      const { held } = young
      await cluster.close()
      expect(held).toBe(true)
    },
  )
})

test('a second session that opens too late does not take the locks away', async () => {
  const nodes = new SeveralNodes(['n1', 'n2', 'n3'])
  nodes.outliveMs = 10_000
  const cluster = await nodes.connect({ portsMax: 3 })
  const [toSecond, toThird] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  nodes.gate = toSecond.promise
  const lock = await cluster.lockspace('s').acquire('a')
  await pause(40)
  nodes.gate = toThird.promise
  nodes.leave('n1')
  await pause(20)
  toSecond.resolve()
  await until(() => nodes.lines.length === 2)
  await pause(20)
  nodes.breakOff(nodes.line(0))
  await pause(20)
  toThird.resolve()
  await pause(30)
  nodes.leave('n2')
  await pause(30)
  nodes.breakOff(nodes.line(1))
  await pause(50)
  const ended = await inTime(lock.unlock().catch(String))
  await cluster.close()
  expect(ended).toBe(undefined)
})

test('the second session opens a lockspace before it asks for locks there', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  const cluster = await nodes.connect()
  const space = await cluster.openLockspace('orders', { attributes: { mastering: 'hash' } })
  await space.acquire('a')
  const other = await nodes.connect({ portsMax: 1 })
  await other.lockspace('orders').acquire('b')
  const waiting = space.acquire('b').catch(() => undefined)
  await until(() => nodes.inherited === 1, 'the backup')
  nodes.cut(nodes.line(0))
  await pause(50)
  const second = nodes.lines.find(({ calls }) => calls.some(({ kind }) => kind === 'continue'))
  const kinds = second?.calls.map(({ kind }) => kind) ?? []
  await cluster.close()
  await other.close()
  await waiting
  expect(kinds.indexOf('open-space')).toBeLessThan(kinds.indexOf('request'))
})

test('no connection is left when the program has closed the cluster', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  const cluster = await nodes.connect()
  await cluster.lockspace('s').acquire('a')
  nodes.mute.add('n2')
  await until(() => nodes.lines.length === 2)
  await cluster.close()
  const open = nodes.open.map(({ node }) => node)
  nodes.mute.clear()
  expect(open).toEqual([])
})

test('a move goes on to the next node when one stops before it has answered the first ping', async () => {
  const nodes = new SeveralNodes(['n1', 'n2', 'n3'])
  nodes.outliveMs = 60_000
  const limits = { openMs: 600_000, backUpAfterMs: 600_000 }
  await using cluster = await nodes.connect({ portsMax: 3, limits })
  const lock = await cluster.lockspace('s').acquire('a')
  nodes.stalls = ({ node }, { kind }) => node === 'n2' && kind === 'pong'
  nodes.breakOff(nodes.line(0))
  await until(() => nodes.stalled.length > 0)
  nodes.line(1).client.onEvents([{ kind: 'closed', reason: 'node-stopped' }])
  expect(await inTime(lock.unlock())).toBe(undefined)
})

test('the program hears each step of a recovery once, although both sessions tell it', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  await using cluster = await nodes.connect()
  const phases: string[] = []
  const space = await cluster.openLockspace('s', { onRecovery: ({ phase }) => phases.push(phase) })
  await space.acquire('a')
  await until(() => nodes.inherited === 1, 'the backup')
  const news = { kind: 'recovery', space: 's', epoch: 2, members: [1, 2], lost: [3] } as const
  const steps = (['stopped', 'lost', 'resumed'] as const).map((phase) => ({ ...news, phase }))
  for (const { client } of nodes.open) client.onEvents(steps)
  expect(phases).toEqual(['stopped', 'lost', 'resumed'])
})

test.each(['before', 'after'])(
  'the program keeps a lockspace that the second node refuses, %s the first backup',
  async (when) => {
    const nodes = new SeveralNodes(['n1', 'n2'])
    await using cluster = await nodes.connect()
    nodes.refuses = ({ node }, { kind }) => node === 'n2' && kind === 'open-space'
    if (when === 'after') {
      await cluster.lockspace('early').acquire('a')
      await until(() => nodes.inherited === 1, 'the backup')
    }
    const space = await cluster.openLockspace('s')
    await space.acquire('a')
    await until(() => nodes.lines[1]?.calls.some(({ kind }) => kind === 'open-space') === true)
    const { pongs } = nodes
    await until(() => nodes.pongs > pongs + 2, 'the refusal')
    expect(await space.acquire('b')).toMatchObject({ held: true })
    expect(nodes.line(1).isOpen).toBe(false)
  },
)

test('the second session stays when its node refuses a lockspace that the program has left', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  await using cluster = await nodes.connect()
  await cluster.lockspace('early').acquire('a')
  await until(() => nodes.inherited === 1, 'the backup')
  nodes.refuses = ({ node }, { kind }) => node === 'n2' && kind === 'open-space'
  nodes.stalls = (_, { kind }) => kind === 'refused'
  const space = await cluster.openLockspace('s')
  const leaving = space.leave()
  await until(() => nodes.line(0).calls.some(({ kind }) => kind === 'leave-space'))
  // The first node answers in order, so the program has left the lockspace after this grant.
  await cluster.lockspace('early').acquire('b')
  await pause(0)
  nodes.goOn()
  await leaving
  expect(nodes.line(1).isOpen).toBe(true)
})
