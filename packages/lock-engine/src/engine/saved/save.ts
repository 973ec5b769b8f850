/**
 * Snapshots orphans as plain values for the node's next start. Call this only in a single-node cluster, where
 * the node masters all its locks. A live client reclaims its own locks; only its persistent ones are saved,
 * in case it dies first.
 *
 * Invariant: the saved locks do not conflict. During an adoption the orphan and its adopter hold the same
 * mode, so saving both could make one fail to restore. The adopted orphan is omitted.
 */
import { defined } from '@holdfast/primitives/internal'
import type { HeldLock } from '../../holder/lock.ts'
import { stayingAsOrphans } from '../../holder/subtree.ts'
import type { MasterCopy } from '../../master/resource.ts'
import { flag, has } from '../../model/flags.ts'
import { nameOf } from '../../model/resource-key.ts'
import { emptyValue } from '../../model/value-block.ts'
import { wholeMs } from '../../services/lock-times.ts'
import type { Tables } from '../tables.ts'
import { type SavedLock, type SavedSession, savedBytesMax, savedFieldBytes } from './saved-lock.ts'

/** The most bytes of a session without its locks. */
const sessionBytes = 1_024

/** The locks of one session, each with its copy at the master. Parents come first. */
type Locks = ReadonlyMap<HeldLock, MasterCopy>

/** See `LockEngine.save`. */
export function saveOrphans(
  tables: Tables,
  liveSessions: ReadonlySet<number>,
): ReadonlyMap<number, SavedSession> {
  const { registry } = tables.holders
  const staying = [...stayingAsOrphans(registry.locks.each())]
  // Every other session ends and leaves orphans too. That may already be in progress.
  const coming = staying.filter(({ session }) => !liveSessions.has(session))
  const orphans = new Set([...coming, ...registry.orphans])
  const persistentLocks = staying.filter((held) => !orphans.has(held))
  const saved = new Map<number, SavedSession>()
  let capacity = savedBytesMax
  const add = (field: 'locks' | 'bequests', session: number, held: readonly HeldLock[]): void => {
    const locks = withCopies(tables, held)
    const bytes = sessionBytes + bytesOf(locks)
    if (locks.size === 0 || bytes > capacity) return
    capacity -= bytes
    const list = [...locks].map(([one, copy]) => savedLock(tables, one, copy, locks))
    saved.set(session, { locks: [], ...saved.get(session), [field]: list })
  }
  for (const [session, held] of bySession(orphans)) add('locks', session, held)
  for (const [session, held] of bySession(persistentLocks)) add('bequests', session, held)
  return saved
}

/** The granted locks, oldest first. */
function bySession(locks: Iterable<HeldLock>): ReadonlyMap<number, readonly HeldLock[]> {
  const saved = [...locks].filter(
    ({ granted, unlock }) => granted !== undefined && unlock === undefined,
  )
  saved.sort((a, b) => a.number - b.number)
  return Map.groupBy(saved, ({ session }) => session)
}

/** Leaves out adopted orphans, which would conflict with their adopters when they come back. */
function withCopies({ masters, view }: Tables, all: readonly HeldLock[]): Locks {
  const locks = new Map<HeldLock, MasterCopy>()
  for (const held of [...all].sort((a, b) => a.key.length - b.key.length)) {
    const copy = masters.copies.get(view.self, held.number)
    if (copy !== undefined && !masters.adoptions.isAdopted(copy)) locks.set(held, copy)
  }
  return locks
}

/** A character takes up to two bytes in a name, and up to three in an owner. */
function bytesOf(locks: Locks): number {
  let bytes = 0
  for (const [{ key, owner = '' }, { resource }] of locks) {
    bytes += savedFieldBytes + 2 * key.length + 3 * owner.length + resource.value.bytes.length
  }
  return bytes
}

/**
 * `saveValues` also saves the value block, and takes precedence: only it knows about writers that are not
 * orphans.
 */
function savedLock({ now }: Tables, held: HeldLock, copy: MasterCopy, locks: Locks): SavedLock {
  const { granted: mode = 'NL', range, token, resource } = copy
  return defined<SavedLock>({
    ...identityOf(held, locks),
    ...traitsOf(held.traits),
    mode,
    range,
    useValue: held.value.block !== undefined,
    token,
    heldMs: wholeMs(now, held.grantedAt),
    value: resource.value === emptyValue ? undefined : resource.value,
  })
}

/** An orphan may have outlived its parent. Then its name has the whole path. */
function identityOf({ sessionLock: lock, key, parent, owner, priority }: HeldLock, locks: Locks) {
  const resource = nameOf(key)
  if (parent === undefined || !locks.has(parent)) return { lock, resource, owner, priority }
  const { space, name } = resource
  return { lock, resource: { space, name }, parent: parent.sessionLock, owner, priority }
}

function traitsOf(bits: number) {
  const trait = (bit: number): true | undefined => has(bits, bit) || undefined
  return {
    notify: has(bits, flag.notify),
    noDeadlockBlock: trait(flag.noDeadlockBlock),
    persistent: trait(flag.persistent),
    alone: trait(flag.alone),
    keep: trait(flag.keep),
  }
}
