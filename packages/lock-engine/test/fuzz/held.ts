/** Compares the locks that all nodes report as held. */
import type { HeldReport } from '../../src/inspect/reports.ts'
import type { Process } from '../harness/cluster.ts'
import { type Claim, conflicts } from './claims.ts'
import type { KnownLock } from './known-lock.ts'

interface Held extends Claim {
  readonly resource: string
  readonly node: number
}

/** Two sessions never rely on conflicting modes at the same time. */
export function checkHeld(processes: readonly Process[]): void {
  const held = processes.flatMap((process) => heldOn(process))
  for (const some of Map.groupBy(held, ({ resource }) => resource).values()) {
    for (const [index, one] of some.entries()) {
      const other = some.slice(index + 1).find((another) => conflicts(one, another))
      if (other === undefined) continue
      const both = `${one.mode} on node ${one.node} and ${other.mode} on node ${other.node}`
      throw new Error(`${one.resource}: both are said to be held: ${both}`)
    }
  }
}

/** No two nodes in the same view master one name. A tree without locks counts, because its node would grant at once. */
export function checkMasters(processes: readonly Process[]): void {
  const masters = new Map<string, number>()
  for (const { id, engine, view } of processes) {
    for (const [, key] of engine.describe().matchAll(/^(\S+) (?:open|closed|compact):/gm)) {
      const name = `${key} in view ${view?.epoch}`
      if (masters.has(name)) throw new Error(`${name} has two masters: ${masters.get(name)}, ${id}`)
      masters.set(name, id)
    }
  }
}

function heldOn({ id, engine }: Process): readonly Held[] {
  return engine.held().flatMap(({ resource, granted, range, owner, unlocking, orphan }) => {
    if (granted === undefined || unlocking || orphan) return []
    const name = [...(resource.path ?? []), resource.name].join('/')
    return [{ resource: name, node: id, mode: granted, range, owner }]
  })
}

/**
 * The orphans that are there, with nothing under way: all that are known, and no others. Those with an
 * owner come first, because who names no owner takes any.
 */
export function leftBehind(
  processes: readonly Process[],
  { orphans: known, mayBeKept }: Record<'orphans' | 'mayBeKept', readonly KnownLock[]>,
): readonly HeldReport[] {
  const left = processes.flatMap(({ engine }) =>
    engine.held().filter(({ orphan, unlocking }) => orphan && !unlocking),
  )
  const isOf = (one: KnownLock, { session, lock }: HeldReport): boolean =>
    one.session === session && one.lock === lock
  for (const report of left) {
    if (known.some((one) => isOf(one, report))) continue
    // A master gives the session of such an orphan a number of its own.
    const isKept = ({ lock, resource }: KnownLock): boolean =>
      lock === report.lock && resource.endsWith(report.resource.name)
    if (report.session > 2_000_000_000 && mayBeKept.some(isKept)) continue
    throw new Error(`an orphan of session ${report.session} lock ${report.lock} is back`)
  }
  for (const one of known) {
    if (one.orphan?.crowd !== undefined || left.some((report) => isOf(one, report))) continue
    throw new Error(`an orphan of session ${one.session} lock ${one.lock} is lost`)
  }
  return left.toSorted((a, b) => (a.owner ?? '').localeCompare(b.owner ?? '')).toReversed()
}
