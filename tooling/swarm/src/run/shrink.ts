import type { FaultWindow, SwarmOptions } from '../world/options.ts'
import type { SeedResult } from './run-seed.ts'

type Change = (options: SwarmOptions) => SwarmOptions

/** The most runs that the search for a smaller world may use. */
const TRIES_MAX = 120

/**
 * Removes faults as long as the same property is still violated: first half of them, then one by one. Each
 * fault has its own random stream, so the other faults stay the same.
 */
export async function shrink(
  failing: SeedResult,
  play: (change: Change) => Promise<SeedResult>,
): Promise<readonly string[]> {
  let kept: readonly FaultWindow[] = failing.options.faults
  let tries = 0
  const stillFails = async (faults: readonly FaultWindow[]): Promise<boolean> => {
    tries += 1
    const { failure } = await play((options) => ({ ...options, faults }))
    return failure?.checker === failing.failure?.checker
  }
  for (
    let size = Math.ceil(kept.length / 2);
    size >= 1;
    size = size === 1 ? 0 : Math.ceil(size / 2)
  ) {
    for (let at = 0; at < kept.length && tries < TRIES_MAX;) {
      const without = [...kept.slice(0, at), ...kept.slice(at + size)]
      if (await stillFails(without)) kept = without
      else at += size
    }
  }
  return [
    `shrunk to ${kept.length} of ${failing.options.faults.length} faults in ${tries} runs:`,
    ...kept.map(
      ({ name, atMs, lengthMs }) => `  ${name} at ${atMs.toFixed(0)} for ${lengthMs.toFixed(0)} ms`,
    ),
  ]
}
