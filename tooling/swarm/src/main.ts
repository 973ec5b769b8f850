/**
 * The swarm is a deterministic simulation test: it runs one simulated world of complete nodes per seed. It
 * can also plant bugs (mutation testing), to check that it finds them.
 */
import process from 'node:process'
import { type Arguments, readArguments } from './cli/args.ts'
import { findPlantedBugs } from './cli/find-planted-bugs.ts'
import { replay } from './cli/replay.ts'
import { plants } from './plants/plants.ts'

async function run(options: Arguments): Promise<number> {
  if (options.plant === 'list') {
    for (const { name, group, note } of plants) console.log(`${name.padEnd(36)} ${group}: ${note}`)
    return 0
  }
  if (options.plant !== undefined && options.seed === undefined)
    return findPlantedBugs(options, options.plant)
  if (options.seed !== undefined) return replay(options, options.seed)
  // These imports come late, because `replay` must change the loading of the packages before they are loaded.
  if (options.gate) return (await import('./cli/gate.ts')).gate(options)
  const { sweep } = await import('./cli/sweep.ts')
  return sweep(options)
}

process.exitCode = await run(readArguments(process.argv.slice(2)))
