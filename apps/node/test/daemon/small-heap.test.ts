// @module-tag extended
/** The daemon steers V8 by flags, so a release of Node.js could end that without a word. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

/** Fills the heap, drops all, and tells the sizes in MiB. */
const PROGRAM = `
import { setImmediate, setTimeout } from 'node:timers/promises'
import v8 from 'node:v8'
import { keepHeapSmall } from '${new URL('../../src/daemon/small-heap.ts', import.meta.url)}'
const heap = () => v8.getHeapStatistics().total_physical_size / 2 ** 20
const rows = []
let seen = 0
keepHeapSmall(() => (seen = rows.length))
while (rows.length < 1_500_000) {
  for (let left = 5_000; left > 0; left -= 1) rows.push({ left, name: 'n' + rows.length })
  await setImmediate()
}
const young = v8.getHeapSpaceStatistics().find((one) => one.space_name === 'new_space')
const full = heap()
while (seen < 100_000) await setTimeout(100)
rows.length = 0
for (let left = 600; left > 0 && heap() > full / 2; left -= 1) await setTimeout(100)
console.log(JSON.stringify({ young: young.space_size / 2 ** 20, share: heap() / full }))
`

test('the young generation stays small, and the heap of a quiet process shrinks', async () => {
  const words = [
    '--conditions=@holdfast/source',
    '--no-memory-reducer',
    '--input-type=module',
    '-e',
    PROGRAM,
  ]
  const { young, share } = JSON.parse((await promisify(execFile)(process.execPath, words)).stdout)
  // The event of a collection may come after the next one, so the space can double once more.
  expect(young).toBeLessThanOrEqual(32)
  expect(share).toBeLessThan(0.5)
})
