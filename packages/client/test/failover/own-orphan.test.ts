/** The answer to a call that may leave an orphan does not reach its program. */
import { expect, test } from 'vitest'
import { SeveralNodes, until } from '../support/several-nodes.ts'

const persistent = { persistent: true, noQueue: true }
const inDoubt = { code: 'session-closed', isInDoubt: true }

async function connect(outliveMs: number) {
  const nodes = new SeveralNodes(['n1', 'n2', 'n3'])
  nodes.outliveMs = outliveMs
  const cluster = await nodes.connect({ limits: { pingMsMax: 10_000 } })
  return { nodes, space: cluster.lockspace('s'), [Symbol.asyncDispose]: () => cluster.close() }
}

function loseGrant(nodes: SeveralNodes): Promise<void> {
  nodes.stalls = ({ node }, { kind }) => node === 'n1' && kind === 'completion'
  return until(() => nodes.stalled.length > 0, 'the grant')
}

test('the call is in doubt when its session ends', async () => {
  await using program = await connect(60_000)
  const { nodes, space } = program
  const [asked, plain] = [space.acquire('a', persistent), space.acquire('b')]
  await loseGrant(nodes)
  nodes.line(0).client.onEvents([{ kind: 'closed', reason: 'session-expired' }])
  await expect(asked).rejects.toMatchObject(inDoubt)
  expect([(await plain).held, (await space.acquireOrphan('a')).held]).toEqual([true, true])
})

test('the call is in doubt when its session ends during a move', async () => {
  await using program = await connect(60_000)
  const { nodes, space } = program
  const asked = space.acquire('a', persistent)
  await loseGrant(nodes)
  nodes.stalls = (_, { kind }) => kind === 'replay'
  nodes.breakOff(nodes.line(0))
  await until(() => nodes.stalled.some(([, { kind }]) => kind === 'replay'))
  nodes.line(1).client.onEvents([{ kind: 'closed', reason: 'refused' }])
  await expect(asked).rejects.toMatchObject(inDoubt)
})

test('a granted and a waiting request get their locks when the session moves', async () => {
  await using program = await connect(60_000)
  const { nodes, space } = program
  const [first, second] = [space.acquire('a', persistent), space.acquire('a', { persistent: true })]
  await loseGrant(nodes)
  nodes.breakOff(nodes.line(0))
  await (await first).unlock()
  expect((await second).held).toBe(true)
})

test('an unlock with `orphan` is in doubt when its session moves, and the lock is gone', async () => {
  await using program = await connect(60_000)
  const { nodes, space } = program
  const [lock, other] = [await space.acquire('a'), await space.acquire('b')]
  const unlocking = lock.unlock({ orphan: true })
  await loseGrant(nodes)
  nodes.breakOff(nodes.line(0))
  const message = expect.stringContaining('may be an orphan or free')
  await expect(unlocking).rejects.toMatchObject({ ...inDoubt, message })
  await lock.unlock()
  expect([lock.held, lock.signal.aborted, other.held]).toEqual([false, true, true])
})
