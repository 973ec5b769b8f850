import type { Nearby, RegisterAnswer } from '../model/inputs.ts'

/** Translates `hasOtherCluster` and `isRival`. `waitMs`: how long to wait for the cluster that a rival has displaced. */
export function nearbyIn(answer: RegisterAnswer, waitMs: number): Nearby {
  const { nearby = { dead: [], era: 0 } } = answer
  if (answer.outcome === 'found' && answer.isRival)
    return { ...nearby, lacksWrites: true, formerCluster: { waitMs, waitedMs: 0 } }
  return nearby.hasOtherCluster ? { ...nearby, lacksWrites: true } : nearby
}
