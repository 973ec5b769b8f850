import getPort from 'get-port'
import { expect, onTestFinished, test } from 'vitest'
import { localNodes, publishLocalNode } from '../../src/host/local-nodes.ts'

test('a node publishes the place of its store once that is known', async () => {
  let place: string | undefined
  const store = { description: 'db', place: () => place }
  const address = `ws://127.0.0.1:${await getPort()}`
  const published = async () => (await localNodes()).find((node) => node.address === address)?.store
  const withdraw = await publishLocalNode({ store, name: 'n1', cluster: 'late' }, address, '1')
  onTestFinished(withdraw)
  expect(await published()).toBe('db (n1)')
  place = 'db?table=public.holdfast'
  await expect.poll(published).toBe(place)
  await Promise.resolve(withdraw())
  expect(await published()).toBeUndefined()
})
