// @module-tag slow
/** Worlds with programs need the hooks of a worker process, so this test plays them as the command does. */
import { expect, test } from 'vitest'
import { playSeeds } from '../src/cli/pool.ts'
import type { FromWorker } from '../src/cli/worker-messages.ts'

type Played = Extract<FromWorker, { kind: 'played' }>

async function play(from: number, seeds: number, plant?: string): Promise<readonly Played[]> {
  const all: Played[] = []
  const onResult = (result: Played): boolean => all.push(result) > 0
  await playSeeds({ jobs: 1, from, seeds, plant, forced: { programs: true }, onResult })
  return all
}

/** `pnpm sweep` plays each kind of world twice. The test command plays two kinds of moves. */
const worlds = process.env['MODE'] === 'on-demand' ? 21 : 2

test('the client library keeps its guarantees, and a seed repeats its world', async () => {
  const all = await play(1, worlds)
  expect(all.filter(({ failure }) => failure !== undefined)).toEqual([])
  expect(all.reduce((sum, { counts }) => sum + counts.grants, 0)).toBeGreaterThan(143 * worlds)
  expect(all.reduce((sum, { counts }) => sum + counts.lostLocks, 0)).toBeGreaterThan(worlds / 2)
  const [again] = await play(worlds, 1)
  expect(again?.digest).toBe(all.at(-1)?.digest)
})

test('the programs meet a bug that is planted in the client library', async () => {
  const [played] = await play(1, 1, 'session-cannot-move')
  expect(played?.failure?.checker).toBe('programs')
})

test('a program returns to its node after a silent crash, while the others refuse it', async () => {
  const [played] = await play(24_540_124_260_394, 1)
  expect(played.failure).toBeUndefined()
})
