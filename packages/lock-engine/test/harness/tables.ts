/** Reads the tables of the engines through their reports, for tests of what no session can see. */
import type { NodeId } from '@holdfast/primitives'
import { invariant } from '@holdfast/primitives/internal'
import type { LockMode, LockRange } from '../../src/model/messages.ts'
import type { Process } from './cluster.ts'
import { overlap } from './referee.ts'
import { mayShare } from './specification.ts'

interface Holding {
  readonly node: NodeId
  readonly name: string
  readonly granted: LockMode
  readonly range: LockRange | undefined
}

/** The granted locks on roots, as their holders know them: `n1 NL, n3 EX 0-9`. */
export function holdersIn(processes: readonly Process[]): string {
  return holdingsIn(processes).map(inWords).join(', ')
}

/** The locks at each master that has some: `n2: n3 EX granted, n4 EX waiting`. */
export function queuesIn(processes: readonly Process[]): string {
  const queuesAt = ({ id, engine }: Process): readonly string[] => {
    const locks = engine
      .locks(100)
      .map(({ holder, granted, wanted, queue }) => `n${holder} ${granted ?? wanted} ${queue}`)
    return locks.length === 0 ? [] : [`n${id}: ${locks.join(', ')}`]
  }
  return processes.flatMap(queuesAt).join('; ')
}

/** Throws when the tables of the process are wrong, or when two locks on a root conflict. Owners do not count. */
export function checkStep({ engine }: Process, all: readonly Process[]): void {
  engine.checkInvariants()
  const holdings = holdingsIn(all)
  for (const [place, one] of holdings.entries()) {
    for (const other of holdings.slice(place + 1)) {
      const meets = one.name === other.name && overlap(one.range, other.range)
      if (!meets || mayShare(one.granted, other.granted)) continue
      invariant(false, `held at once: ${inWords(one)}, ${inWords(other)}`)
    }
  }
}

function holdingsIn(processes: readonly Process[]): readonly Holding[] {
  return processes.flatMap(({ id: node, engine }) =>
    engine.held().flatMap(({ granted, range, resource, unlocking, orphan }) => {
      if (granted === undefined || unlocking || orphan || resource.path !== undefined) return []
      return [{ node, name: `${resource.space}/${resource.name}`, granted, range }]
    }),
  )
}

function inWords({ node, granted, range }: Holding): string {
  return `n${node} ${granted}${range === undefined ? '' : ` ${range.start}-${range.end}`}`
}
