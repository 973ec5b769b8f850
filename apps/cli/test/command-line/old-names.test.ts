import { expect, test } from 'vitest'
import { OLD_TIMING_FIELDS } from '../../src/io/old-names.ts'
import { holdfast } from '../support/in-process.ts'
import { startOneNode } from '../support/one-node.ts'

const connectAs = await startOneNode()
await (await connectAs('first')).close()

test.each([
  ['found-anew', 'force-new-cluster'],
  ['story', 'demo'],
])('%s is %s', async (old, name) => {
  expect((await holdfast(old, '--help')).stdout).toContain(`Usage: holdfast ${name} [`)
})

test.each([
  ['watch --once --every 1ms', '1ms must be at least'],
  ['watch --once --every 1ms --interval 1ms', '1ms must be at least'],
  ['watch --once --every 1s --interval 2s', '--interval and its old name --every differ'],
  ['release x --why a --reason b', '--reason and its old name --why differ'],
  ['end-session x --reason a --why b', '--reason and its old name --why differ'],
  ['node --leave-ms 1 --shutdown-timeout-ms 2', 'its old name leaveMs differ'],
  ['timing promiseMs=4000 leaseDurationMs=5000', 'its old name promiseMs differ'],
  ['timing leaseDurationMs=50000', 'leaseDurationMs must be at most'],
  ['timing promiseMs=50000', 'promiseMs must be at most'],
  ['timing promiseMs=50000 leaseDurationMs=50000', 'must be at most'],
])('%s is refused: %s', async (line, error) => {
  const ended = await holdfast(...line.split(' '))
  expect(ended).toMatchObject({ code: 64, stderr: expect.stringContaining(error) })
})

test('timing takes the standard names, and prints those that all nodes read', async () => {
  const values = [4000, 1600, 0.04, 110, 6000]
  const wordsOf = (names) => [...names].map((name, at) => `${name}=${values[at]}`)
  const old = wordsOf(['promiseMs', 'suspectMs', 'rho', 'guardMs', 'notesMs'])
  const { stdout, stderr } = await holdfast(
    'timing',
    '--json',
    ...wordsOf(OLD_TIMING_FIELDS.keys()),
  )
  expect(JSON.parse(stdout + stderr).order).toContain(old.join(' '))
  await expect
    .poll(async () => (await holdfast('timing')).stdout.trim().split(' '))
    .toEqual(expect.arrayContaining(old))
})
