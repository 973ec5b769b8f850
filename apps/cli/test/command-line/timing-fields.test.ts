import { expect, test } from 'vitest'
import { TIMING_FIELDS } from '../../src/io/timing-fields.ts'
import { holdfast } from '../support/in-process.ts'
import { startOneNode } from '../support/one-node.ts'

const connectAs = await startOneNode()
await (await connectAs('first')).close()

test.each([
  ['timing promiseMs=4000 leaseDurationMs=5000', 'are the same field'],
  ['timing leaseDurationMs=50000', 'leaseDurationMs must be at most'],
  ['timing sessionTimeoutMs=20s', 'not 20000'],
  ['timing sessionTimeoutMs=soon', 'no length of time'],
  ['timing maxClockDrift=1%', 'no number'],
  ['run --session-timeout 1m job true', 'above 10s'],
  ['run --session-timeout 1s job true', '--session-timeout 1000ms is below'],
  ['run --grace 1h job true', 'above half of the lease'],
  ['run --grace 2s --session-timeout 0 job true', 'give at most 1500ms'],
  ['agent --session-timeout 60', 'above 10s'],
  ['watch --once --interval 5', 'cannot be used with'],
  ['unlock job', 'Did you mean release?'],
  ['timing graceMs=5000', 'use the session timeout'],
  ['timing fast graceMs=5000', 'use the session timeout'],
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
  const { stdout, stderr } = await holdfast('timing', '--json', ...wordsOf(TIMING_FIELDS.keys()))
  expect(JSON.parse(stdout + stderr).order).toContain(old.join(' '))
  await expect
    .poll(async () => (await holdfast('timing')).stdout.trim().split(' '))
    .toEqual(expect.arrayContaining(old))
})
