import type { CopyFact, TablesFact } from '../base/facts.ts'
import { type Checker, Violation } from './checker.ts'
import { claimText, conflict } from './conflict.ts'

const NAME = 'service-exclusion'

/**
 * All granted locks in the tables of the nodes with authority are compatible. Orphans are left out: a node may
 * not yet have heard that its orphan was adopted. A lock and its backup have one token, and count as one lock.
 * A session that its program continues elsewhere is left out, too: its node may be cut off, and never hear that.
 */
export function createServiceExclusion(): Checker {
  /** The sessions by their tickets. No two sessions of a world have one number. */
  const sessions = new Map<string, number>()
  const continued = new Set<number | undefined>()
  return {
    name: NAME,
    onCall({ session, call }) {
      if (call.kind === 'ticket' && call.ticket !== undefined) sessions.set(call.ticket, session)
      if (call.kind === 'continue' && call.locks === undefined)
        continued.add(sessions.get(call.ticket))
    },
    onTables(fact) {
      const held = new Map<string, CopyFact[]>()
      for (const copy of allCopies(fact)) {
        if (copy.mode === 'NL' || copy.unlocking || copy.orphan || continued.has(copy.session))
          continue
        const others = held.get(copy.resource)
        if (others === undefined) {
          held.set(copy.resource, [copy])
          continue
        }
        const rival = others.find((other) => !isSame(copy, other) && conflict(copy, other))
        if (rival !== undefined) {
          const [one, other] = [describe(copy), describe(rival)]
          throw new Violation(NAME, `${copy.resource} is held in ${one} and in ${other}`)
        }
        others.push(copy)
      }
    },
  }
}

function isSame(a: CopyFact, b: CopyFact): boolean {
  return a.token !== undefined && a.token === b.token
}

function describe(copy: CopyFact): string {
  return `${claimText(copy)} by session ${copy.session} lock ${copy.lock}`
}

function* allCopies(fact: TablesFact): Generator<CopyFact> {
  for (const { copies } of fact.tables) yield* copies
}
