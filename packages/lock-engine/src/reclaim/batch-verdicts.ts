/**
 * Answers a batch of plain locks, as directory node and as master. It takes only the two cases that keep a lock
 * compact, and leaves every doubt to an ordinary reclaim. E1 to E3 of `master-reclaims.ts` hold here, too.
 *
 * Invariant E4: the directory node appoints the holder only where it could have taken the name over itself, and
 * enters that at once. So each later reclaim or request for the name meets the first claim at that holder.
 */
import type { NodeId } from '@holdfast/primitives'
import { type CompactMasterCopy, isMasterCopy } from '../compact/master-copies.ts'
import { type CompactLock, modeOf } from '../model/compact-lock.ts'
import { nameOf, type ResourceKey, rootOf } from '../model/resource-key.ts'
import { type ReclaimBatch, type ReclaimVerdicts, verdict } from '../protocol/route-messages.ts'
import type { ReclaimTables } from './tables.ts'

/** One step for a compact lock costs about as much as visiting this many queue entries. */
export const visitsPerClaim = 16

type Answer = readonly [verdict: number, detail: number]
const ordinary: Answer = [verdict.ordinary, 0]

export function verdictsFor(
  tables: ReclaimTables,
  holder: NodeId,
  batch: ReclaimBatch,
): ReclaimVerdicts {
  const { masters, compact, directory } = tables
  const { lock, session, keys } = batch
  const route = masters.copies.routes.of(holder, session)
  // The session may have ended or migrated again while its batch waited.
  const to = route?.isOutdated === false ? { key: route, holder, session, route } : undefined
  tables.countVisits(keys.length * visitsPerClaim)
  const answers = keys.map((key, at): Answer => {
    if (to === undefined || rootOf(key) !== key) return ordinary
    const { space, name } = nameOf(key)
    const known = compact.names.get(space, name)
    if (known === undefined) return locate(tables, holder, key)
    if (!isClaimed(known, batch, at)) return ordinary
    compact.masterCopies.bind(known, to, lock + at)
    return [verdict.rebound, known.common.takenOver]
  })
  const [verdicts, details] = [answers.map((one) => one[0]), answers.map((one) => one[1])]
  return { kind: 'reclaim-verdicts', lock, session, verdicts, details, counter: directory.counter }
}

/** True if this is the very lock that the batch names. As in an open tree, a claim gains nothing else. */
function isClaimed(
  compact: CompactLock,
  batch: ReclaimBatch,
  at: number,
): compact is CompactMasterCopy {
  if (!isMasterCopy(compact) || compact.group.state === 'freed') return false
  const { route } = compact.group
  const isOfSession = route?.id === batch.route.id && route.number <= batch.route.number
  return (
    isOfSession && compact.lock === batch.sessionLocks[at] && modeOf(compact) === batch.modes[at]
  )
}

function locate(tables: ReclaimTables, holder: NodeId, key: ResourceKey): Answer {
  const { masters, directory, takeover } = tables
  const { self, epoch } = tables.view
  if (masters.trees.get(key) !== undefined || tables.directoryOf(key) !== self) return ordinary
  const entry = directory.entries.get(key)
  if (entry !== undefined && entry.master !== self) return [verdict.elsewhere, entry.master]
  if (takeover.master.written.has(key)) return ordinary // L7
  const isLost = takeover.current.isAwaited(key, entry?.takenOver ?? 0) || !directory.isOpen(key)
  if (!isLost || !takeover.current.isAwaited(key, epoch) || !tables.isCandidate(holder))
    return ordinary // E2
  if (holder !== self) directory.put(key, { master: holder, takenOver: epoch, toldIn: epoch }) // E4
  return [verdict.appointed, 0]
}
