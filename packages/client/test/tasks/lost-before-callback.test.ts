/** A lock can be lost between its grant and the moment at which the caller gets it. */
import { expect, test } from 'vitest'
import { leadOneTerm } from '../../src/internal.ts'
import { semaphore } from '../../src/recipes/index.ts'
import { createEngineNode } from '../support/engine-node.ts'
import { setting, turn } from '../support/setting.ts'

test.each([
  ['acquire', 1],
  ['acquire', 2],
  ['tryAcquire', 2],
])('%s of %i slots hands out no lost one', async (method, weight) => {
  for (let seed = 1; seed <= 100; seed += 1) {
    const node = createEngineNode(seed)
    await using cluster = await node.connect()
    const space = cluster.lockspace('s')
    await space.acquire('x/1')
    const taking = semaphore(space, 'x', { slots: 4 })[method]({ weight })
    const wasHeld = taking.then((slot) => slot.held)
    for (let turns = seed % 20; turns > 0; turns -= 1) await turn()
    node.cut()
    expect(await wasHeld, `seed ${seed}`).toBe(true)
  }
})

test.each([
  ['request', 1, (space, body) => space.request('x', body)],
  ['lead', 4, (space, body) => leadOneTerm(space, 'x', { about: 'me', body, options: {} })],
])('%s starts no callback when the loss follows the grant at once', async (_, grants, call) => {
  const { node, cluster } = await setting()
  let hasRun = false
  const running = call(cluster.lockspace('s'), () => {
    hasRun = true
  })
  for (let at = 0; at < grants; at += 1) {
    const asked = await node.next(at === 0 ? 'request' : 'convert')
    node.complete(asked, { mode: asked.mode, token: 7n })
  }
  node.cut('cable')
  await expect(running).rejects.toMatchObject({ code: 'lock-lost' })
  expect(hasRun).toBe(false)
})
