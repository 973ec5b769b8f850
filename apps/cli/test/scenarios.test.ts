/** Plays the scenarios of the lock engine and the examples of the shell on real nodes. `pnpm scenarios` plays more. */
import { globSync, readFileSync } from 'node:fs'
import { basename } from 'node:path'
import { fileURLToPath } from 'node:url'
import { describe, expect, test } from 'vitest'
import { startPlayCluster } from './play-cluster.ts'
import { runLines } from './run-lines.ts'

const folders = ['../../../packages/lock-engine/scenarios/', '../examples/']
const scenarios = folders
  .flatMap((folder) => globSync(fileURLToPath(new URL(`${folder}*.hold`, import.meta.url))))
  .map((path) => ({ file: basename(path), lines: readFileSync(path, 'utf8').split('\n') }))
type Scenario = (typeof scenarios)[number]

const KILL = '#! kill '
const has = ({ lines }: Scenario, form: RegExp): boolean => lines.some((line) => form.test(line))
const killing = scenarios.filter((one) => has(one, /^#! kill /))
const onDemand = scenarios.filter((one) => has(one, /^#! live on demand$/))
const usual = scenarios.filter((one) => !killing.includes(one) && !onDemand.includes(one))

const isDemanded = process.env['MODE'] === 'on-demand'
// Two nodes can die in one scenario, and the other three keep the quorum.
const cluster = await startPlayCluster({ nodes: isDemanded ? 5 : 3 })

test('what is true in simulation is true on real nodes', async () => {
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

describe.runIf(isDemanded)('on demand', () => {
  test.each(onDemand)('$file', async ({ file, lines }) => {
    expect(await runLines(cluster.access, lines, { file })).toEqual({ code: 0, complaints: '' })
  })

  test.each(killing)('$file', async ({ file, lines }) => {
    const all = [...cluster.nodes.keys()]
    const doomed = lines.filter((line) => line.startsWith(KILL)).map(doomedIn)
    const nodeOf = (session: string, place = 0): string =>
      `n${doomed.includes(session) ? 4 + doomed.indexOf(session) : 1 + (place % 3)}`
    const dead: string[] = []
    const onLine = async (line: string): Promise<void> => {
      if (!line.startsWith(KILL)) return
      const name = nodeOf(doomedIn(line))
      dead.push(name)
      cluster.nodes.get(name)?.kill('SIGKILL')
      await cluster.gathered(all.filter((one) => !dead.includes(one)))
    }
    const script = lines.flatMap((line) => {
      if (line.startsWith(KILL)) return [line, ...lastEventsOf(doomedIn(line), lines)]
      const sessions = /^session (\S+)$/.exec(line)?.[1]?.split(',')
      return sessions?.map((one, place) => `session ${one} ${nodeOf(one, place)}`) ?? [line]
    })
    const ran = await runLines(cluster.access, script, { file, onLine })
    for (const name of dead) cluster.startNode(name)
    await cluster.gathered(all)
    expect(ran).toEqual({ code: 0, complaints: '' })
  })
})

function doomedIn(line: string): string {
  return line.slice(KILL.length)
}

/** A simulated session dies with its node. A real session lives on in the shell, and hears that its locks are lost. */
function lastEventsOf(session: string, lines: readonly string[]): readonly string[] {
  if (lines.includes(`${session}: close`)) return []
  const locks = lines.flatMap((line) => {
    const [, owner, lock] = /^(\w+): (?:request|adopt) (\w+)/.exec(line) ?? []
    return owner === session ? [lock] : []
  })
  return [...locks.map((lock) => `expect ${lock} lost`), `expect ${session}: closed`]
}
