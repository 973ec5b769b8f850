// @module-tag slow
/** A program dials only for connections that it keeps. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { expect, onTestFinished, test, vi } from 'vitest'
import { addNode, connectTo, nodes, useNodes, warm } from '../support/busy-programs.ts'
import { patient } from '../support/memory-nodes.ts'

// On a busy machine a slow dial would be hedged by a second one.
vi.mock('../../../../packages/client/src/connection/first-to-answer.ts', async (original) => {
  const { firstToAnswer } = await original()
  return { firstToAnswer: (dials, _, signal) => firstToAnswer(dials, () => 60_000, signal) }
})
// The nodes run in this process, and each would dial its own listener.
vi.mock('../../src/host/self-check.ts', async (original) => ({
  ...(await original()),
  checkSelf: () => () => undefined,
}))

useNodes()

function watchDials(): readonly unknown[] {
  const dials: unknown[] = []
  const onDial = (dial: unknown): void => void dials.push(dial)
  subscribe('net.client.socket', onDial)
  onTestFinished(() => void unsubscribe('net.client.socket', onDial))
  return dials
}

test('a holder dials for its session and its standby connection', async () => {
  const dials = watchDials()
  const lock = await (await connectTo(0)).lockspace('s').acquire('a')
  await lock.backUp({ timeoutMs: 60_000 })
  expect(dials.length).toBe(2)
})

test('a busy program dials at most twice for each of its sessions', async () => {
  const dials = watchDials()
  for (const at of nodes.keys()) {
    const before = dials.length
    await using _ = await warm(at)
    expect(dials.length - before).toBeLessThanOrEqual(6)
  }
})

test.for([0, 60_000])(
  'with mayBlockMs %i, the dials for a standby connection show that no other node answers',
  async (mayBlockMs) => {
    using warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
    const token = 'the-token-of-one-node'
    await addNode('n4', patient, token)
    const cluster = await connectTo(3, { token, mayBlockMs })
    await cluster.lockspace('s').acquire('a')
    await expect
      .poll(() => warn.mock.calls, { timeout: 30_000 })
      .toContainEqual([expect.any(String), 'HoldfastOneNodeWarning'])
    await cluster.close()
  },
)
