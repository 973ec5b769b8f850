/**
 * Saves the granted locks of sessions as plain values, and grants them again in the next start of the node. Call these
 * functions only while the node is the only member, so that it is the master of all its locks.
 */
import { defined, type Instant } from '@holdfast/primitives'
import { flag, has } from '../flags.ts'
import type { HeldLock } from '../holder/lock.ts'
import { canWriteValue } from '../lock-mode.ts'
import { wholeMs } from '../lock-times.ts'
import type { MasterCopy, Resource } from '../master/resource.ts'
import { partnerOf } from '../master/survival.ts'
import type { ValueBlock } from '../messages.ts'
import { countsOf } from '../reports.ts'
import { nameOf } from '../resource-key.ts'
import type { Tables } from '../tables.ts'
import { emptyValue, invalidated } from '../value-block.ts'
import { type SavedLock, type SavedSession, savedLocksMax } from './saved-lock.ts'

interface Granted {
  readonly held: HeldLock
  readonly copy: MasterCopy
}

/** See `LockEngine.save`. */
export function saveSessions(
  tables: Tables,
  sessions: Iterable<number>,
): ReadonlyMap<number, SavedSession> {
  const { registry } = tables.holders
  const sizes = [...sessions].map((session) => ({
    session,
    held: countsOf(registry.sessions.get(session)).held,
  }))
  const chosen = new Map<number, readonly Granted[]>()
  let room = savedLocksMax
  for (const { session, held } of sizes.sort((a, b) => a.held - b.held)) {
    const locks = held === 0 || held > room ? undefined : grantedTo(tables, session)
    if (locks === undefined) continue
    chosen.set(session, locks)
    room -= locks.length
  }
  const values = valuesOf([...chosen.values()].flat())
  return new Map(
    [...chosen].map(([session, locks]) => {
      const { ticket = '' } = registry.sessions.get(session) ?? {}
      const saved = locks.map((lock) => savedLock(lock, values.get(lock.copy.resource), tables.now))
      return [session, { ticket, locks: saved }]
    }),
  )
}

/** `undefined` when the session cannot be saved. A persistent lock could come back as an orphan after its unlock. */
function grantedTo(tables: Tables, session: number): readonly Granted[] | undefined {
  const { registry } = tables.holders
  const entry = registry.sessions.get(session)
  if (entry?.ticket === undefined || entry.isContinued === true) return undefined
  for (const { lock } of entry.lone.each()) tables.lone.unfoldOne(session, lock)
  const granted: Granted[] = []
  for (const held of entry.locks.values()) {
    if (has(held.traits, flag.persistent | flag.backup)) return undefined
    if (held.granted === undefined || held.unlock !== undefined) continue
    const copy = tables.masters.copies.get(tables.view.self, held.number)
    // A lock and its partner or adopter would conflict when both come back.
    const hasTwo = registry.adoptedEarly.has(held) || (copy && partnerOf(copy)) !== undefined
    if (copy === undefined || hasTwo) return undefined
    granted.push({ held, copy })
  }
  return granted.sort((a, b) => a.held.key.length - b.held.key.length)
}

/** A writer that is not saved dies with the node, so its value is not valid. */
function valuesOf(locks: readonly Granted[]): ReadonlyMap<Resource, ValueBlock> {
  const saved = new Set(locks.map(({ copy }) => copy))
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
  { held, copy }: Granted,
  value: ValueBlock | undefined,
  now: Instant,
): SavedLock {
  const { space, name } = nameOf(held.key)
  const trait = (bit: number): true | undefined => has(held.traits, bit) || undefined
  return defined<SavedLock>({
    lock: held.sessionLock,
    resource: { space, name },
    parent: held.parent?.sessionLock,
    mode: copy.granted ?? 'NL',
    range: copy.range,
    owner: held.owner,
    priority: held.priority,
    useValue: held.value.block !== undefined,
    notify: has(held.traits, flag.notify),
    noDeadlockBlock: trait(flag.noDeadlockBlock),
    alone: trait(flag.alone),
    keep: trait(flag.keep),
    token: held.token,
    heldMs: wholeMs(now, held.grantedAt),
    value: value === emptyValue ? undefined : value,
  })
}

/** See `LockEngine.restore`. */
export function restoreLock(tables: Tables, session: number, saved: SavedLock): boolean {
  const { token, heldMs = 0, value = emptyValue, ...terms } = saved
  tables.holders.calls.call(session, { ...terms, kind: 'request', call: 0, noQueue: true })
  tables.handleOwnMessages()
  const held = tables.holders.registry.lockOf(session, saved.lock)
  const copy = held && tables.masters.copies.get(tables.view.self, held.number)
  if (held?.granted === undefined || copy === undefined) return false
  // The program goes on with its token. Each later grant has a higher one, because the epoch has risen.
  const kept = token ?? held.token
  tables.holders.restoreGrant(held, kept, value, saved.useValue)
  tables.masters.restoreGrant(copy, kept, value)
  held.grantedAt -= heldMs
  copy.since -= heldMs
  return true
}
