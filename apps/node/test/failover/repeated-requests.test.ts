/** A request of a lost session stays queued until the node notices the loss, and the client repeats it meanwhile. */
import { createCluster, createPortOpener } from '@holdfast/client'
import { expect, test } from 'vitest'
import { createNode } from '../../src/index.ts'
import { patient } from '../support/memory-nodes.ts'

test('an owner does not deadlock with its request from a lost session', async () => {
  const token = 'a-token-of-sixteen-characters'
  const options = { name: 'n1', quickStart: true, listen: { port: 0 }, clientToken: token }
  await using node = await createNode({ ...options, ...patient })
  const open = createPortOpener([node.address], { token })
  const [links, cycle] = [[], Promise.withResolvers()]
  const openPort = async () => {
    const link = { port: await open(undefined), isCut: false }
    links.push(link)
    return {
      send: (call) => link.isCut || link.port.send(call),
      close: (reason) => link.isCut || link.port.close(reason),
      receive({ onEvents, onClose }) {
        link.onEvents = onEvents
        const watch = (events) => {
          for (const { outcome, reason } of events)
            if (outcome === 'deadlock') cycle.resolve(reason)
          onEvents(events)
        }
        link.port.receive({ onEvents: watch, onClose })
      },
    }
  }
  await using near = await node.connect()
  await using far = await createCluster({ openPort })
  const held = await near.lockspace('s').acquire('a')
  const first = far.lockspace('s').as('x').acquire('a').catch(String)
  await expect.poll(() => near.locks()).toHaveLength(2)
  const second = near.lockspace('s').as('y').acquire('a')
  await expect.poll(() => near.locks()).toHaveLength(3)

  links[0].isCut = true
  links[0].onEvents([{ kind: 'closed', reason: 'session-expired' }])
  expect(await cycle.promise).toMatch(/y wants in EX before it.*x wants in EX before it/)
  links[0].port.send({ kind: 'close', call: 0 })
  links[0].port.close('the node notices')
  await held.unlock()
  await (await second).unlock()
  expect(await first).toMatchObject({ held: true })
})
