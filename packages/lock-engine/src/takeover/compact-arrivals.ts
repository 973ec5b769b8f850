/**
 * The new master's side of a batch of compact locks. The holder's report and the old master's handover of a lock
 * come together, in either order, or alone.
 *
 * Invariants:
 * - L7: A name stays compact only while all that this node knows of it is one lock. Anything else expands it, and
 *   the batch counts as the records that it abbreviates. Otherwise a second holder's lock would be overwritten.
 * - L8: A handover alone is no lock. It waits for the holder's report or the client's reclaim, and ends at `open`.
 *   The holder may have unlocked meanwhile, and would never free it.
 */
import type { NodeId } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import type { CompactLocks } from '../compact/compact-locks.ts'
import { writersOf } from '../compact/full-copy.ts'
import { type CopyOwner, isMasterCopy, isUnreported } from '../compact/master-copies.ts'
import {
  type CompactLock,
  handoverMarks,
  keyOfCompact,
  mark,
  modeOf,
  type NumberedLock,
  onlyAttempt,
  reportedNumberOf,
  type SharedFields,
  tokenOfCompact,
  valueOfCompact,
} from '../model/compact-lock.ts'
import { has, traits } from '../model/flags.ts'
import type { ResourceKey } from '../model/resource-key.ts'
import type { CompactTransfer } from '../protocol/compact-transfer.ts'
import type { LockRecord, TransferRecord } from '../protocol/transfer.ts'
import { wholeMs } from '../services/lock-times.ts'
import type { CurrentTakeovers } from './current-takeovers.ts'
import type { LockTables } from './lock-tables.ts'
import type { MasterTakeover } from './master-takeover.ts'

interface ArrivalTables extends LockTables {
  readonly compact: CompactLocks
  readonly takeover: { readonly current: CurrentTakeovers; readonly master: MasterTakeover }
}

/** As `entryAt`: the master must send the entry in the next view. */
const NO_NODE = 0

/** Returns the records of the locks that cannot stay compact. */
export function acceptBatch(
  tables: ArrivalTables,
  from: NodeId,
  batch: CompactTransfer,
): readonly TransferRecord[] {
  const { compact: table, takeover, view } = tables
  const { space, era, takenOver, label, names } = batch
  const entryAt = takenOver === view.epoch ? view.self : NO_NODE
  const common = table.names.share({ space, era, takenOver, entryAt, label })
  const records: TransferRecord[] = []
  const taken: ResourceKey[] = []
  let owner: CopyOwner | undefined
  for (let at = 0; at < names.length; at += 1) {
    const compact = lockAt(tables, batch, at, common)
    const key = keyOfCompact(compact)
    if (!takeover.current.isAwaited(key, takenOver)) continue
    owner ??= ownerOf(tables, batch)
    const known = table.names.get(space, compact.name)
    if (known === undefined && isUnknown(tables, key)) {
      place(tables, compact, owner)
      tables.directory.forget(key) // L1
      taken.push(key)
    } else if (known !== undefined && isCounterpart(tables, known, compact, batch))
      join(tables, known, compact, owner)
    else records.push(...expand(tables, compact, batch)) // L7
  }
  if (taken[0] !== undefined)
    tables.observe({ kind: 'taken-over', key: taken[0], count: taken.length })
  if (batch.isLast) tables.send(from, { kind: 'lone-taken', takenOver })
  return records
}

function lockAt(
  { now }: ArrivalTables,
  batch: CompactTransfer,
  at: number,
  common: SharedFields,
): NumberedLock {
  return {
    name: batch.names[at] as string,
    common,
    session: batch.session,
    lock: batch.sessionLocks[at] as number,
    terms: (batch.terms[at] as number) | mark.rebuilt,
    counter: batch.counters[at] as number,
    since: Math.floor(now - (batch.heldMs[at] as number)),
    number: batch.numbers[at] as number,
  }
}

function ownerOf({ masters }: ArrivalTables, batch: CompactTransfer): CopyOwner {
  const { holder, session, route, isReport, takenOver } = batch
  const { routes } = masters.copies
  // Only the holder ends a route, so only its own word may begin one.
  if (isReport && route !== undefined) routes.learn(holder, session, route)
  const state = isReport ? 'held' : 'unreported'
  const known = isReport ? routes.of(holder, session) : undefined
  const key = known ?? [state, takenOver, holder, session, route?.number, route?.id].join()
  return { key, holder, session, route, state }
}

function isUnknown(
  { compact, masters, holders, takeover }: ArrivalTables,
  key: ResourceKey,
): boolean {
  const hasRows = masters.trees.get(key) !== undefined || holders.compact.hasFullLocksOn(key)
  return (
    compact.isOn && !hasRows && !masters.placeholders.has(key) && !takeover.master.written.has(key)
  )
}

/** True if one is the report of a lock, and the other its handover. */
function isCounterpart(
  { view }: ArrivalTables,
  known: CompactLock,
  compact: NumberedLock,
  batch: CompactTransfer,
): boolean {
  const holder = isMasterCopy(known) ? known.group.holder : view.self
  const isSameLock =
    holder === batch.holder &&
    known.session === compact.session &&
    reportedNumberOf(known) === compact.number
  const lacksIt = batch.isReport ? isUnreported(known) : !has(known.terms, mark.handedOver)
  return isSameLock && lacksIt && known.common.takenOver === batch.takenOver
}

function join(
  tables: ArrivalTables,
  known: CompactLock,
  compact: NumberedLock,
  owner: CopyOwner,
): void {
  if (isMasterCopy(known) && isUnreported(known)) {
    compact.terms |= known.terms & handoverMarks
    tables.compact.masterCopies.remove(known)
    place(tables, compact, owner)
  } else known.terms |= compact.terms & handoverMarks
}

function place(
  { compact: table, view }: ArrivalTables,
  compact: NumberedLock,
  owner: CopyOwner,
): void {
  if (owner.holder === view.self && owner.state === 'held') {
    table.names.put(compact)
    table.processCopies.settle(compact, compact.number)
  } else table.masterCopies.bind(compact, owner, compact.number)
}

function* expand(
  tables: ArrivalTables,
  compact: NumberedLock,
  batch: CompactTransfer,
): Iterable<TransferRecord> {
  const { holder, session, route, takenOver, label } = batch
  const { processCopies } = tables.compact
  const key = keyOfCompact(compact)
  tables.compact.expandKey(key)
  if (has(compact.terms, mark.handedOver)) {
    const writers = writersOf(compact, { holder, route }, compact.number)
    yield { kind: 'value', key, takenOver, value: valueOfCompact(compact), writers }
  }
  if (!batch.isReport) return
  // A node's messages to itself expand no process copy.
  const own = holder === tables.view.self ? processCopies.get(holder, compact.number) : undefined
  if (own !== undefined) processCopies.toRecord(own)
  yield defined<LockRecord>({
    kind: 'lock',
    key,
    takenOver,
    lock: compact.number,
    ask: onlyAttempt,
    session,
    sessionLock: compact.lock,
    flags: compact.terms & traits,
    label,
    granted: modeOf(compact),
    heldMs: wholeMs(tables.now, compact.since),
    token: tokenOfCompact(compact),
    known: 0,
    route,
  })
}
