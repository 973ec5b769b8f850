import type { FaultWindow } from '../world/options.ts'

/** The most runs that the search for a smaller world may use. */
const TRIES_MAX = 120

/**
 * Removes faults as long as the world still fails in the same way: first half of them, then one by one. Each
 * fault has its own random stream, so the other faults stay the same.
 */
export async function shrink(
  faults: readonly FaultWindow[],
  stillFails: (faults: readonly FaultWindow[]) => Promise<boolean>,
): Promise<readonly FaultWindow[]> {
  let kept = faults
  let tries = 0
  for (
    let size = Math.ceil(kept.length / 2);
    size >= 1;
    size = size === 1 ? 0 : Math.ceil(size / 2)
  ) {
    for (let at = 0; at < kept.length && tries < TRIES_MAX; tries += 1) {
      const without = kept.toSpliced(at, size)
      if (await stillFails(without)) kept = without
      else at += size
    }
  }
  return kept
}
