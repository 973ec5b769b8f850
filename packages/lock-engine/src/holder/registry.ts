/** Indexes the locks that this node holds: by number, session, resource tree and owner. */
import type { NodeId } from '@holdfast/primitives'
import { BusyMap, NumberMap } from '@holdfast/primitives/internal'
import type { CompactLock } from '../model/compact-lock.ts'
import { flag, has } from '../model/flags.ts'
import type { ResourceKey } from '../model/resource-key.ts'
import type { Route } from '../model/route.ts'
import { SmallSet } from '../services/small-set.ts'
import { KnownMasters } from './known-masters.ts'
import { addToTally, type HeldLock, type KnownTree, type Tally } from './lock.ts'
import { type Quota, Quotas } from './quotas.ts'

export interface SessionLocks {
  readonly label: string
  /** As in the input `session-opened`. */
  readonly wantsQueued?: boolean
  /**
   * The session's full (not compact) locks, by its lock numbers. Each number is in one of the two maps. This one
   * preserves insertion order, because the deadlock search iterates over it and may stop early.
   */
  readonly locks: BusyMap<number, HeldLock>
  /** Only `CompactIndex` changes this map, and `compactCount`. */
  readonly compact: NumberMap<CompactLock>
  /**
   * `replaying`: the client is resending its unanswered calls after a failover. `replaced`: the session has
   * migrated away, and gets no more events.
   */
  phase?: 'replaying' | 'replaced' | undefined
  quota?: Quota
  tally?: Tally
  /** True once the session has asked for a persistent lock. Only then must its end look for orphans. */
  mayPersist?: boolean
  /** The name under which the deadlock search groups this session with others of the same program. */
  joint?: string
}

/** A session's attachment to this node (route). */
export interface OwnRoute {
  readonly route: Route
  /** The nodes that have been sent the `route` message. */
  readonly told: Set<NodeId>
  /** True if another node may know the route, possibly from a lock record. */
  isKnown: boolean
}

/** All locks that one node holds, with their indexes. */
export class LockRegistry {
  readonly sessions: Map<number, SessionLocks> = new Map()
  /** By session. A replaced route stays until its sweep. */
  readonly routes: Map<number, OwnRoute> = new Map()
  /** By the number that names the lock between nodes. */
  readonly locks: NumberMap<HeldLock> = new NumberMap()
  /** By the key of the root. */
  readonly trees: BusyMap<ResourceKey, KnownTree> = new BusyMap()
  readonly orphans: Set<HeldLock> = new Set()
  /** The orphans that `engine/old-orphans.ts` has yet to look at, the oldest first. */
  readonly recentOrphans: Set<HeldLock> = new Set()
  /** How many full locks each session has left behind: its orphans, and after its end the locks that are being freed. */
  readonly leftBehind: Map<number, number> = new Map()
  readonly quotas: Quotas = new Quotas(this)
  compactCount = 0
  readonly #byOwner = new Map<string, Set<HeldLock>>()
  readonly #knownMasters: KnownMasters
  #lastNumber = 0

  constructor(knownMastersMax: number) {
    this.#knownMasters = new KnownMasters(knownMastersMax)
  }

  /** How many locks the sessions have, in any state. */
  get lockCount(): number {
    return this.locks.size + this.compactCount
  }

  /** Returns the first of `count` new numbers. */
  nextNumber(count = 1): number {
    this.#lastNumber += count
    return this.#lastNumber - count + 1
  }

  add(entry: SessionLocks, lock: HeldLock): void {
    entry.locks.set(lock.sessionLock, lock)
    entry.tally ??= { waiting: 0, auxiliary: 0 }
    lock.tally = entry.tally
    addToTally(lock, 1)
    if (has(lock.traits, flag.persistent)) entry.mayPersist = true
    this.#add(lock)
  }

  /** Adds the orphan of a node that has left. */
  addOrphan(lock: HeldLock): void {
    this.noteOrphan(lock)
    this.countLeftBehind(lock.session, 1)
    this.#add(lock)
  }

  noteOrphan(lock: HeldLock): void {
    this.orphans.add(lock)
    this.recentOrphans.add(lock)
  }

  /** Detaches a lock from its open session and its parent. The lock itself stays. */
  takeFromSession(lock: HeldLock): void {
    this.sessions.get(lock.session)?.locks.delete(lock.sessionLock)
    leaveTally(lock)
    this.countLeftBehind(lock.session, 1)
    lock.parent?.below?.delete(lock)
    lock.parent = undefined
  }

  #add(lock: HeldLock): void {
    this.locks.set(lock.number, lock)
    lock.tree.locks.add(lock)
    this.#index(lock)
    if (lock.parent === undefined) return
    lock.parent.below ??= new Set()
    lock.parent.below.add(lock)
  }

  /** Returns true when the last lock of a tree has gone. Then only the master of the tree is remembered. */
  remove(lock: HeldLock): boolean {
    const { tree } = lock
    const wasThere = this.locks.delete(lock.number)
    if (this.orphans.delete(lock)) this.recentOrphans.delete(lock)
    leaveTally(lock)
    this.#unindex(lock)
    lock.parent?.below?.delete(lock)
    for (const below of lock.below ?? []) below.parent = undefined
    const locks = this.sessions.get(lock.session)?.locks
    if (locks?.get(lock.sessionLock) === lock) locks.delete(lock.sessionLock)
    else if (wasThere) this.countLeftBehind(lock.session, -1)
    tree.locks.delete(lock)
    tree.unsent.delete(lock)
    if (tree.locks.size > 0) return false
    this.trees.delete(tree.key)
    if (tree.mastery !== undefined) this.#knownMasters.remember(tree.key, tree.mastery)
    else this.#knownMasters.forget(tree.key)
    return true
  }

  countLeftBehind(session: number, change: number): void {
    const left = (this.leftBehind.get(session) ?? 0) + change
    if (left > 0) this.leftBehind.set(session, left)
    else this.leftBehind.delete(session)
  }

  treeFor(root: ResourceKey): KnownTree {
    const known = this.trees.get(root)
    if (known !== undefined) return known
    const tree: KnownTree = {
      key: root,
      mastery: this.#knownMasters.get(root),
      locks: new SmallSet(),
      lookup: undefined,
      unsent: new SmallSet(),
      lastSent: 0,
      lookups: 0,
    }
    this.trees.set(root, tree)
    return tree
  }

  /** Call this after a change of view, because the remembered masters may be out of date. */
  forgetMasters(): void {
    this.#knownMasters.clear()
  }

  /** The route to put in a lock's transfer record. An orphan has none. */
  routeOf({ session, survival }: Pick<HeldLock, 'session' | 'survival'>): Route | undefined {
    const own = survival?.orphan === undefined ? this.routes.get(session) : undefined
    if (own !== undefined) own.isKnown = true
    return own?.route
  }

  holds(session: number): boolean {
    const entry = this.sessions.get(session)
    if (entry === undefined || entry.compact.size > 0) return entry !== undefined
    for (const { granted } of entry.locks.values()) if (granted !== undefined) return true
    return false
  }

  sizeOf(session: number): number {
    const entry = this.sessions.get(session)
    return entry === undefined ? 0 : entry.locks.size + entry.compact.size
  }

  hasPersistentLocks(session: number): boolean {
    for (const { traits } of this.locksOfSession(session))
      if (has(traits, flag.persistent)) return true
    return false
  }

  sessionsWithLocks(): readonly number[] {
    const { sessions, leftBehind } = this
    const open = [...sessions].filter(([, { locks, compact }]) => locks.size + compact.size > 0)
    return [...new Set([...leftBehind.keys(), ...open.map(([session]) => session)])]
  }

  locksOfSession(session: number): Iterable<HeldLock> {
    return this.sessions.get(session)?.locks.values() ?? []
  }

  lockOf(session: number, sessionLock: number): HeldLock | undefined {
    return this.sessions.get(session)?.locks.get(sessionLock)
  }

  orphanOf(session: number, sessionLock: number): HeldLock | undefined {
    if (!this.leftBehind.has(session)) return undefined
    for (const lock of this.orphans) {
      if (lock.session === session && lock.sessionLock === sessionLock) return lock
    }
    return undefined
  }

  locksOfOwner(owner: string): Iterable<HeldLock> {
    return this.#byOwner.get(owner) ?? []
  }

  /** Call this when a lock has adopted an orphan, because the owner comes with the orphan. */
  setOwner(lock: HeldLock, owner: string | undefined): void {
    this.#unindex(lock)
    lock.owner = owner
    this.#index(lock)
  }

  #index(lock: HeldLock): void {
    if (lock.owner === undefined) return
    const locks = this.#byOwner.get(lock.owner) ?? new Set()
    locks.add(lock)
    this.#byOwner.set(lock.owner, locks)
  }

  #unindex(lock: HeldLock): void {
    if (lock.owner === undefined) return
    const locks = this.#byOwner.get(lock.owner)
    locks?.delete(lock)
    if (locks?.size === 0) this.#byOwner.delete(lock.owner)
  }
}

function leaveTally(lock: HeldLock): void {
  addToTally(lock, -1)
  lock.tally = undefined
}
