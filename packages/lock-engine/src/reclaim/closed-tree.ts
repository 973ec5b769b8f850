/**
 * A reclaim in a closed tree counts as a holder's record, so `../takeover/rebuild.ts` treats it by the usual rules. The
 * master cannot check that record. It only refuses one that conflicts with a lock that it has already.
 */
import type { NodeId } from '@holdfast/primitives'
import { haveSameOwner } from '../master/claims.ts'
import { newCopy } from '../master/new-copy.ts'
import type { MasterCopy, Tree } from '../master/resource.ts'
import { isOrphan, noteSurvival } from '../master/survival.ts'
import type { Claim } from '../model/conversion.ts'
import type { Reclaim } from '../protocol/route-messages.ts'
import type { ConversionInFlight, LockRecord } from '../protocol/transfer.ts'
import { mayCoexist } from '../takeover/fitting-claims.ts'
import { acceptLock } from '../takeover/rebuild.ts'
import type { RebuiltResource } from '../takeover/rebuild-state.ts'
import { copyOf, rebind, reclaimed } from './open-tree.ts'
import type { ReclaimTables } from './tables.ts'

export function reclaimInClosedTree(
  tables: ReclaimTables,
  tree: Tree,
  from: NodeId,
  reclaim: Reclaim,
): void {
  const { record } = reclaim
  const rebuilt = tables.takeover.master.rebuiltOf(
    tables.masters.trees.resourceIn(tree, record.key),
  )
  const reported = copyOf(tables, record)
  // The last route may have heard a grant or a place that the client has not.
  const isKept =
    record.granted === undefined &&
    reported?.placed === true &&
    (reported.granted ?? reported.wanted) !== undefined &&
    reported.queue !== 'converting'
  if (isKept) rebind(tables, reported, from, record)
  const copy = isKept ? reported : accept(tables, rebuilt, from, reclaim)
  if (copy === undefined) {
    tables.send(from, { kind: 'reclaim-gone', lock: record.lock })
    return
  }
  renameWriter(rebuilt, copy, reclaim)
  tables.send(from, reclaimed(copy, { adopted: copy.survival?.adopted?.from }))
}

/** Makes the copy. It replaces the one that the last route has reported. */
function accept(
  tables: ReclaimTables,
  rebuilt: RebuiltResource,
  from: NodeId,
  { record, wasOrphan }: Reclaim,
): MasterCopy | undefined {
  if ((record.granted ?? record.queued) === undefined) return undefined
  const reported = copyOf(tables, record)
  const rivals = rivalsOf(rebuilt, newCopy(rebuilt.resource, from, record, 0), record).filter(
    (one) => one !== reported,
  )
  // The former holder may not have heard of the adoption, so the orphan and the lock are one.
  const former = wasOrphan === true ? rivals.find(isOrphan) : undefined
  if (rivals.some((one) => one !== former)) return undefined
  const adopted = former
    ? { holder: former.holder, lock: former.lock }
    : reported?.survival?.adopted?.from
  if (reported !== undefined) {
    rebuilt.resource.end(reported)
    tables.masters.copies.delete(reported)
    noteSurvival(reported, { stranded: false })
  }
  const copy = acceptLock(tables, rebuilt, from, { ...record, ...(adopted && { adopted }) })
  tables.masters.copies.add(copy)
  return copy
}

/** The fewest locks that conflict with this one, however the conversions in flight have ended. */
function rivalsOf(
  { resource, locks }: RebuiltResource,
  copy: MasterCopy,
  record: LockRecord,
): readonly MasterCopy[] {
  const { granted, range, unlock, conversion } = record
  if (granted === undefined || unlock !== undefined || !resource.isBlocked(copy, granted, range))
    return []
  const others = [...resource.copies()].filter((other) => !haveSameOwner(copy, other))
  const rivals = claimsOf(record, conversion).map((own) =>
    others.filter(
      (other) =>
        !claimsOf(other, locks.get(other)?.conversion).some((claim) => mayCoexist(own, claim)),
    ),
  )
  return rivals.sort((a, b) => a.length - b.length)[0] ?? []
}

function claimsOf(
  { granted: mode = 'NL', range }: Pick<LockRecord, 'granted' | 'range'> | MasterCopy,
  conversion: ConversionInFlight | undefined,
): readonly Claim[] {
  if (conversion === undefined) return [{ mode, range }]
  return conversion.demote ? [{ mode: 'NL' }] : [{ mode, range }, conversion]
}

/**
 * A living old master has named its writers by their last holders, and a reclaim gives a lock a new holder. Without its
 * new name the writer would count as one that nobody reports, which spoils the value.
 */
function renameWriter(
  { handedOver }: RebuiltResource,
  { holder, lock }: MasterCopy,
  { record, converts: unansweredConversion }: Reclaim,
): void {
  if (handedOver === undefined) return
  const { writers } = handedOver
  handedOver.byName ??= new Map(writers.map(({ name }, at) => [`${name?.id}/${name?.lock}`, at]))
  const at = handedOver.byName.get(`${record.route?.id}/${record.sessionLock}`)
  if (at === undefined) return
  const writer = writers[at]
  if (writer?.name === undefined) return
  // The new holder numbers its attempts anew. So the client's call tells whether the old master has granted the conversion.
  const isConverted = unansweredConversion !== undefined && writer.name.call >= unansweredConversion
  const lastGrantedAttempt = isConverted ? record.ask : 0
  writers[at] = { ...writer, holder, lock, done: lastGrantedAttempt }
}
