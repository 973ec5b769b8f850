/**
 * Saves locks as plain values, for the next start of the node. Call this only while the node is the only member, so that it is
 * the master of all its locks.
 *
 * The node saves a session as a whole, with its waiting requests and its lockspaces. The node cannot do so for a session that
 * has no ticket, is being continued, holds backups, or does not fit into `savedBytesMax`. With `withOrphans` the node still
 * saves the locks that such a session would leave as orphans, and the present orphans.
 */
import { defined } from '@holdfast/primitives'
import { isWaiting } from '../../continuation/awaited-places.ts'
import type { HeldLock } from '../../holder/lock.ts'
import { stayingAsOrphans } from '../../holder/subtree.ts'
import { isBackupInUse } from '../../master/backups.ts'
import type { MasterCopy, Resource } from '../../master/resource.ts'
import { flag, has } from '../../model/flags.ts'
import { canWriteValue } from '../../model/lock-mode.ts'
import type { ValueBlock } from '../../model/messages.ts'
import { nameOf } from '../../model/resource-key.ts'
import { emptyValue, invalidated } from '../../model/value-block.ts'
import { wholeMs } from '../../services/lock-times.ts'
import type { Tables } from '../tables.ts'
import {
  type SavedLock,
  type SavedRequest,
  type SavedSession,
  savedBytesMax,
  savedFieldBytes,
} from './saved-lock.ts'

/** The most bytes of a session without its locks: its ticket, and the name of its program. */
const sessionBytes = 1_024

/** The locks and waiting requests of one session, each with its copy at the master. Parents come first. */
type Locks = ReadonlyMap<HeldLock, MasterCopy>

/** Without a ticket the locks come back as orphans. */
interface Chosen {
  readonly ticket?: string
  readonly locks: Locks
}

/** See `LockEngine.save`. */
export function saveSessions(
  tables: Tables,
  sessions: Iterable<number>,
  withOrphans: boolean,
): ReadonlyMap<number, SavedSession> {
  const chosen = choose(tables, sessions, withOrphans)
  const values = valuesOf([...chosen.values()].flatMap(({ locks }) => [...locks.values()]))
  const saved = new Map<number, SavedSession>()
  for (const [session, { ticket, locks }] of chosen) {
    const granted: SavedLock[] = []
    const waiting: SavedRequest[] = []
    for (const [held, { resource }] of locks) {
      if (held.granted === undefined) waiting.push(savedRequest(held, locks))
      else {
        const lock = savedLock(tables, held, locks, values.get(resource))
        const isLeft = ticket !== undefined && tables.holders.registry.orphans.has(held)
        granted.push(isLeft ? { ...lock, orphan: true } : lock)
      }
    }
    const spaces = ticket === undefined ? [] : tables.spaces.openedBy(session)
    saved.set(session, defined<SavedSession>({ ticket, locks: granted, waiting, spaces }))
  }
  return saved
}

/** The sessions with the fewest locks get the room first. The orphans get what is left. */
function choose(
  tables: Tables,
  sessions: Iterable<number>,
  withOrphans: boolean,
): ReadonlyMap<number, Chosen> {
  const { registry } = tables.holders
  const chosen = new Map<number, Chosen>()
  let room = savedBytesMax
  const waits = (session: number): boolean =>
    [...(registry.sessions.get(session)?.locks.values() ?? [])].some(isWaiting)
  const take = (session: number, one: Chosen | undefined): void => {
    if (one === undefined) return
    // The next start must know a session whose persistent request waits. Otherwise its program would suspect an orphan.
    if (one.locks.size === 0 && !(withOrphans && one.ticket !== undefined && waits(session))) return
    const bytes = sessionBytes + bytesOf(one.locks) + spaceBytesOf(tables, session)
    if (bytes > room) return
    chosen.set(session, one)
    room -= bytes
  }
  const sizeOf = (session: number): number => {
    const entry = registry.sessions.get(session)
    return entry === undefined ? 0 : entry.locks.size + entry.lone.size
  }
  for (const session of [...sessions].sort((a, b) => sizeOf(a) - sizeOf(b))) {
    if (sizeOf(session) * savedFieldBytes < room) take(session, whole(tables, session))
  }
  for (const [session, orphans] of withOrphans ? orphansOf(tables, chosen) : []) {
    const open = chosen.get(session)
    const locks = new Map([...(open?.locks ?? []), ...withCopies(tables, orphans)])
    take(session, { ...open, locks })
  }
  return chosen
}

/** `undefined` when no other session could continue this one, or get all its locks. */
function whole(tables: Tables, session: number): Chosen | undefined {
  const entry = tables.holders.registry.sessions.get(session)
  if (entry?.ticket === undefined || entry.isContinued === true) return undefined
  for (const { lock } of entry.lone.each()) tables.lone.unfoldOne(session, lock)
  const wanted = [...entry.locks.values()].filter(
    (held) => held.unlock === undefined && (held.granted !== undefined || keepsPlace(held)),
  )
  const locks = withCopies(tables, wanted)
  const isComplete = wanted.every((held) => held.granted === undefined || locks.has(held))
  return isComplete ? { ticket: entry.ticket, locks } : undefined
}

/** The next start could grant a persistent request to a program that has gone. That would leave an orphan. */
function keepsPlace(held: HeldLock): boolean {
  return isWaiting(held) && !has(held.traits, flag.persistent)
}

/** The present orphans, and those that the end of each other session will leave. That end may be under way. */
function orphansOf(
  { holders: { registry } }: Tables,
  chosen: ReadonlyMap<number, Chosen>,
): ReadonlyMap<number, readonly HeldLock[]> {
  const coming = [...stayingAsOrphans(registry.locks.each())].filter(
    ({ session }) => !chosen.has(session) && registry.sessions.get(session)?.isContinued !== true,
  )
  const saved = [...new Set([...coming, ...registry.orphans])].filter(
    ({ granted, unlock }) => granted !== undefined && unlock === undefined,
  )
  saved.sort((a, b) => a.number - b.number)
  return Map.groupBy(saved, ({ session }) => session)
}

/** Leaves out backups, and locks that live on in another one. Both locks of a pair would conflict when they come back. */
function withCopies({ holders, masters, view }: Tables, all: readonly HeldLock[]): Locks {
  const locks = new Map<HeldLock, MasterCopy>()
  for (const held of [...all].sort((a, b) => a.key.length - b.key.length)) {
    const copy = masters.copies.get(view.self, held.number)
    if (copy === undefined || has(held.traits, flag.backup)) continue
    const isAdopted = holders.registry.adoptedEarly.has(held) || masters.adoptions.isAdopted(copy)
    if (!isAdopted && !isBackupInUse(copy)) locks.set(held, copy)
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

function spaceBytesOf(tables: Tables, session: number): number {
  const spaces = tables.spaces.openedBy(session)
  return spaces.reduce((sum, { space }) => sum + savedFieldBytes + 2 * space.length, 0)
}

/** A writer that is not saved dies with the node, so its value is not valid. */
function valuesOf(copies: readonly MasterCopy[]): ReadonlyMap<Resource, ValueBlock> {
  const saved = new Set(copies)
  const isLostWriter = (copy: MasterCopy): boolean =>
    canWriteValue(copy.granted) && !saved.has(copy)
  const values = new Map<Resource, ValueBlock>()
  for (const { resource } of saved) {
    if (values.has(resource)) continue
    const { value } = resource
    values.set(resource, [...resource.copies()].some(isLostWriter) ? invalidated(value) : value)
  }
  return values
}

function savedLock(
  { now }: Tables,
  held: HeldLock,
  locks: Locks,
  value: ValueBlock | undefined,
): SavedLock {
  // After a takeover, the holder of a queued conversion may not know what its lock has.
  const { granted: mode = 'NL', range, token } = locks.get(held) ?? held
  return defined<SavedLock>({
    ...placeOf(held, locks),
    ...traitsOf(held.traits),
    mode,
    range,
    useValue: held.value.block !== undefined,
    token,
    heldMs: wholeMs(now, held.grantedAt),
    value: value === emptyValue ? undefined : value,
  })
}

function savedRequest(held: HeldLock, locks: Locks): SavedRequest {
  const { mode = 'NL', range, flags = 0, order = 0 } = held.pending ?? {}
  const term = (bit: number): true | undefined => has(flags, bit) || undefined
  return defined<SavedRequest>({
    ...placeOf(held, locks),
    ...traitsOf(flags),
    mode,
    range,
    useValue: has(flags, flag.useValue),
    anyOrder: term(flag.anyOrder),
    alternatePR: term(flag.alternatePR),
    alternateCW: term(flag.alternateCW),
    order,
  })
}

/** An orphan may have outlived its parent. Then its name has the whole path. */
function placeOf({ sessionLock: lock, key, parent, owner, priority }: HeldLock, locks: Locks) {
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
