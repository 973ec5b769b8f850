/**
 * The fast path for uncontended local locks. A *compact lock* is the only lock on its resource, and is held by a
 * session on the resource's master. It has no range, owner, value or parent, and is stored as one
 * object. Most locks are like this. No other node needs to know about it, and the first lock on a resource is
 * always granted.
 *
 * Only plain requests and unlocks are handled here. Before any other operation on the lock or its name, the
 * lock is *expanded* into the rows that an ordinary request would have created in the other tables (*compacting*
 * is the reverse). So the locking rules are implemented only once.
 *
 * Invariants:
 * - L1: A name has a compact lock or rows in the other tables (a resource, a holder's lock, a local directory
 *   entry), never both. Otherwise the master table, which cannot see the compact lock, could grant a conflicting
 *   one.
 * - L2: This node masters every name in the table. A name leaves it when a view moves it, and its lock is
 *   reported to the new master (`../takeover/compact-takeover.ts`).
 * - L3: Fencing tokens keep increasing, because compacting and expanding carry the name's counter along.
 * - L6: A name that was taken over grants nothing until that takeover has opened: it expands into a closed
 *   tree, even without a lock, and is not retired. Other locks on it may still be reported or reclaimed.
 */

import type { Epoch, NodeId } from '@holdfast/primitives'
import type { Directory } from '../directory/directory.ts'
import type { CompactIndex, CompactOfSession } from '../holder/compact-index.ts'
import type { HolderTable } from '../holder/holder-table.ts'
import type { SessionLocks } from '../holder/registry.ts'
import type { MasterServices } from '../master/master-services.ts'
import type { MasterTable } from '../master/master-table.ts'
import type { MasterCopy, Resource, Tree, TreeFields } from '../master/resource.ts'
import {
  type CompactLock,
  counterOf,
  keyOfCompact,
  mark,
  modeOf,
  packModeAndFlags,
  reportedNumberOf,
  unmastered,
  valueOfCompact,
} from '../model/compact-lock.ts'
import { eraOf, hasTokenLeft, tokenOf } from '../model/fencing-tokens.ts'
import { has } from '../model/flags.ts'
import { canWrite, rankOf } from '../model/lock-mode.ts'
import type { EngineEvent, LockCall, ResourceName, ValueBlock } from '../model/messages.ts'
import { isPlainRequest, isPlainUnlock, type Plain } from '../model/plain-calls.ts'
import {
  keyOf,
  nameError,
  nameOf,
  type ResourceKey,
  resourceError,
  rootOf,
} from '../model/resource-key.ts'
import type { LockMessage } from '../protocol/lock-messages.ts'
import type { WriterRecord } from '../protocol/transfer.ts'
import type { Activity } from '../remastering/activity.ts'
import type { Job } from '../services/long-work.ts'
import { CompactReader } from './compact-reader.ts'
import { CompactTable } from './compact-table.ts'
import { masterCopyOf, writersOf } from './full-copy.ts'
import { IdleNames } from './idle-names.ts'
import { CompactMasterCopies, type CopyGroup, isMasterCopy, isUnreported } from './master-copies.ts'
import { ProcessCopies } from './process-copies.ts'

/** What a holder may send about a granted lock that has no pending call. */
const FIRST_TO_MASTER: ReadonlySet<string> = new Set(['convert', 'unlock', 'orphan'])
/** The first idle names last, so V8 would allocate each later object literal in the old generation. A spread is exempt. */
const IDLE = { name: '', common: {}, session: 0, lock: 0, terms: 0, counter: 0, since: 0 }

type Appointed = Extract<LockMessage, { readonly kind: 'appointed' }>

export interface CompactTables {
  readonly holders: HolderTable
  readonly masters: MasterTable
  readonly directory: Directory
  readonly activity: Activity
  hasOpened(takenOver: Epoch): boolean
  /** Has the takeover count this copy in a closed tree like a holder's record. */
  noteRebuilt(copy: MasterCopy): void
  /** Has the takeover count this like the old master's `value` record. */
  noteHandedOver(resource: Resource, value: ValueBlock, writers: WriterRecord[]): void
}

export class CompactLocks {
  readonly names: CompactTable
  readonly reader: CompactReader
  readonly masterCopies: CompactMasterCopies
  readonly processCopies: ProcessCopies
  readonly idle: IdleNames
  /** The takeover sets this while it sends the entries of names, so that it misses no name that expands. */
  onExpand: ((compact: CompactLock) => void) | undefined
  readonly #engine: MasterServices
  readonly #tables: CompactTables
  readonly #holder: CompactIndex
  readonly isOn: boolean

  constructor(engine: MasterServices, tables: CompactTables, isOn: boolean, hashSeed?: number) {
    this.names = new CompactTable(hashSeed)
    this.#engine = engine
    this.isOn = isOn
    this.masterCopies = new CompactMasterCopies(this.names, () => engine.view.self)
    this.processCopies = new ProcessCopies(engine, tables.holders)
    this.reader = new CompactReader(engine, tables, this)
    this.idle = new IdleNames(engine, tables, this)
    this.#tables = tables
    this.#holder = tables.holders.compact
  }

  // --- calls ------------------------------------------------------------------------------------

  /** Executes a plain call, and returns its completion; `undefined` if the call must take the slow path. */
  call(session: number, call: LockCall): EngineEvent | undefined {
    if (call.kind === 'request' && isPlainRequest(call)) {
      const taken = this.take(session, call)
      return taken && grantOf(call.call, taken)
    }
    const freed = isPlainUnlock(call) ? this.free(session, call.lock) : undefined
    if (freed !== undefined) {
      this.idle.retireIfSurplus(freed)
      return { kind: 'completion', call: call.call, lock: call.lock, outcome: 'unlocked' }
    }
    const locks = this.#holder.of(session)
    const compact = locks?.get(call.lock)
    if (compact !== undefined) this.expand(compact)
    else if (locks !== undefined && 'resource' in call) this.#expandFor(locks, call)
    return undefined
  }

  /** Expands the compact lock that a call conflicts with, or that is to be its parent. */
  #expandFor(
    locks: CompactOfSession,
    { resource, parent }: Extract<LockCall, { resource: unknown }>,
  ): void {
    const above = parent === undefined ? undefined : locks.get(parent)
    if (above !== undefined) this.expand(above)
    else if (parent === undefined && resourceError(resource) === undefined)
      this.#expandName(resource)
  }

  /** Grants a lock without any message, if the resource has no other lock and no waiting call. */
  take(session: number, request: Plain): CompactLock | undefined {
    const { resource, lock, mode, notify, alone, label } = request
    const known = this.names.get(resource.space, resource.name)
    if (known !== undefined && (known.session !== 0 || (known.terms & mark.rebuilt) !== 0)) {
      this.expand(known)
      return undefined
    }
    const entry = this.#holder.admit(session, lock)
    // The slow path reports the error.
    if (entry === undefined) return undefined
    const compact = known ?? this.#compact(resource, label)
    if (compact === undefined) return undefined
    const { view } = this.#engine
    if (canWrite(mode) && !hasTokenLeft(view, counterOf(view, compact))) {
      this.expand(compact)
      return undefined
    }
    if (compact.common.label !== label)
      compact.common = this.names.share({ ...compact.common, label })
    compact.session = session
    compact.lock = lock
    compact.terms = packModeAndFlags(mode, notify, alone === true)
    this.#grant(entry, compact)
    return compact
  }

  #grant(entry: SessionLocks, compact: CompactLock): void {
    const { view, times, now } = this.#engine
    const mode = modeOf(compact)
    compact.since = Math.floor(now)
    this.#holder.add(entry, compact)
    times.waited.add(mode, 0)
    if (canWrite(mode)) this.#engine.onTokenIssued(this.names.issueToken(view, compact)) // L3
  }

  /** Frees a compact lock without any message. Returns nothing when the session has no such lock that this node masters. */
  free(session: number, lock: number): CompactLock | undefined {
    const compact =
      this.#holder.remove(session, lock, unmastered | mark.rebuilt) ??
      this.#removeRebuilt(session, lock)
    if (compact !== undefined) this.#markIdle(compact)
    return compact
  }

  /** A handover may yet name a reported lock as a writer. If the lock were gone, its value would count as lost. */
  #removeRebuilt(session: number, lock: number): CompactLock | undefined {
    const compact = this.#holder.of(session)?.get(lock)
    const mustStay = compact && reportedNumberOf(compact) !== undefined && this.isClosed(compact)
    return mustStay ? undefined : this.#holder.remove(session, lock, unmastered)
  }

  #markIdle(compact: CompactLock): void {
    const now = Math.floor(this.#engine.now)
    this.#engine.times.held.add(modeOf(compact), now - compact.since)
    compact.session = 0
    compact.since = now
    if ((compact.terms & mark.rebuilt) === 0) return
    compact.counter = this.#counterOf(compact)
    compact.common = this.names.share({ ...compact.common, era: eraOf(this.#engine.view) })
    if (!this.isClosed(compact)) compact.terms = 0 // L6
  }

  isClosed({ terms, common }: CompactLock): boolean {
    return has(terms, mark.rebuilt) && !this.#tables.hasOpened(common.takenOver)
  }

  /** A rebuilt lock has a token of an earlier view, but another master may have served its name in this one (E3). */
  #counterOf(compact: CompactLock): number {
    return has(compact.terms, mark.rebuilt)
      ? this.#tables.directory.counter
      : counterOf(this.#engine.view, compact)
  }

  /** Frees the compact locks of a session that has ended. They never wrote a value block, so no value is lost. */
  *freeAll(session: number, locks: CompactOfSession): Job {
    for (const lock of locks.scan()) {
      const compact = locks.get(lock)
      if (compact?.session === session && has(compact.terms, unmastered))
        this.processCopies.release(compact)
      else if (compact?.session === session) this.freeIfEnded(compact)
      yield
    }
  }

  /** Frees the master copies that nobody has reclaimed from a route (L4). */
  freeGroup(group: CopyGroup): void {
    group.state = 'freed'
    this.#engine.begin(this.#freeCopies(group))
  }

  *#freeCopies({ copies }: CopyGroup): Job {
    for (const copy of copies.values()) {
      this.freeIfEnded(copy)
      yield
    }
  }

  /** Returns false if there is no lock, or it has not ended. */
  freeIfEnded(compact: CompactLock): boolean {
    if (compact.session === 0 || this.reader.isGranted(compact) || isUnreported(compact))
      return false
    if (!isMasterCopy(compact)) this.#holder.removeEnded()
    this.#markIdle(isMasterCopy(compact) ? this.masterCopies.unbind(compact) : compact)
    return true
  }

  // --- compacting and expanding --------------------------------------------------------------------

  /** Makes the object for a name without locks. This node masters the name already, or no node does. */
  #compact(resource: ResourceName, label: string | undefined): CompactLock | undefined {
    if (!this.isOn || nameError(resource) !== undefined) return undefined
    const { masters, directory, activity } = this.#tables
    const key = keyOf(resource)
    if (this.#holder.hasFullLocksOn(key)) return undefined
    if (this.#engine.attributesOf(key).mastering === 'hash') return undefined
    if (masters.placeholders.has(key)) return undefined
    const root = masters.trees.get(key)
    const full = root && !masters.passes.has(root) ? masters.trees.compact(key) : undefined
    const counter = full?.counter ?? (root ? undefined : directory.counterOfNew(key, resource))
    if (counter === undefined) return undefined
    directory.forget(key)
    // The uses of a compact lock are not counted, so the counts of other nodes would mislead.
    activity.forget(key)
    const { takenOver = 0, entryAt } = full ?? {}
    return this.#add(resource, { counter, takenOver, entryAt }, label)
  }

  #add(
    { space, name }: ResourceName,
    tree: Omit<TreeFields, 'key'>,
    label: string | undefined,
  ): CompactLock {
    const { view } = this.#engine
    const { counter, takenOver, entryAt = view.self } = tree
    const common = this.names.share({ space, era: eraOf(view), takenOver, entryAt, label })
    const compact = { ...IDLE, name, common, counter }
    this.names.put(compact)
    return compact
  }

  /**
   * The directory node has appointed this node. If only one plain request waits for that, grants it as a compact lock.
   * Otherwise changes nothing, and returns false.
   */
  takeAppointed(from: NodeId, { lock, counter }: Appointed): boolean {
    const held = this.isOn ? this.#holder.plainLookup(from, lock) : undefined
    if (held === undefined) return false
    const { key, pending, label, session, sessionLock } = held
    const { trees, placeholders, copies } = this.#tables.masters
    const hasRows = trees.get(key) !== undefined || placeholders.has(key) // L1
    if (hasRows || !hasTokenLeft(this.#engine.view, counter)) return false
    if (this.#engine.attributesOf(key).mastering === 'hash') return false
    if (copies.routes.of(this.#engine.view.self, session)?.isOutdated === true) return false
    const compact = this.#add(nameOf(key), { counter, takenOver: 0, entryAt: from }, label)
    compact.session = session
    compact.lock = sessionLock
    compact.terms = held.traits | rankOf(pending.mode)
    this.#grant(this.#holder.drop(held), compact)
    this.#engine.event(session, grantOf(pending.call, compact))
    return true
  }

  /** Expands the name or the copy that a message of another node refers to. */
  expandNamedIn(from: NodeId, message: LockMessage): void {
    if ('key' in message) this.expandKey(rootOf(message.key))
    else if (message.kind === 'blocking' || FIRST_TO_MASTER.has(message.kind)) {
      const copies = message.kind === 'blocking' ? this.processCopies : this.masterCopies
      const copy = copies.get(from, message.lock)
      if (copy !== undefined) this.expand(copy)
    }
  }

  expandKey(root: ResourceKey): void {
    if (this.names.size > 0) this.#expandName(nameOf(root))
  }

  #expandName({ space, name }: ResourceName): void {
    const compact = this.names.get(space, name)
    if (compact !== undefined) this.expand(compact)
  }

  /** Expands one lock of a session, if it is a compact lock. */
  expandOne(session: number, lock: number): void {
    const compact = this.#holder.of(session)?.get(lock)
    if (compact !== undefined) this.expand(compact)
  }

  /** Makes the rows that the object stands for. The session gets no event. */
  expand(compact: CompactLock): void {
    if (has(compact.terms, unmastered)) {
      this.expandKey(keyOfCompact(compact)) // L1
      this.processCopies.expand(compact)
    }
    // A lock that has ended does not wait for its turn to be freed.
    else if (this.freeIfEnded(compact)) this.expandKey(keyOfCompact(compact))
    else this.#expandMastered(compact)
  }

  #expandMastered(compact: CompactLock): void {
    this.onExpand?.(compact)
    // A newer view may come before the takeover has sent that entry. Then the master table has to send it.
    const entryAt = this.onExpand === undefined ? compact.common.entryAt : undefined
    this.names.remove(compact)
    const { masters, directory } = this.#tables
    const { takenOver } = compact.common
    const { self } = this.#engine.view
    const key = keyOfCompact(compact)
    const counter = this.#counterOf(compact)
    const tree = this.isClosed(compact)
      ? masters.trees.takeOver(key, takenOver, counter)
      : masters.trees.restore({ key, takenOver, entryAt, counter })
    directory.index(key, { master: self, takenOver })
    const writers = compact.session === 0 ? [] : this.#expandLock(compact, tree)
    if (tree.state === 'closed' && has(compact.terms, mark.handedOver))
      this.#tables.noteHandedOver(tree.root, valueOfCompact(compact), writers)
  }

  /** Returns the lock as a handover would name it. */
  #expandLock(compact: CompactLock, tree: Tree): WriterRecord[] {
    const { masters } = this.#tables
    const { key, takenOver } = tree
    const copy = isMasterCopy(compact) ? compact : undefined
    if (copy !== undefined) this.masterCopies.remove(copy)
    if (copy?.group.state === 'unreported') return writersOf(copy, copy.group, copy.number) // L8
    const mastery = { master: this.#engine.view.self, takenOver }
    const { number } = copy ?? this.#holder.expand(compact, key, mastery, reportedNumberOf(compact))
    const full = masterCopyOf(this.#engine, compact, masters.trees.resourceIn(tree, key), number)
    if (tree.state === 'closed') this.#tables.noteRebuilt(full)
    const route = typeof copy?.group.key === 'object' ? copy.group.key : undefined
    if (copy?.group.state === 'retained') masters.copies.addRetained(full, route)
    else masters.addExpanded(full)
    return writersOf(compact, full, number)
  }
}

function grantOf(call: number, compact: CompactLock): EngineEvent {
  const { lock, common, counter } = compact
  const mode = modeOf(compact)
  if (!canWrite(mode)) return { kind: 'completion', call, lock, outcome: 'granted', mode }
  const token = tokenOf(common.era, counter)
  return { kind: 'completion', call, lock, outcome: 'granted', mode, token }
}
