// @module-tag slow
/** A program learns from its dials that it cannot fail over. */
import { expect, test, vi } from 'vitest'
import { addNode, connectTo, useNodes } from '../support/busy-programs.ts'
import { patient } from '../support/memory-nodes.ts'

useNodes()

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
