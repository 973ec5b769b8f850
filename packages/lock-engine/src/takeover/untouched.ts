/**
 * Tells which trees a change of view leaves *untouched*. Inputs on such a tree may overtake the steps of recovery. A step
 * only reports that tree to its directory node, and repeats its unanswered requests. Invariants:
 *
 *   U1  An untouched tree keeps its master, is open, and has no lock of a lost node.
 *   U2  A message overtakes no message about the same tree. So a tree counts as touched once a message about it waits.
 *
 * Trees with orphans or reclaims count as touched, too, because other tables than their own have a part in them.
 */

import type { Epoch, NodeId } from '@holdfast/primitives'
import type { HeldLock, KnownTree } from '../holder/lock.ts'
import type { LoneLocks } from '../lone/lone-locks.ts'
import type { Resource, Tree } from '../master/resource.ts'
import { flag, has } from '../model/flags.ts'
import { keyOfLone } from '../model/lone-lock.ts'
import type { EngineCall, LockCall } from '../model/messages.ts'
import {
  keyOf,
  nameFault,
  nameOf,
  type ResourceKey,
  resourceFault,
  rootOf,
  spaceOf,
} from '../model/resource-key.ts'
import type { Mastery } from '../model/view.ts'
import { isLockMessage, type LockMessage } from '../protocol/lock-messages.ts'
import type { LockTables } from './lock-tables.ts'
import type { ViewChange } from './rule.ts'

/** Each input that overtakes reads all locks of its tree. So a tree with more locks counts as touched. */
const locksMax = 256

type Tables = LockTables & { readonly lone: LoneLocks }

export class Untouched {
  readonly #tables: Tables
  /** Absent until all tables know of the view. */
  #change: ViewChange | undefined
  /** Trees of later takeovers are closed, or open in this view. */
  #openedIn: Epoch = 0
  readonly #touched = new Set<ResourceKey>()

  constructor(tables: Tables) {
    this.#tables = tables
  }

  /** A new view begins. No tree is untouched until `begin`. */
  reset(): void {
    this.#change = undefined
    this.#touched.clear()
  }

  begin(change: ViewChange, openedIn: Epoch): void {
    this.#change = change
    this.#openedIn = openedIn
  }

  /** The tree counts as touched for the rest of this view. */
  touch(root: ResourceKey | undefined): void {
    if (root !== undefined) this.#touched.add(root)
  }

  /** False for a process that has the id of a lost one, because the tables may still know the old process by that id. */
  #knows(node: NodeId): boolean {
    return this.#change?.lost.has(node) === false
  }

  has(root: ResourceKey): boolean {
    const { masters, holders } = this.#tables
    if (this.#change === undefined || this.#touched.has(root)) return false
    if (spaceOf(root) === '' || masters.released.length > 0) return false
    const mastered = masters.trees.treeOf(root)
    const known = holders.registry.trees.get(root)
    return (
      (mastered === undefined || this.#staysHere(mastered)) &&
      (known === undefined || this.#staysKnown(known))
    )
  }

  /** True for a message that may always overtake. Requests need their `route`, and `taken` comes once for each tree. */
  needsNoTree({ from, message }: { readonly from: NodeId; readonly message: unknown }): boolean {
    const { kind } = (message ?? {}) as { readonly kind?: unknown }
    return (kind === 'route' || kind === 'taken') && this.#knows(from)
  }

  /** Returns the root of the tree when the call may overtake. */
  admitCall(session: number, call: EngineCall): ResourceKey | undefined {
    const isMoving = this.#tables.holders.registry.sessions.get(session)?.phase !== undefined
    const root = 'lock' in call && !isMoving ? this.#rootOfCall(session, call) : undefined
    return root !== undefined && this.has(root) ? root : undefined
  }

  /** Returns the root of the tree when the message may overtake. Otherwise that tree is touched from now on (U2). */
  admitMessage(from: NodeId, message: unknown): ResourceKey | undefined {
    if (!isLockMessage(message)) return undefined
    const root = this.rootOfMessage(from, message)
    if (root === undefined) return undefined
    if (!this.#isEarly(from, message, root) && this.#knows(from) && this.has(root)) return root
    this.touch(root)
    return undefined
  }

  /** A message that waits may bring the tree or the route of a request, or the entry that `retire` deletes. */
  #isEarly(from: NodeId, message: LockMessage, root: ResourceKey): boolean {
    if (message.kind !== 'request' && message.kind !== 'lookup') return message.kind === 'retire'
    const route = this.#tables.masters.copies.routes.of(from, message.session)
    if (has(message.flags, flag.routed) && route === undefined) return true
    return message.kind === 'request' && !this.#isMasterOf(root)
  }

  #isMasterOf(root: ResourceKey): boolean {
    const { space, name } = nameOf(root)
    const { masters, lone } = this.#tables
    return (masters.trees.get(root) ?? lone.names.get(space, name)) !== undefined
  }

  #keeps(root: ResourceKey, mastery: Mastery): boolean {
    return this.#change?.apply(root, mastery) === mastery
  }

  #staysHere({ key, state, takenOver, resources }: Tree): boolean {
    if (state !== 'open' || takenOver > this.#openedIn || resources.size > locksMax) return false
    if (!this.#keeps(key, { master: this.#tables.view.self, takenOver })) return false
    const all = [...resources]
    const count = all.reduce((sum, { size }) => sum + size, 0)
    return count <= locksMax && all.every((resource) => this.#hasOnlySurvivors(resource))
  }

  #hasOnlySurvivors(resource: Resource): boolean {
    if (resource.unlocking !== undefined || this.#tables.masters.passes.has(resource)) return false
    return [...resource.copies()].every(
      ({ holder, survival }) => survival === undefined && this.#knows(holder),
    )
  }

  #staysKnown({ key, mastery, locks }: KnownTree): boolean {
    if (locks.size > locksMax || (mastery !== undefined && !this.#keeps(key, mastery))) return false
    return [...locks].every((lock) => this.#needsNoRecord(lock))
  }

  /** A granted lock without a master that stays owes a final write: see `lock-records.ts`. */
  #needsNoRecord({ tree, survival, isReclaiming, granted, sentTo, sentFor }: HeldLock): boolean {
    if (survival !== undefined || isReclaiming) return false
    if (granted === undefined) return true
    return sentTo !== undefined && this.#keeps(tree.key, { master: sentTo, takenOver: sentFor })
  }

  // --- the tree of an input -----------------------------------------------------------------------

  /** `undefined` when the call names no lock of the session, or has a bad name. */
  #rootOfCall(session: number, call: LockCall): ResourceKey | undefined {
    const isNew = call.kind === 'request' || call.kind === 'adopt'
    if (isNew && call.parent === undefined) {
      const fault = resourceFault(call.resource) ?? nameFault(call.resource)
      return fault === undefined ? keyOf(call.resource) : undefined
    }
    const number = (isNew ? call.parent : undefined) ?? call.lock
    const entry = this.#tables.holders.registry.sessions.get(session)
    const lone = entry?.lone.get(number)
    return lone === undefined ? entry?.locks.get(number)?.tree.key : keyOfLone(lone)
  }

  /** `undefined` when the tables do not know the lock of the message. */
  rootOfMessage(from: NodeId, message: LockMessage): ResourceKey | undefined {
    if ('key' in message) return rootOf(message.key)
    const { masters, holders, view } = this.#tables
    const isForMaster = forMasters.has(message.kind)
    if (isForMaster && from !== view.self)
      return masters.copies.get(from, message.lock)?.resource.tree.key
    if (message.kind === 'let-go') return undefined
    return holders.registry.locks.get(message.lock)?.tree.key
  }
}

const forMasters: ReadonlySet<LockMessage['kind']> = new Set([
  'convert',
  'unlock',
  'cancel',
  'orphan',
  'took',
  'heard',
])
