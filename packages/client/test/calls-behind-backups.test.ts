/** A call on a lock waits for the end of its backup. The program's later calls must still find that call done. */
import { describe, expect, test } from 'vitest'
import { webLocks } from '../src/web-locks/index.ts'
import { SeveralNodes, until } from './several-nodes.ts'

async function backedUp(options = {}) {
  const nodes = new SeveralNodes(['n1', 'n2'])
  const cluster = await nodes.connect()
  const space = await cluster.openLockspace('s')
  const lock = await space.acquire('a', options)
  await until(() => nodes.inherited === 1, 'the backup')
  return { nodes, cluster, space, lock, [Symbol.asyncDispose]: () => cluster.close() }
}

describe.each([false, true])('after the release of a lock (keep: %s)', (keep) => {
  test('the program can leave the lockspace', async () => {
    await using play = await backedUp({ keep })
    play.lock.release()
    await play.space.leave()
    expect(play.nodes.lockCount).toBe(0)
  })

  test('the program gets that lock without a wait', async () => {
    await using play = await backedUp({ keep })
    play.lock.release()
    expect(await play.space.tryAcquire('a')).toMatchObject({ held: true })
  })
})

test('a cancel does not pass a request that waits behind a release', async () => {
  await using play = await backedUp()
  play.lock.release()
  const again = play.space.enqueue({ name: 'a', mode: 'EX', noQueue: true })
  await again.cancel()
  const kinds = play.nodes.line(0).calls.map(({ kind }) => kind)
  expect(kinds.slice(-3)).toEqual(['unlock', 'request', 'cancel'])
})

test('a discard does not pass a request that waits behind a release', async () => {
  await using play = await backedUp()
  play.lock.release()
  const again = play.space.enqueue({ name: 'a', mode: 'EX', noQueue: true })
  await Promise.all([play.space.leave({ force: 'discard' }), again.completion])
  expect(play.nodes.lockCount).toBe(0)
})

test('a persistent lock leaves no orphan when the program releases it and closes the cluster', async () => {
  const { nodes, cluster, lock } = await backedUp({ persistent: true })
  // A real connection carries all calls that were made before its end.
  nodes.endsLate = true
  lock.release()
  await cluster.close()
  await until(() => nodes.open.length === 0)
  expect(nodes.lockCount).toBe(0)
})

test('a query of web locks shows an earlier request that waits behind a backup', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  await using cluster = await nodes.connect()
  const locks = webLocks(cluster)
  const first = locks.request('first', async () => {
    await until(() => nodes.inherited === 2, 'the backups')
    nodes.stalls = ({ node }, { kind }) => node === 'n2' && kind === 'completion'
  })
  await until(() => nodes.stalled.length > 0)
  const end = Promise.withResolvers<void>()
  const next = locks.request('next', () => end.promise)
  const query = locks.query()
  setImmediate(() => nodes.goOn())
  const { held } = await query
  end.resolve()
  await Promise.all([first, next])
  expect(held.map(({ name }) => name)).toEqual(['next'])
})

test('a discard goes on in the second session when the first node dies before it', async () => {
  await using play = await backedUp()
  const { nodes, space, lock } = play
  nodes.mute.add('n1')
  const leaving = space.leave({ force: 'discard' })
  await until(() => !lock.held)
  nodes.cut(nodes.line(0))
  await leaving
  expect(nodes.lockCount).toBe(0)
})

test('the second session opens a lockspace that the program opens later', async () => {
  await using play = await backedUp()
  const { nodes, cluster } = play
  await (await cluster.openLockspace('late')).acquire('a')
  await until(() => nodes.inherited === 2, 'the backup')
  expect(nodes.line(1).calls).toContainEqual(expect.objectContaining({ space: 'late' }))
})
