// @module-tag slow
/** Worlds with programs need the hooks of a worker process, so this test plays them as the command does. */
import { expect, test } from 'vitest'
import { playWorlds } from '../src/cli/pool.ts'
import { runSeed } from '../src/run/run-seed.ts'
import { toLine } from '../src/run/saved-worlds.ts'

async function play(worlds, plant?: string) {
  const all = []
  await playWorlds(worlds, { jobs: 1, plant, onResult: (result) => all.push(result) > 0 })
  return all
}

test('a seed repeats its world, whatever its process has played before', async () => {
  const [virtual, programs] = [{ seed: 42 }, { seed: 3, programs: true }]
  const [first, second, third, fourth] = await play([virtual, programs, virtual, programs])
  expect([third.digest, fourth.digest]).toEqual([first.digest, second.digest])
  expect([third.counts, fourth.counts]).toEqual([first.counts, second.counts])
  expect(first.digest).not.toBe(second.digest)
})

test('a saved world is the world of its seed', async () => {
  const drawn = await runSeed({ seed: 1, schedule: 'admitted-twice' })
  const { options } = JSON.parse(toLine({ name: 'one', programs: false, options: drawn.options }))
  expect((await runSeed({ seed: 2, change: () => options })).digest).toBe(drawn.digest)
})

test('a world goes on after a lost lock, so that a later violation can show', async () => {
  const world = { seed: 1, programs: true, schedule: 'rolling-restarts', keepsTiming: true }
  const [{ failures, counts }] = await play([world], 'session-cannot-fail-over')
  expect(failures[0].kind).toBe('lost-lock')
  expect(counts.simulatedMs).toBeGreaterThan(failures[0].at + 10_000)
})
