/**
 * The CI gate. Its seeds derive from a hash of the simulated sources, so every change to them is tested on
 * new worlds, and a local run before a commit is identical to the CI run.
 */
import { createHash } from 'node:crypto'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Arguments } from './args.ts'
import { sweep } from './sweep.ts'

const SIMULATED = [
  'packages/{agent,client,driver,lock-engine,membership,primitives,recovery,session,simulator,transport}/src/**/*.ts',
  'apps/node/src/{embed,machine,rights,thread}/**/*.ts',
  'apps/node/src/gateway/{accept-channel,local-port,session-dispatcher}.ts',
  'apps/node/src/run/announce-exit.ts',
  'tooling/swarm/src/**/*.ts',
]
const WORLDS = 1_000
const WORLDS_WITH_PROGRAMS = 500
/** Large enough that two different hashes share no seed. */
const SEEDS_PER_HASH = 10_000

export function firstSeedOf(root: string): number {
  const hash = createHash('sha256')
  const files = globSync(SIMULATED, { cwd: root }).map((file) => file.replaceAll('\\', '/'))
  for (const file of files.sort())
    hash.update(`${file}\0${readFileSync(join(root, file), 'utf8').replaceAll('\r\n', '\n')}\0`)
  return (1 + hash.digest().readUInt32BE()) * SEEDS_PER_HASH
}

/** Returns 0 when no world has failed. */
export async function gate(options: Arguments): Promise<number> {
  const from = firstSeedOf(fileURLToPath(new URL('../../../../', import.meta.url)))
  const usual = { ...options, from, schedule: undefined, long: false }
  for (const programs of [false, true]) {
    const seeds = programs ? WORLDS_WITH_PROGRAMS : WORLDS
    if (!options.json)
      console.log(`gate: ${seeds} worlds${programs ? ' with programs' : ''} from seed ${from}`)
    if ((await sweep({ ...usual, seeds, programs })) !== 0) return 1
  }
  return 0
}
