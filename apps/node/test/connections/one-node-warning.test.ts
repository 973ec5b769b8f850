// @module-tag slow
/** A program learns from its dials that it cannot fail over. */
import { expect, test, vi } from 'vitest'
import { addNode, connectTo, useNodes, watchSockets } from '../support/busy-programs.ts'
import { patient } from '../support/memory-nodes.ts'

useNodes()

test.for([0, 60_000])(
  'with mayBlockMs %i, the dials after broken connections show that no other node answers',
  async (mayBlockMs) => {
    using warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
    const token = 'the-token-of-one-node'
    await addNode('n4', patient, token)
    const socketsTo = watchSockets()
    const cluster = await connectTo(3, { token, mayBlockMs })
    const lock = await cluster.lockspace('s').acquire('a')
    await cluster.status()
    // Each failover tries one of the three other nodes, and then returns to this one.
    for (let cuts = 0; cuts < 3; cuts += 1) {
      const { session } = lock.handle
      for (const socket of socketsTo(3)) socket.destroy()
      await expect.poll(() => lock.handle.session).not.toBe(session)
    }
    await expect
      .poll(() => warn.mock.calls)
      .toContainEqual([expect.any(String), 'HoldfastOneNodeWarning'])
    await lock.unlock()
    await cluster.close()
  },
)
