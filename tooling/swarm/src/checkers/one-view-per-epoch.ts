import type { InstalledFact } from '../base/facts.ts'
import { type Checker, Violation } from './checker.ts'

const NAME = 'one-view-per-epoch'

/** Processes that installed the same epoch installed the same view. */
export function createOneViewPerEpoch(): Checker {
  const decided = new Map<number, InstalledFact>()
  return {
    name: NAME,
    onInstalled(fact) {
      const first = decided.get(fact.epoch)
      if (first === undefined) decided.set(fact.epoch, fact)
      else if (first.content !== fact.content) {
        throw new Violation(
          NAME,
          `epoch ${fact.epoch} is ${first.content} for ${first.process.node} and ${fact.content} for ${fact.process.node}`,
        )
      }
    },
  }
}
