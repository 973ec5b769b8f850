import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { fileWriter } from '../../examples/two-writers.ts'
import type { Lockspace } from '../../src/index.ts'
import { createEngineNode, type EngineNode } from '../support/engine-node.ts'
import { turn } from '../support/setting.ts'

async function program(node: EngineNode): Promise<Lockspace> {
  const cluster = await node.connect()
  onTestFinished(() => cluster.close())
  return cluster.lockspace('files')
}

test('each kind of callback gets the range, and none for the whole resource', async () => {
  const node = createEngineNode()
  const [here, there] = [await program(node), await program(node)]
  const [early, late] = [vi.fn(), vi.fn()]
  const handle = here.enqueue({ name: 'a', mode: 'EX', onBlocking: early })
  await handle.completion
  there.enqueue({ name: 'a', mode: 'EX', range: { start: 5, end: 9 } })
  await expect.poll(() => early.mock.calls).toEqual([['EX', { start: 5n, end: 9n }]])
  handle.onBlocking(late)
  there.enqueue({ name: 'a', mode: 'PR' })
  await expect.poll(() => late.mock.calls).toEqual([['EX', { start: 5n, end: 9n }], ['PR']])
})

test.each([
  [0, 1],
  [1, 0],
])('two-writers.ts: halves %i and %i are written without a message', async (...order) => {
  const folder = mkdtempSync(join(tmpdir(), 'holdfast-halves-'))
  const file = openSync(join(folder, 'file'), 'w')
  onTestFinished(() => {
    closeSync(file)
    rmSync(folder, { recursive: true })
  })
  const node = createEngineNode()
  const writers = [await program(node), await program(node)].map((one) =>
    fileWriter(one, 'f', file),
  )
  const writeBoth = async (at: number): Promise<void> => {
    for (const half of order) await writers[half]?.(100 * half + at, Buffer.from(String(half)))
    await turn()
  }
  await writeBoth(0)
  await writeBoth(1)
  for (let turns = 0; turns < 50; turns += 1) await turn()
  const before = node.messages
  for (let at = 2; at < 100; at += 1) await writeBoth(at)
  expect(node.messages).toBe(before)
  expect(readFileSync(join(folder, 'file'), 'utf8')).toBe('0'.repeat(100) + '1'.repeat(100))
})
