/** A program gives up a lock below another one without waiting, and unlocks the parent next. */
import { expect, test } from 'vitest'
import { inTime, SeveralNodes, until } from '../support/several-nodes.ts'

async function withParent() {
  const nodes = new SeveralNodes(['n1', 'n2'])
  nodes.outliveMs = 60_000
  // A test holds pongs back with the other events. That must not look like a node that is cut off.
  const cluster = await nodes.connect({ limits: { pingMsMax: 10_000 } })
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
  nodes.stalls = (_, { kind }) => kind === 'resumed'
  nodes.breakOff(nodes.line(0))
  await until(() => nodes.stalled.length > 0)
  await abortChild(play)
  const unlocking = parent.unlock()
  nodes.goOn()
  expect(await inTime(unlocking)).toBe(undefined)
})

test('the program has aborted the request, whose grant was lost with the connection', async () => {
  await using play = await withParent()
  const { nodes, space, parent } = play
  const impatience = new AbortController()
  nodes.stalls = ({ node }, { kind }) => node === 'n1' && kind === 'completion'
  const child = space.acquire('b', { parent, signal: impatience.signal })
  await until(() => nodes.stalled.length > 0)
  nodes.breakOff(nodes.line(0))
  impatience.abort('enough')
  await expect(child).rejects.toBe('enough')
  await parent.unlock()
  expect([nodes.moves, nodes.lockCount]).toEqual([1, 0])
})
