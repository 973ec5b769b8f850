/** The grant of a persistent request does not reach its program. */
import { expect, test } from 'vitest'
import { SeveralNodes, until } from './several-nodes.ts'

const persistent = { persistent: true, noQueue: true }
const inDoubt = { code: 'session-closed', isInDoubt: true }

async function connect(outliveMs: number) {
  const nodes = new SeveralNodes(['n1', 'n2', 'n3'])
  nodes.outliveMs = outliveMs
  const cluster = await nodes.connect({ limits: { pingMsMax: 10_000, backUpAfterMs: 600_000 } })
  return { nodes, space: cluster.lockspace('s'), [Symbol.asyncDispose]: () => cluster.close() }
}

function loseGrant(nodes: SeveralNodes): Promise<void> {
  nodes.stalls = ({ node }, { kind }) => node === 'n1' && kind === 'completion'
  return until(() => nodes.stalled.length > 0, 'the grant')
}

test.each([0, 60_000])('the call is in doubt when its session ends (outliveMs %i)', async (ms) => {
  await using program = await connect(ms)
  const { nodes, space } = program
  const [asked, plain] = [space.acquire('a', persistent), space.acquire('b')]
  await loseGrant(nodes)
  nodes.cut(nodes.line(0))
  await expect(asked).rejects.toMatchObject(inDoubt)
  expect([(await plain).held, (await space.acquireOrphan('a')).held]).toEqual([true, true])
})

test('the call is in doubt below a lock that goes on with its backup', async () => {
  await using program = await connect(60_000)
  const { nodes, space } = program
  const parent = await space.acquire('top')
  await parent.backUp()
  const asked = space.acquire('a', { ...persistent, parent })
  await loseGrant(nodes)
  nodes.cut(nodes.line(0))
  await expect(asked).rejects.toMatchObject(inDoubt)
})

test('the call is in doubt when the lock has moved unheard to a session that ends', async () => {
  await using program = await connect(60_000)
  const { nodes, space } = program
  const asked = space.acquire('a', persistent)
  await loseGrant(nodes)
  nodes.stalls = (_, { kind }) => kind === 'inherited'
  nodes.breakOff(nodes.line(0))
  await until(() => nodes.stalled.some(([, { kind }]) => kind === 'continued'))
  nodes.line(1).client.onEvents([{ kind: 'closed', reason: 'session-expired' }])
  await expect(asked).rejects.toMatchObject(inDoubt)
})

test('a granted and a waiting request get their locks when the node still has the session', async () => {
  await using program = await connect(60_000)
  const { nodes, space } = program
  const [first, second] = [space.acquire('a', persistent), space.acquire('a', { persistent: true })]
  await loseGrant(nodes)
  nodes.breakOff(nodes.line(0))
  await (await first).unlock()
  expect((await second).held).toBe(true)
})

test('a request that a leaving node has withdrawn is not in doubt', async () => {
  await using program = await connect(0)
  const { nodes, space } = program
  const asked = space.acquire('a', persistent)
  const line = nodes.line(0)
  nodes.withoutAuthority.add('n1')
  await until(() => line.calls.at(-1)?.kind === 'request')
  const { call, lock } = line.calls.at(-1) as { call: number; lock: number }
  line.client.onEvents([
    { kind: 'leaving', forMs: 5_000 },
    { kind: 'completion', call, lock, outcome: 'cancelled' },
    { kind: 'closed', reason: 'node-stopped' },
  ])
  expect((await asked).held).toBe(true)
})
