/** A callback of a program runs while the locks of that program move. */
import { expect, test } from 'vitest'
import { SeveralNodes, until } from './several-nodes.ts'

test('a callback finds each lock of its frame in the next session', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  nodes.outliveMs = 60_000
  await using cluster = await nodes.connect({
    limits: { pingMsMax: 10_000, backUpAfterMs: 600_000 },
  })
  const space = cluster.lockspace('s')
  const [first, second] = [await space.acquire('a'), await space.acquire('b')]
  const told = new Promise((resolve) =>
    first.onBlocking(() => {
      const { held } = second
      resolve(Promise.all([held, second.unlock().catch(String)]))
    }),
  )
  nodes.stalls = (_, { kind }) => kind === 'inherited'
  nodes.breakOff(nodes.line(0))
  await until(() => nodes.stalled.some(([, { kind }]) => kind === 'continued'))
  const next = nodes.line(1)
  const events = nodes.stalled.splice(0).flatMap(([line, event]) => (line === next ? [event] : []))
  nodes.goOn()
  // One frame has the first lock, the notice and the second lock.
  const notice = { kind: 'blocking', lock: first.handle.number, mode: 'EX' } as const
  next.client.onEvents(events.toSpliced(1, 0, notice))
  expect([await told, nodes.lockCount]).toEqual([[true, undefined], 1])
})

test('a program with one address keeps its lock when one frame has the leave and the stop of its node', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  nodes.outliveMs = 60_000
  await using cluster = await nodes.connect({ portsMax: 1 })
  const lock = await cluster.lockspace('s').acquire('a')
  const line = nodes.line(0)
  line.isOpen = false
  line.client.onEvents([
    { kind: 'leaving', forMs: 5_000 },
    { kind: 'closed', reason: 'node-stopped' },
  ])
  expect(lock.held).toBe(true)
  await until(() => nodes.inherited === 1, 'the move')
  expect(lock.held).toBe(true)
})

test('a program that stood still finds a backup in its socket, and a callback can use that lock', async () => {
  const nodes = new SeveralNodes(['n1', 'n2'])
  nodes.leaseMs = 600_000
  await using cluster = await nodes.connect({
    limits: { pingMsMax: 60_000, backUpAfterMs: 600_000 },
  })
  const space = cluster.lockspace('s')
  const [backed, plain] = [await space.acquire('a'), await space.acquire('b')]
  const told = new Promise((resolve) =>
    plain.signal.addEventListener('abort', () => resolve(backed.held)),
  )
  // Only the trust in the second node outlasts the standstill.
  nodes.authorityMs = 600_000
  nodes.stalls = ({ node }, { kind }) => node === 'n1' || kind === 'inherited'
  backed.backUp().catch(() => undefined)
  await until(() => nodes.stalled.some(([, { kind }]) => kind === 'continued'))
  nodes.skipped += 61_000
  nodes.goOn()
  expect(await told).toBe(true)
  await backed.convert('PR')
})
