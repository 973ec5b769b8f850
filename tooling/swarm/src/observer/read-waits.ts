/**
 * Reads from the tables of a master which locks wait for which. The code follows the rules of `calls.md`, and
 * shares nothing with the engine.
 */
import type { EngineLockReport } from '@holdfast/lock-engine/internal'
import type { Incarnation, NodeId } from '@holdfast/primitives'
import type { LockMode, LockRange } from '@holdfast/session/internal'
import type { BlockerFact, WaitFact } from '../base/facts.ts'
import { pathKey } from '../base/path-key.ts'
import { overlap } from '../base/ranges.ts'
import type { WorldNode } from '../base/world-node.ts'
import type { KnownLock, KnownLocks } from '../checkers/known-locks.ts'
import { areCompatible } from '../checkers/lock-modes.ts'

/** More locks than any world has. */
export const LOCKS_MAX = 10_000

type Known = Pick<KnownLock, 'key' | 'party' | 'shielded' | 'owner' | 'pending' | 'range'>

interface Seen {
  readonly report: EngineLockReport
  readonly known: Known
}

export function readWaits(node: WorldNode, locks: KnownLocks): readonly WaitFact[] {
  const { machine } = node
  const view = machine?.view
  if (machine === undefined || view === undefined) return []
  const reports = machine.engine.locks(LOCKS_MAX, { withUnlisted: true, onlyContended: true })
  if (reports.length === 0) return []
  const processes = new Map<NodeId, Incarnation>()
  for (const { id, incarnation } of view.members) processes.set(id, incarnation)
  const byResource = new Map<string, Seen[]>()
  for (const report of reports) {
    const incarnation = processes.get(report.holder)
    if (incarnation === undefined) continue
    const position = [incarnation, report.session, report.lock] as const

    const known = locks.get(...position) ?? ownedOrphan(report)
    if (known === undefined) continue
    const key = pathKey(report.resource)
    const others = byResource.get(key)
    if (others === undefined) byResource.set(key, [{ report, known }])
    else others.push({ report, known })
  }
  const waits: WaitFact[] = []
  for (const queue of byResource.values()) {
    queue.forEach((seen, position) => {
      const wait = waitOf(seen, queue, position)
      if (wait !== undefined) waits.push(wait)
    })
  }
  return waits
}

/**
 * A master assigns the orphans of a departed node to new sessions, which appear in no call. Such an orphan
 * still counts for its owner. Its report does not show whether the search may skip it, so it is not a certain
 * blocker.
 */
function ownedOrphan(report: EngineLockReport): Known | undefined {
  const { orphan, owner, range, holder, session, lock } = report
  if (orphan !== true || owner === undefined) return undefined
  const key = `${holder}/${session}/${lock}`
  return { key, party: `=${owner}`, shielded: true, owner, pending: undefined, range }
}

function waitOf(
  { report, known }: Seen,
  all: readonly Seen[],
  position: number,
): WaitFact | undefined {
  const { queue, wanted } = report
  const { pending, party, key } = known
  if (queue === 'granted' || wanted === undefined || pending === undefined) return undefined
  if (pending.kind === 'adopt') return undefined
  const modes = [wanted]
  if (pending.alternatePR === true && wanted !== 'PR') modes.push('PR')
  else if (pending.alternateCW === true && wanted !== 'CW') modes.push('CW')
  const range = pending.range ?? known.range
  const want = { modes, range, known, anyOrder: pending.anyOrder === true }
  const blockers: BlockerFact[] = []
  all.forEach((other, otherPosition) => {
    if (other.known === known) return
    const blocker = blockerOf(want, other, { queue, isBefore: otherPosition < position })
    if (blocker !== undefined) blockers.push(blocker)
  })
  const searched = pending.noDeadlockWait !== true
  return { key, call: pending.call, party, searched, blockers }
}

interface Want {
  readonly modes: readonly LockMode[]
  readonly range: LockRange | undefined
  readonly known: Known
  readonly anyOrder: boolean
}

function blockerOf(
  { modes, range, known: waiter, anyOrder }: Want,
  { report, known }: Seen,
  position: { readonly queue: 'converting' | 'waiting'; readonly isBefore: boolean },
): BlockerFact | undefined {
  const { key, party, shielded, owner, pending } = known
  const { granted, queue } = report
  const comesFirst =
    !anyOrder &&
    position.isBefore &&
    queue !== 'granted' &&
    (position.queue === 'waiting' || queue === 'converting')
  const isSameOwner = owner !== undefined && owner === waiter.owner
  const isSharing = granted === undefined || modes.some((mode) => areCompatible(granted, mode))
  // While the answer to a conversion is on its way, the lock may have the old or the new range.
  const moves = queue === 'granted' && pending !== undefined && pending.kind !== 'adopt'
  const ranges = moves ? [known.range, pending.range ?? known.range] : [known.range]
  const hits = isSameOwner || isSharing ? 0 : ranges.filter((part) => overlap(part, range)).length
  if (!comesFirst && hits === 0) return undefined
  const certain = !shielded && report.isUnlisted !== true && (comesFirst || hits === ranges.length)
  const state = `${queue} ${granted} ${report.wanted}`
  return { key, party, state, held: hits > 0, certain }
}
