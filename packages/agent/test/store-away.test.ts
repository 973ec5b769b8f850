// @module-tag extended
import { randomUUID } from 'node:crypto'
import { createNode } from '@holdfast/node'
import { expect, test } from 'vitest'
import { createAgent } from '../src/index.ts'
import { programOf } from './program.ts'

test('a job outlasts an outage that ends its session', { timeout: 120_000 }, async () => {
  let [record, answers] = [undefined, Promise.resolve()]
  const back = Promise.withResolvers()
  // The store takes the write of the marker, and then answers no more.
  const store = {
    description: randomUUID(),
    check: async () => undefined,
    close: async () => undefined,
    read: () => answers.then(() => record),
    async swap(_, expected, next) {
      await answers
      if (record?.stamp !== expected) return false
      record = next
      if (next.text.includes('job/ran')) answers = back.promise
      return await answers.then(() => true)
    },
  }
  const [token, times] = ['a-token-for-this-test-only', { outageMs: 5_000, aloneMs: 5_000 }]
  const options = { store, listen: { port: 0 }, clientToken: token, quickStart: true, ...times }
  await using node = await createNode(options)
  await using cluster = await node.connect()
  const witness = await cluster.lockspace('default').acquire('witness')
  const agent = createAgent({ addresses: [node.address], token })
  const { call } = await programOf(agent)
  const job = { lock: 1, name: 'job', atLeastMs: 600_000, dueAt: Date.now() }
  const running = call('run-once', job)
  await expect.poll(() => witness.held, { timeout: 30_000 }).toBe(false)
  await new Promise((end) => setTimeout(end, 3_000))
  back.resolve()
  const { outcome } = await running.finally(() => agent.close({ drainMs: 0 }))
  expect(outcome).toBe('granted')
})
