// @module-tag slow
/** Each lock that the unlock of a subtree frees counts as unlocked before that, and no other lock does. */
import { expect, test } from 'vitest'
import type { Lock } from '../../src/lock/lock.ts'
import { SeveralNodes, until } from '../support/several-nodes.ts'

async function family() {
  const nodes = new SeveralNodes(['n1', 'n2'])
  nodes.outliveMs = 60_000
  const cluster = await nodes.connect({ limits: { pingMsMax: 10_000 } })
  const space = cluster.lockspace('s')
  const parent = await space.acquire('a')
  const child = await space.acquire('b', { parent })
  return { nodes, space, parent, child, [Symbol.asyncDispose]: () => cluster.close() }
}

/** Holds back the answer to the unlock, and returns what the program believes when the node has freed the new lock. */
async function whenFreed(nodes: SeveralNodes, acquiring: Promise<Lock>): Promise<boolean[]> {
  nodes.stalls = (_, event) => event.kind === 'completion' && event.also !== undefined
  const { signal, handle } = await acquiring
  await until(() => nodes.stalled.length > 0)
  expect(nodes.lockCount).toBe(1)
  return [handle.held, signal.aborted]
}

test.each([{ value: Uint8Array.of(1) }, { invalidate: true }, { unknown: true }])(
  'a call that is refused for %o leaves the locks below alone',
  async (flags) => {
    await using play = await family()
    const { signal } = play.child
    await expect(play.parent.unlock({ subtree: true, ...flags })).rejects.toThrow()
    expect([play.child.held, signal.aborted]).toEqual([true, false])
  },
)

test('an abort listener that unlocks the top joins the unlock', async () => {
  await using play = await family()
  const { parent, child } = play
  const inner = new Promise((resolve) => {
    child.signal.addEventListener('abort', () => resolve(parent.unlock()))
  })
  await Promise.all([parent.unlock({ subtree: true }), inner])
})

test('a lock that an abort listener asks for goes with the subtree', async () => {
  await using play = await family()
  const { nodes, space, parent, child } = play
  const acquiring = new Promise<Lock>((resolve) => {
    child.signal.addEventListener('abort', () => resolve(space.acquire('c', { parent })))
  })
  void parent.handle.unlock({ subtree: 'below' })
  expect(await whenFreed(nodes, acquiring)).toEqual([false, true])
})

test('a later lock does not pass an unlock that waits behind conversions', async () => {
  await using play = await family()
  const { nodes, space, parent, child } = play
  void parent.handle.convert('PW')
  void parent.handle.convert('PR')
  void parent.handle.unlock({ subtree: 'below' })
  const later = await space.acquire('c', { parent })
  expect([child.held, later.held, nodes.lockCount]).toEqual([false, true, 2])
})

test('a later lock stays when the next node repeats the unlock', async () => {
  await using play = await family()
  const { nodes, space, parent, child } = play
  nodes.stalls = ({ node }, { kind }) => node === 'n1' && kind === 'completion'
  void parent.handle.unlock({ subtree: 'below' })
  const acquiring = space.acquire('c', { parent })
  await until(() => nodes.stalled.length === 2)
  nodes.breakOff(nodes.line(0))
  const later = await acquiring
  await until(() => nodes.moves === 1)
  expect([child.held, later.held, nodes.lockCount]).toEqual([false, true, 2])
})

test('a lock that the program asks for after the call stays', async () => {
  await using play = await family()
  const { space, parent } = play
  void parent.handle.unlock({ subtree: 'below' })
  const later = space.enqueue({ name: 'c', mode: 'EX', parent })
  const { signal } = later
  await later.completion
  expect([later.held, signal.aborted]).toEqual([true, false])
})
