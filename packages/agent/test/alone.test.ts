// @module-tag slow
import { createNode } from '@holdfast/node'
import { expect, test } from 'vitest'
import { runServed } from '../examples/alone.ts'

const CHILD = `
const say = (line) => console.log(JSON.stringify(line))
say({ kind: 'hello', version: 1 })
require('node:readline').createInterface({ input: process.stdin }).on('line', (text) => {
  const { kind, outcome } = JSON.parse(text)
  if (kind === 'hello') say({ kind: 'request', call: 1, lock: 1, name: 'a' })
  else if (kind !== 'pong') process.exit(outcome === 'granted' ? 42 : 1)
})`

test('the example of the README gets its child a lock', async () => {
  const token = 'a-token-for-this-test-only'
  await using node = await createNode({
    name: 'n1',
    listen: { port: 0 },
    clientToken: token,
    quickStart: true,
  })
  const options = { addresses: [node.address], token }
  expect(await runServed(options, process.execPath, ['-e', CHILD])).toBe(42)
})
