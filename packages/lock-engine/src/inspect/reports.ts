/** Reports on one node's tables for operators and tests: counts, lock lists, and a text dump. */
import type { Instant, NodeId } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import type { CompactLocks } from '../compact/compact-locks.ts'
import type { HeldLock } from '../holder/lock.ts'
import type { SessionLocks } from '../holder/registry.ts'
import type { MasterCopy } from '../master/resource.ts'
import {
  type CompactLock,
  keyOfCompact,
  mark,
  modeOf,
  tokenOfCompact,
} from '../model/compact-lock.ts'
import { commonMode } from '../model/conversion.ts'
import { has } from '../model/flags.ts'
import type { LockMode } from '../model/lock-mode.ts'
import type { LockRange, ResourceName } from '../model/messages.ts'
import { intersection } from '../model/range.ts'
import { nameOf, showKey } from '../model/resource-key.ts'
import type { LockFacts } from '../protocol/query-messages.ts'
import { factsOf } from '../queries/lock-info.ts'
import type { MasteredLocks } from '../queries/mastered-locks.ts'
import { conversionInFlight } from '../takeover/lock-records.ts'
import type { LockTables } from '../takeover/lock-tables.ts'

interface AllLocks extends LockTables {
  readonly compact: CompactLocks
  readonly locks: MasteredLocks
}

/** The most resources and locks that one report looks at, so that it cannot block the event loop. */
const visitsMax = 100_000

/** One lock at its master. */
export interface EngineLockReport extends LockFacts {
  readonly resource: ResourceName
  /** The node that has the session. */
  readonly holder: NodeId
  readonly session: string
  readonly lock: number
  /** When the lock came into its queue, on the clock of the master. */
  readonly since: Instant
  /** True for an orphan that has been adopted. User-facing lists omit it. */
  readonly isUnlisted?: true
}

/** One lock at its holder. */
export interface HeldReport {
  readonly resource: ResourceName
  readonly session: number
  readonly lock: number
  /**
   * The mode that the session may rely on. While a conversion is pending, that is the common part of the old and
   * the new mode. Absent while the lock is being reclaimed.
   */
  readonly granted?: LockMode
  /** The part of the resource; absent: all of it. */
  readonly range?: LockRange
  readonly wanted?: LockMode
  readonly token?: bigint
  readonly owner?: string
  readonly orphan: boolean
  readonly unlocking: boolean
}

export interface SessionCounts {
  readonly held: number
  readonly waiting: number
}

export function countsOf(session: SessionLocks | undefined): SessionCounts {
  const waiting = session?.tally?.waiting ?? 0
  return {
    held: session === undefined ? 0 : session.compact.size + session.locks.size - waiting,
    waiting,
  }
}

export function resourceOf(
  session: SessionLocks | undefined,
  lock: number,
): ResourceName | undefined {
  const compact = session?.compact.get(lock)
  const key = compact === undefined ? session?.locks.get(lock)?.key : keyOfCompact(compact)
  return key === undefined ? undefined : nameOf(key)
}

export function lockReports(
  { locks }: AllLocks,
  limit: number,
  {
    withUnlisted = false,
    onlyContended = false,
  }: { withUnlisted?: boolean; onlyContended?: boolean },
): readonly EngineLockReport[] {
  const reports: EngineLockReport[] = []
  let visits = 0
  const copies = onlyContended ? locks.findContended() : locks.findWithUnlisted({ details: false })
  for (const copy of copies) {
    visits += 1
    if (visits > visitsMax || reports.length >= limit) break
    if (copy === undefined) continue
    if (locks.isListed(copy)) reports.push(reportOf(copy))
    else if (withUnlisted) reports.push({ ...reportOf(copy), isUnlisted: true })
  }
  return reports
}

function reportOf(copy: MasterCopy): EngineLockReport {
  const { holder, session, sessionLock, since, resource } = copy
  return {
    resource: nameOf(resource.key),
    holder,
    session: String(session),
    lock: sessionLock,
    ...factsOf(copy),
    since,
  }
}

export function heldReports({ holders, compact }: AllLocks): readonly HeldReport[] {
  const full = [...holders.locks].map((lock): HeldReport => {
    const { key, session, sessionLock, pending, token, unlock, owner, survival } = lock
    // Nobody relies on a lock whose session has ended or been replaced.
    const program = holders.registry.sessions.get(session)
    const isOrphan = survival?.orphan !== undefined || program === undefined
    const marks = { orphan: isOrphan, unlocking: unlock !== undefined }
    const relied = lock.isReclaiming ? {} : reliableGrant(lock)
    const facts = { ...relied, wanted: pending?.mode, token, owner, ...marks }
    return defined<HeldReport>({ resource: nameOf(key), session, lock: sessionLock, ...facts })
  })
  return [...full, ...compact.reader.locks().map(heldCompact)]
}

function heldCompact(compact: CompactLock): HeldReport {
  const { name, common, session, lock } = compact
  const facts = {
    granted: has(compact.terms, mark.claimed) ? undefined : modeOf(compact),
    token: tokenOfCompact(compact),
  }
  const resource = { space: common.space, name }
  return defined<HeldReport>({ resource, session, lock, ...facts, orphan: false, unlocking: false })
}

/** The mode and range that the session may rely on. */
function reliableGrant(lock: HeldLock): Pick<HeldReport, 'granted' | 'range'> {
  const { granted, range } = lock
  if (granted === undefined) return {}
  const moving = conversionInFlight(lock)
  if (moving === undefined) return { granted, ...(range && { range }) }
  const common = intersection(range, moving.range)
  if (moving.demote || common === 'nothing') return { granted: 'NL' }
  return { granted: commonMode(granted, moving.mode), ...(common && { range: common }) }
}

/** A text dump of the tables, one resource per line, for transcripts and failure reports. */
export function describeTables({ masters, holders, directory, compact }: AllLocks): string {
  const lines = [`${holders.lockCount} locks held, ${directory.entries.size} names indexed`]
  for (const lock of compact.reader.locks()) {
    lines.push(
      `${showKey(keyOfCompact(lock))} compact: ${lock.session}.${lock.lock} ${modeOf(lock)}`,
    )
  }
  for (const resource of masters.trees.resources) {
    const copies = [...resource.copies()].map(
      ({ holder, lock, queue, granted, wanted }) =>
        `${holder}.${lock} ${queue} ${granted ?? '-'}${wanted === undefined ? '' : `→${wanted.mode}`}`,
    )
    lines.push(`${showKey(resource.key)} ${resource.tree.state}: ${copies.join(', ')}`)
  }
  return lines.join('\n')
}
