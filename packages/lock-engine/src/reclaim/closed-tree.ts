/**
 * Handles a reclaim on a tree that is still being recovered after a takeover (a closed tree). The old
 * master's state is unavailable, so the client's claim cannot be verified. It is treated like a holder's
 * transfer record, and `../takeover/rebuild.ts` applies the usual rules.
 *
 * Invariant: a reclaim never adds a grant that conflicts with one already in the tree, or a second copy of
 * the same lock. Suppose a surviving node has reported EX, and a faulty client reclaims EX on the same
 * resource. Accepting it would open the tree with two exclusive holders, so it gets `reclaim-gone`. The copy
 * that the client's previous node reported is not a conflict: it is rebound or replaced. Neither is the
 * orphan that the lock adopted.
 */
import type { NodeId } from '@holdfast/primitives'
import { invariant } from '@holdfast/primitives/internal'
import { haveSameOwner } from '../master/claims.ts'
import { newCopy } from '../master/new-copy.ts'
import type { MasterCopy, Tree } from '../master/resource.ts'
import { isOrphan, noteSurvival } from '../master/survival.ts'
import type { Claim } from '../model/conversion.ts'
import type { Reclaim } from '../protocol/route-messages.ts'
import type { ConversionInFlight, LockRecord } from '../protocol/transfer.ts'
import { mayCoexist } from '../takeover/infer-conversions.ts'
import { acceptLock } from '../takeover/rebuild.ts'
import { type RebuiltResource, writersByName } from '../takeover/rebuild-state.ts'
import { copyOf, rebind, reclaimed } from './open-tree.ts'
import type { ReclaimTables } from './tables.ts'

export function reclaimInClosedTree(
  tables: ReclaimTables,
  tree: Tree,
  from: NodeId,
  reclaim: Reclaim,
): void {
  invariant(tree.state === 'closed', 'only a closed tree takes an unverified claim')
  const { record } = reclaim
  const rebuilt = tables.takeover.master.rebuiltOf(
    tables.masters.trees.resourceIn(tree, record.key),
  )
  const reported = copyOf(tables, record)
  // The client's previous node may have reported this lock as granted or queued. Keep that report: it is
  // newer.
  const isKept =
    record.granted === undefined &&
    reported?.placed === true &&
    (reported.granted ?? reported.wanted) !== undefined &&
    reported.queue !== 'converting'
  if (isKept) rebind(tables, reported, from, record)
  // The deadlock search drops a call while the node that reported it is gone.
  if (isKept && reported.wanted !== undefined) tables.watch(reported)
  const copy = isKept ? reported : accept(tables, rebuilt, from, reclaim)
  if (copy === undefined) {
    tables.send(from, { kind: 'reclaim-gone', lock: record.lock })
    return
  }
  renameWriter(rebuilt, copy, reclaim)
  tables.send(from, reclaimed(copy, { adopted: copy.survival?.adopted?.from }))
}

/**
 * Creates the copy, replacing any that the client's previous node reported. Returns `undefined` on a
 * conflict, or if the lock was neither granted nor queued.
 */
function accept(
  tables: ReclaimTables,
  rebuilt: RebuiltResource,
  from: NodeId,
  { record, wasOrphan }: Reclaim,
): MasterCopy | undefined {
  if ((record.granted ?? record.queued) === undefined) return undefined
  const reported = copyOf(tables, record)
  // The old master may have carried out an unlock, and granted others since. Those have higher tokens.
  const isHeld = record.unlock === undefined
  const claimed = newCopy(rebuilt.resource, from, record, 0)
  const all = isHeld || wasOrphan === true ? conflictsOf(rebuilt, claimed, record) : []
  const conflicts = all.filter((one) => one !== reported)
  const isOlder = ({ token }: MasterCopy): boolean =>
    isHeld || (token !== undefined && token < (record.token ?? 0n))
  // The former holder may not know of the adoption, and still report the orphan. Both are the same lock.
  const former = wasOrphan === true ? conflicts.filter(isOrphan).find(isOlder) : undefined
  if (isHeld && conflicts.some((one) => one !== former)) return undefined
  const adopted = former
    ? { holder: former.holder, lock: former.lock }
    : reported?.survival?.adopted?.from
  if (reported !== undefined) {
    rebuilt.resource.end(reported)
    tables.masters.copies.delete(reported)
    noteSurvival(reported, { retained: false })
  }
  const copy = acceptLock(tables, rebuilt, from, { ...record, ...(adopted && { adopted }) })
  tables.masters.copies.add(copy)
  return copy
}

/**
 * The locks that conflict with this one even under the most favourable outcome of the conversions in flight.
 */
function conflictsOf(
  { resource, locks }: RebuiltResource,
  copy: MasterCopy,
  record: LockRecord,
): readonly MasterCopy[] {
  const { granted, range, conversion } = record
  if (granted === undefined || !resource.isBlocked(copy, granted, range)) return []
  const others = [...resource.copies()].filter((other) => !haveSameOwner(copy, other))
  const conflicts = claimsOf(record, conversion).map((own) =>
    others.filter(
      (other) =>
        !claimsOf(other, locks.get(other)?.conversion).some((claim) => mayCoexist(own, claim)),
    ),
  )
  return conflicts.sort((a, b) => a.length - b.length)[0] ?? []
}

function claimsOf(
  { granted: mode = 'NL', range }: Pick<LockRecord, 'granted' | 'range'> | MasterCopy,
  conversion: ConversionInFlight | undefined,
): readonly Claim[] {
  if (conversion === undefined) return [{ mode, range }]
  return conversion.demote ? [{ mode: 'NL' }] : [{ mode, range }, conversion]
}

/**
 * A surviving old master identified each writer by its previous holder node. Updates that id to the new
 * holder. Otherwise the writer would appear unreported, which invalidates the value block.
 */
function renameWriter(
  { handedOver }: RebuiltResource,
  { holder, lock }: MasterCopy,
  { record, converts: unansweredConversion }: Reclaim,
): void {
  if (handedOver === undefined) return
  const { writers } = handedOver
  const at = writersByName(handedOver).get(`${record.route?.id}/${record.sessionLock}`)
  if (at === undefined) return
  const writer = writers[at]
  if (writer?.name === undefined) return
  // Attempt numbers restart at the new holder, so use the client's call number to see whether the old master
  // granted the conversion.
  const isConverted = unansweredConversion !== undefined && writer.name.call >= unansweredConversion
  const lastGrantedAttempt = isConverted ? record.ask : 0
  writers[at] = { ...writer, holder, lock, done: lastGrantedAttempt }
}
