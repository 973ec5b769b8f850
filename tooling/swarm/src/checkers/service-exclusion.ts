import type { CopyFact, TablesFact } from '../base/facts.ts'
import { type Checker, Violation } from './checker.ts'
import { claimText, conflict } from './conflict.ts'
import { KnownRoutes } from './known-routes.ts'

const NAME = 'service-exclusion'

/**
 * All granted locks in the tables of the nodes with a valid lease are compatible. Orphans are excluded: a
 * node may not know yet that its orphan was adopted. So is a session whose client has confirmed a failover:
 * its old node may be partitioned and never learn of that.
 */
export function createServiceExclusion(): Checker {
  const routes = new KnownRoutes()
  return {
    name: NAME,
    onCall: (fact) => routes.onCall(fact),
    onTables(fact) {
      const held = new Map<string, CopyFact[]>()
      for (const copy of allCopies(fact)) {
        if (copy.mode === 'NL' || copy.unlocking || copy.orphan || routes.isReplaced(copy.session))
          continue
        const others = held.get(copy.resource)
        if (others === undefined) {
          held.set(copy.resource, [copy])
          continue
        }
        const rival = others.find((other) => conflict(copy, other))
        if (rival !== undefined) {
          const [one, other] = [describe(copy), describe(rival)]
          throw new Violation(NAME, `${copy.resource} is held in ${one} and in ${other}`)
        }
        others.push(copy)
      }
    },
  }
}

function describe(copy: CopyFact): string {
  return `${claimText(copy)} by session ${copy.session} lock ${copy.lock}`
}

function* allCopies(fact: TablesFact): Generator<CopyFact> {
  for (const { copies } of fact.tables) yield* copies
}
