/**
 * The CI gate plays the fixed corpus, and then fresh worlds. A hash of the simulated sources gives their seeds, so
 * each change meets new worlds, and a local run before a commit is identical to the CI run.
 */
import { createHash } from 'node:crypto'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Arguments } from './args.ts'
import { corpus, findCorpusGaps } from './corpus.ts'
import { sweep } from './sweep.ts'
import { playAndTally } from './tally.ts'

const SIMULATED = [
  'packages/{agent,client,driver,lock-engine,membership,primitives,recovery,session,simulator,transport}/src/**/*.ts',
  'apps/node/src/{embed,machine,rights,thread}/**/*.ts',
  'apps/node/src/gateway/{accept-channel,local-port,session-dispatcher}.ts',
  'apps/node/src/run/announce-exit.ts',
  'tooling/swarm/src/**/*.ts',
]
const WORLDS = 200
const WORLDS_WITH_PROGRAMS = 16
/** Large enough that two different hashes share no seed. */
const SEEDS_PER_HASH = 10_000

export function firstSeedOf(root: string): number {
  const hash = createHash('sha256')
  const files = globSync(SIMULATED, { cwd: root }).map((file) => file.replaceAll('\\', '/'))
  for (const file of files.sort())
    hash.update(`${file}\0${readFileSync(join(root, file), 'utf8').replaceAll('\r\n', '\n')}\0`)
  return (1 + hash.digest().readUInt32BE()) * SEEDS_PER_HASH
}

/** Returns 0 when all parts have passed. A part that fails does not keep the others from running. */
export async function gate(given: Arguments): Promise<number> {
  const from = firstSeedOf(fileURLToPath(new URL('../../../../', import.meta.url)))
  const codes = [await playCorpus(given)]
  for (const programs of [false, true]) {
    const seeds = programs ? WORLDS_WITH_PROGRAMS : WORLDS
    const flags = `--from ${from} --seeds ${seeds}${programs ? ' --programs' : ''}`
    if (!given.json) console.log(`\nFresh worlds: pnpm swarm ${flags}`)
    const usual = { schedule: undefined, long: false, record: false }
    codes.push(await sweep({ ...given, ...usual, from, seeds, programs }))
  }
  const code = Math.max(...codes)
  if (!given.json) console.log(`\nThe gate has ${code === 0 ? 'passed' : 'failed'}.`)
  return code
}

async function playCorpus(given: Arguments): Promise<number> {
  const worlds = corpus()
  if (!given.json) console.log(`The corpus: ${worlds.length} fixed worlds`)
  const tally = await playAndTally(worlds, { ...given, countsAvailability: false })
  const { played, failed, labels, digest, cpuMs } = tally
  const gaps = failed.length === 0 ? findCorpusGaps(tally) : []
  const summary = `${failed.length} of ${played.length} worlds failed; digest ${digest}`
  if (given.json)
    console.log(JSON.stringify({ worlds: played.length, labels, digest, failed, gaps }))
  else console.log([...gaps, `${summary}; ${Math.round(cpuMs / 1_000)} s of processor`].join('\n'))
  return Number(failed.length + gaps.length > 0)
}
