/** Locks below others have backups, too. The calls on their tree keep their order meanwhile. */
import { expect, test } from 'vitest'
import { webLocks } from '../src/web-locks/index.ts'
import { inTime, SeveralNodes, until } from './several-nodes.ts'

/** A tree of three levels on `n1`, with its backups on `n2`. */
async function backedUp(outliveMs = 0) {
  const nodes = new SeveralNodes(['n1', 'n2'])
  nodes.outliveMs = outliveMs
  const cluster = await nodes.connect()
  const space = cluster.lockspace('s')
  const top = await space.acquire('a')
  const middle = await space.acquire('b', { parent: top })
  const low = await space.acquire('c', { parent: middle })
  await until(() => nodes.inherited === 3, 'the backups')
  return { nodes, space, top, middle, low, [Symbol.asyncDispose]: () => cluster.close() }
}

test('a web lock goes on when its node dies', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  await using cluster = await nodes.connect()
  const locks = webLocks(cluster)
  const inside = await locks.request('jobs', async ({ signal }) => {
    await until(() => nodes.inherited === 2, 'the backups')
    nodes.cut(nodes.line(0))
    return [await locks.request('jobs', { ifAvailable: true }, (lock) => lock), signal.aborted]
  })
  expect(inside).toEqual([null, false])
  expect(await inTime(locks.request('jobs', () => 'free'))).toBe('free')
})

test('the unlock of a subtree leaves no backup', async () => {
  await using play = await backedUp()
  await play.top.unlock({ subtree: true })
  expect(play.nodes.lockCount).toBe(0)
})

test('a conversion of the top does not meet its own backup', async () => {
  await using play = await backedUp()
  await play.top.convert('PR')
  await play.top.convert('EX', { noQueue: true })
  expect(play.low.held).toBe(true)
})

test('a request does not pass an unlock in its tree, which waits for the end of a backup', async () => {
  await using play = await backedUp()
  const { nodes, space, top, middle, low } = play
  low.release()
  const again = await space.acquire('c', { parent: middle, noQueue: true })
  for (const lock of [again, middle]) lock.release()
  await top.unlock()
  expect(nodes.lockCount).toBe(0)
})

test.each([0, 60_000])(
  'a callback unlocks a tree in the frame that ends its session (outliveMs: %i)',
  async (outliveMs) => {
    await using play = await backedUp(outliveMs)
    const { nodes, top, middle, low } = play
    const unlocked = new Promise((resolve) =>
      top.onBlocking(() => resolve(Promise.all([low, middle, top].map((lock) => lock.unlock())))),
    )
    const notice = { kind: 'blocking', lock: top.handle.number, mode: 'EX' } as const
    nodes.line(0).client.onEvents([notice, { kind: 'closed', reason: 'node-stopped' }])
    expect(await inTime(unlocked)).toEqual([undefined, undefined, undefined])
  },
)

test('the unlock of a top lock leaves no backup when the lock below was revoked a moment ago', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  await using cluster = await nodes.connect()
  const space = cluster.lockspace('s')
  const top = await space.acquire('a')
  await until(() => nodes.inherited === 1, 'the backup')
  nodes.stalls = (_, { kind }) => kind === 'inherited'
  const low = await space.acquire('b', { parent: top })
  await until(() => nodes.stalled.length > 0, 'the backup below')
  const locks = [low.handle.number]
  nodes.line(0).client.onEvents([{ kind: 'revoking', locks, detail: 'by an operator' }])
  const unlocked = top.unlock()
  nodes.goOn()
  await unlocked
  expect(nodes.lockCount).toBe(0)
})
