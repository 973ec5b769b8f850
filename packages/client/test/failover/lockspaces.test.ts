/** A lockspace is opened or left while the session moves. */
import { describe, expect, test } from 'vitest'
import { CallRefusedError } from '../../src/base/errors.ts'
import { inTime, SeveralNodes, until } from '../support/several-nodes.ts'

async function start() {
  const nodes = new SeveralNodes(['n1', 'n2', 'n3'])
  nodes.outliveMs = 60_000
  const limits = { pingMsMax: 20 }
  const cluster = await nodes.connect({ portsMax: 3, limits })
  return { nodes, cluster, [Symbol.asyncDispose]: () => cluster.close() }
}

/** The connection to `n2` breaks while a lockspace opens there. */
async function breakOpening(nodes: SeveralNodes, meanwhile: () => unknown): Promise<void> {
  nodes.stalls = ({ node }, { kind }) => node === 'n2' && kind === 'space'
  await meanwhile()
  await until(() => nodes.stalled.length > 0)
  nodes.breakOff(nodes.line(1))
}

describe('when a connection breaks while a lockspace opens in it', () => {
  test('a third node gets the locks and the calls, and no session is reported as closed', async () => {
    await using play = await start()
    const { nodes, cluster } = play
    const lock = await (await cluster.openLockspace('s', {})).acquire('a')
    const ends: unknown[] = []
    cluster.onClosed((end) => ends.push(end))
    const calls: Promise<unknown>[] = []
    await breakOpening(nodes, async () => {
      nodes.breakOff(nodes.line(0))
      await until(() => nodes.stalled.length > 0)
      const space = cluster.lockspace('t')
      calls.push(space.acquire('b'), space.enqueue({ name: 'c', mode: 'EX' }).completion)
    })
    expect(await inTime(Promise.all(calls))).toMatchObject([{ held: true }, { outcome: 'granted' }])
    expect([lock.held, ends]).toEqual([true, []])
  })
})

test('a lockspace that opens while its node leaves is open afterwards', async () => {
  await using play = await start()
  const { nodes, cluster } = play
  await cluster.lockspace('t').acquire('a')
  nodes.stalls = ({ node }, { kind }) => (node === 'n1' && kind === 'space') || kind === 'replay'
  const opening = cluster.openLockspace('s', {})
  nodes.leave('n1')
  await until(() => nodes.stalled.some(([, { kind }]) => kind === 'replay'))
  nodes.goOn()
  await opening
  expect(nodes.line(1).calls).toContainEqual(expect.objectContaining({ kind: 'open-space' }))
})

describe('leave', () => {
  test('waits for locks that are moving', async () => {
    await using play = await start()
    const { nodes, cluster } = play
    const space = await cluster.openLockspace('s', {})
    const lock = await space.acquire('a')
    nodes.breakOff(nodes.line(0))
    await expect(space.leave()).rejects.toThrow(CallRefusedError)
    await space.leave({ force: 'discard' })
    expect(lock.held).toBe(false)
  })
})

test('a lockspace opens although the connection breaks before the answer', async () => {
  await using play = await start()
  const { nodes, cluster } = play
  nodes.stalls = ({ node }, { kind }) => node === 'n1' && kind === 'space'
  const opening = cluster.openLockspace('s', {})
  await until(() => nodes.stalled.length > 0)
  nodes.breakOff(nodes.line(0))
  expect(await inTime(opening)).toMatchObject({ name: 's' })
})

test('without `reconnect`, calls that could be repeated still tell why the session has ended', async () => {
  const nodes = new SeveralNodes(['n1'])
  const cluster = await nodes.connect({ reconnect: false })
  nodes.stalls = (_, { kind }) => kind === 'report' || kind === 'space'
  const calls = Promise.allSettled([cluster.lockspace('s').whoHas('a'), cluster.openLockspace('t')])
  await until(() => nodes.stalled.length > 1)
  await cluster.close()
  const closed = { reason: { reason: 'asked' } }
  expect(await calls).toMatchObject([closed, closed])
})
