/** A program gives up a lock below another one without waiting, and unlocks the parent next. */
import { expect, test } from 'vitest'
import { inTime, SeveralNodes, until } from './several-nodes.ts'

async function withParent() {
  const nodes = new SeveralNodes(['n1', 'n2'])
  nodes.outliveMs = 60_000
  // A test holds pongs back with the other events. That must not look like a node that is cut off.
  const cluster = await nodes.connect({ limits: { pingMsMax: 10_000, backUpAfterMs: 600_000 } })
  const space = cluster.lockspace('s')
  const parent = await space.acquire('a')
  return { nodes, space, parent, [Symbol.asyncDispose]: () => cluster.close() }
}

async function abortChild({ space, parent }: Awaited<ReturnType<typeof withParent>>) {
  const impatience = new AbortController()
  const child = space.acquire('b', { parent, signal: impatience.signal })
  impatience.abort('enough')
  await expect(child).rejects.toBe('enough')
}

test('the program has aborted the request, and the node grants it all the same', async () => {
  await using play = await withParent()
  await abortChild(play)
  await play.parent.unlock()
  expect(play.nodes.lockCount).toBe(0)
})

test('the program has aborted the request while the parent moved', async () => {
  await using play = await withParent()
  const { nodes, parent } = play
  nodes.stalls = (_, { kind }) => kind === 'continued'
  nodes.breakOff(nodes.line(0))
  await until(() => nodes.inherited === 1)
  await abortChild(play)
  const unlocking = parent.unlock()
  nodes.goOn()
  expect(await inTime(unlocking)).toBe(undefined)
})

test('a callback has aborted the request, in the moment in which the granted lock moved', async () => {
  await using play = await withParent()
  const { nodes, space, parent } = play
  const impatience = new AbortController()
  parent.onBlocking(() => impatience.abort('enough'))
  nodes.stalls = (_, { kind }) => kind === 'completion' || kind === 'inherited'
  const child = space.acquire('b', { parent, signal: impatience.signal })
  await until(() => nodes.stalled.length > 0)
  nodes.breakOff(nodes.line(0))
  await until(() => nodes.stalled.some(([, { kind }]) => kind === 'continued'))
  const next = nodes.line(1)
  const events = nodes.stalled.splice(0).flatMap(([line, event]) => (line === next ? [event] : []))
  nodes.goOn()
  // One frame has the parent, the notice and the lock below.
  const notice = { kind: 'blocking', lock: parent.handle.number, mode: 'EX' } as const
  next.client.onEvents(events.toSpliced(1, 0, notice))
  await expect(child).rejects.toBe('enough')
  await parent.unlock()
  expect(nodes.lockCount).toBe(0)
})
