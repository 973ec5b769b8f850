/** Plays the scenarios of the lock engine and the examples of the shell on real nodes. `pnpm scenarios` plays more. */
import { globSync, readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, test } from 'vitest'
import { launchPlayCluster } from './play-cluster.ts'
import { playScenario } from './play-scenario.ts'
import { runLines } from './run-lines.ts'

function read(pattern: string) {
  const paths = globSync(fileURLToPath(new URL(pattern, import.meta.url)))
  return paths.map((path) => ({
    file: basename(path),
    lines: readFileSync(path, 'utf8').split('\n'),
  }))
}

const folder = '../../../packages/lock-engine/scenarios'
const scenarios = [...read(`${folder}/*.hold`), ...read('../examples/*.hold')]
type Scenario = (typeof scenarios)[number]

/** The remarks that nobody can carry out on real nodes. */
const SIMULATED =
  /^#! (only in simulation|tick|cut|nodes .*=|.* (at|move|weightless|without)=|.* unaware)/
const has = ({ lines }: Scenario, form: RegExp): boolean => lines.some((line) => form.test(line))
const usual = scenarios.filter((one) => !has(one, /^#! (kill |live on demand$)/))
const onDemand = [
  ...scenarios.filter((one) => !usual.includes(one)),
  ...read(`${folder}/step-by-step/*/*.hold`).filter((one) => !has(one, SIMULATED)),
]

test('what is true in simulation is true on real nodes', async () => {
  await using cluster = await launchPlayCluster({ nodes: 3 })
  const complaints: string[] = []
  const play = async ({ file, lines }: Scenario): Promise<void> => {
    complaints.push((await runLines(cluster.access, lines, { file })).complaints)
  }
  // A purge takes the orphans of all lockspaces.
  const isPurging = (one: Scenario): boolean => has(one, /: purge$/)
  const waiting = usual.filter((one) => !isPurging(one))
  const actors = Array.from({ length: 16 }, async () => {
    for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) await play(next)
  })
  await Promise.all(actors)
  for (const one of usual.filter(isPurging)) {
    await runLines(cluster.access, ['session a', 'purge', 'wait a: purged'])
    await play(one)
  }
  expect(complaints.length).toBeGreaterThan(150)
  expect(complaints.filter((text) => text !== '')).toEqual([])
})

describe.runIf(process.env['MODE'] === 'on-demand')('on demand', () => {
  const named = onDemand.map(({ file, lines }) => [file, lines] as const)
  test.each(named)('%s', async (file, lines) => {
    expect(await playScenario(file, lines)).toEqual({ code: 0, complaints: '' })
  })
})
