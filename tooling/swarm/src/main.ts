/**
 * The swarm is a deterministic simulation test: it runs one simulated world of complete nodes per seed. It
 * can also plant bugs (mutation testing), to check that it finds them.
 */
import process from 'node:process'
import { type Arguments, forcedBy, readArguments } from './cli/args.ts'
import { findPlantedBugs } from './cli/find-planted-bugs.ts'
import { replay } from './cli/replay.ts'
import { findPlant, plants } from './plants/plants.ts'
import { findSavedWorld, specOf } from './run/saved-worlds.ts'

async function run(options: Arguments): Promise<number> {
  if (options.plant === 'list') {
    for (const { name, group, note } of plants) console.log(`${name.padEnd(36)} ${group}: ${note}`)
    return 0
  }
  const { seed, saved, plant } = options
  if (saved !== undefined) return replay(options, specOf(findSavedWorld(saved)))
  if (seed !== undefined)
    return replay(options, { seed, ...forcedBy(options, plant ? findPlant(plant) : undefined) })
  if (plant !== undefined) return findPlantedBugs(options, plant)
  // These imports come late, because `replay` must change the loading of the packages before they are loaded.
  if (options.gate) return (await import('./cli/gate.ts')).gate(options)
  const { sweep } = await import('./cli/sweep.ts')
  return sweep(options)
}

process.exitCode = await run(readArguments(process.argv.slice(2)))
