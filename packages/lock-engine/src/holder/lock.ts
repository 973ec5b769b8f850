/** A lock as its holder keeps it (`HeldLock`), with the calls on it that have no answer yet. */
import type { Epoch, Instant, NodeId } from '@holdfast/primitives'
import type { LockId } from '../model/lock-id.ts'
import type { LockMode } from '../model/lock-mode.ts'
import type { LockParams } from '../model/lock-params.ts'
import type { LockRange, Outcome, ValueBlock } from '../model/messages.ts'
import { servesRecipe } from '../model/recipe-labels.ts'
import type { ResourceKey } from '../model/resource-key.ts'
import { copyBytes, emptyValue } from '../model/value-block.ts'
import type { Mastery } from '../model/view.ts'
import type { SmallSet } from '../services/small-set.ts'

/** A request or conversion that the master has not answered finally. */
export interface Pending extends LockParams {
  readonly kind: 'request' | 'convert'
  /** Absent once the session has been notified that the call is lost. */
  call: number | undefined
  /** The numbers of the last attempt and of the first. */
  attempt: number
  firstAttempt?: number
  /** The call's queue position, once the master has queued it. */
  order?: number
  /** Since when this node knows that the call is queued. */
  queuedAt?: Instant
  /** The session leaves the lockspace, so the call ends `lost`, whatever the master answers. */
  isLost?: boolean
  /**
   * The master has changed the lock, and the session does not know yet. The master repeats its blocking
   * notifications after the reply.
   */
  isAhead?: boolean
  readonly clock?: WaitClock
  /** The id of the hand-over that the call adopts. */
  readonly redeem?: string
}

/** The timeout of a call. `endsAt` is set while it is running. */
export interface WaitClock {
  leftMs: number
  endsAt: Instant | undefined
}

/** A cancel or an unlock follows the pending call of its lock. */
interface FollowUp {
  /** The number of the attempt that it follows. */
  attempt: number
  sent: boolean
}

export interface Cancel extends FollowUp {
  /** Absent if the node started the cancel, until the session cancels too. */
  call?: number
  readonly outcome: Extract<Outcome, 'cancelled' | 'timed-out'>
  readonly group?: Group
}

export interface Unlock extends FollowUp {
  /** Absent when the session has ended. */
  readonly call: number | undefined
  /** Further calls that end with this one (`force`). */
  readonly joined: number[]
  /** The subtree calls that this unlock belongs to. */
  readonly groups: Group[]
  readonly value: Uint8Array | undefined
  readonly invalidate: boolean
  /** The session has ended. */
  readonly ended: boolean
}

/** One call over a subtree. It completes when no lock is left to unlock or cancel. */
export interface Group {
  readonly call: number
  readonly lock: HeldLock
  readonly kind: 'unlock' | 'cancel'
  locksLeft: number
  /** Other locks of the session that the call ended, or whose calls it ended. */
  readonly also: number[]
  hadEffect: boolean
}

/** The value block, as far as a holder knows it. */
export interface KnownValue {
  /** The value block as this lock last read or wrote it. */
  readonly block: ValueBlock | undefined
  /** The newest sequence number that the master sent with this lock. */
  readonly sequence: number
  /** Whether the value was valid when the master last answered. */
  readonly valid: boolean
  /** True when the lock wrote the value on its way down from PW or EX, and its master has not answered since. */
  readonly isUnconfirmed: boolean
}

/** Locks that never saw a value share this object. */
export const noValue: KnownValue = {
  block: undefined,
  sequence: 0,
  valid: true,
  isUnconfirmed: false,
}

/** The fields that a lock has all its life. */
interface Identity {
  /** Identifies the lock between nodes. Never reused within a process. */
  readonly number: number
  readonly session: number
  readonly sessionLock: number
  /** The key of its own resource. */
  readonly key: ResourceKey
  /** The tree that its resource belongs to. */
  readonly tree: KnownTree
  parent: HeldLock | undefined
  /** The locks one level below. */
  below: Set<HeldLock> | undefined
  owner: string | undefined
  readonly label: string | undefined
  priority: number
  traits: number
}

/** While the lock is granted. */
interface Grant {
  /** Once the lock is in a session, only `setGranted` changes this. */
  granted: LockMode | undefined
  /** When the lock got its mode, in whole ms on the clock of this node. A new master learns the age from it. */
  grantedAt: Instant
  /** The granted part of the resource; `undefined`: all of it. */
  range: LockRange | undefined
  token: bigint | undefined
  value: KnownValue
  /** The call number of the last granted conversion. */
  grantedCall: number
  /** For an orphan that this master has inherited: its adopter, which knows the orphan by another id. */
  partner: LockId | undefined
}

/** The fields that a lock has only after its session has ended, or while it replaces an adopted lock. */
interface Survival {
  /** The session has ended and the lock stays; `sent`: the master knows. */
  orphan: 'unsent' | 'sent' | undefined
  /** The former lock that this lock has adopted, while its holder may still know of it. */
  readonly adopted: LockId | undefined
}

/** Calls on the lock that have not ended. */
interface Calls {
  pending: Pending | undefined
  /** The pending conversion has demoted the lock to NL. */
  demoted: boolean
  cancel: Cancel | undefined
  unlock: Unlock | undefined
}

/** The node that may answer for the lock, and the attempts so far. */
interface Sent {
  /** The node that has the master copy, or that was asked last. */
  sentTo: NodeId | undefined
  /** The epoch in which that node took over as master, as this node knew it. */
  sentFor: Epoch
  /**
   * The request has been sent to some node. From then on only a master can end the lock, because after a view
   * change this node cannot tell which nodes received it.
   */
  wasSent: boolean
  /** How many times a request or conversion was sent for the lock. */
  attemptCount: number
  /** True until a master has answered the reclaim of this lock. Meanwhile the holder sends nothing else about it. */
  isReclaiming: boolean
}

/** A lock of one of this node's sessions. An ordinary one is one flat object, like the copy at its master. */
export interface HeldLock extends Identity, Grant, Calls, Sent {
  /** Absent for an ordinary lock. */
  survival: Survival | undefined
  /** That of its session, while it is in one. */
  tally: Tally | undefined
  /** The backings of the orphan that this lock has adopted: see `../master/backings.ts`. */
  inherits?: readonly string[]
}

/** Counts the full locks of a session as they change, so that no query has to read them all. */
export interface Tally {
  waiting: number
  auxiliary: number
}

export function addToTally({ tally, granted, label }: HeldLock, change: 1 | -1): void {
  if (tally === undefined) return
  if (granted === undefined) tally.waiting += change
  else if (servesRecipe(label, granted)) tally.auxiliary += change
}

export function setGranted(lock: HeldLock, mode: LockMode | undefined): void {
  addToTally(lock, -1)
  lock.granted = mode
  addToTally(lock, 1)
}

/** A tree of resources on which this node has locks. */
export interface KnownTree {
  /** The key of the root. */
  readonly key: ResourceKey
  mastery: Mastery | undefined
  readonly locks: SmallSet<HeldLock>
  /** The lock whose lookup is in flight. */
  lookup: HeldLock | undefined
  /** Locks whose request waits until the master is known. */
  readonly unsent: SmallSet<HeldLock>
  /** Lookups since the last one that led to a master. */
  lookups: number
  /** The number of the lock whose call went to a master last. */
  lastSent: number
}

/** The value block as the session sees it. The bytes are copied, because the session may mutate them. */
export function seenValue({ value }: HeldLock): ValueBlock {
  const { block = emptyValue, valid, sequence } = value
  // Another lock may have written since these bytes were read.
  const isCurrent = block.valid && block.sequence === sequence
  return { bytes: copyBytes(block.bytes), valid: valid && isCurrent, sequence }
}

/**
 * True if the master has replied for the lock, and so has a copy of it. False while the lock is being
 * released or its request cancelled: the master may already have freed it and retired the resource.
 */
export function isConfirmed({ granted, pending, cancel, unlock, isReclaiming }: HeldLock): boolean {
  if (unlock !== undefined || isReclaiming) return false
  return granted !== undefined || (pending?.order !== undefined && cancel === undefined)
}

export function noteAdopted(lock: HeldLock, adopted: LockId | undefined): void {
  const { orphan } = lock.survival ?? {}
  const isOrdinary = (orphan ?? adopted) === undefined
  lock.survival = isOrdinary ? undefined : { ...lock.survival, orphan, adopted }
}

/** Forgets a partner or a former lock on a lost node, because another process may get the id of that node. */
export function forgetLostHolders(lock: HeldLock, isLost: (node: NodeId) => boolean): void {
  if (lock.partner !== undefined && isLost(lock.partner.holder)) lock.partner = undefined
  const adopted = lock.survival?.adopted
  if (adopted !== undefined && isLost(adopted.holder)) noteAdopted(lock, undefined)
}

/** An unlock that is not sent yet. */
export function newUnlock(lock: HeldLock, fields: Partial<Unlock> = {}): Unlock {
  const attempt = lock.attemptCount
  const { call, groups = [], value, invalidate = false, ended = false } = fields
  return { call, joined: [], groups, value, invalidate, ended, attempt, sent: false }
}

/** Marks `cancel`, `orphan` and `unlock` as not sent, so that the holder sends them again. */
export function forgetSending({ cancel, survival, unlock }: HeldLock): void {
  if (survival?.orphan === 'sent') survival.orphan = 'unsent'
  if (cancel !== undefined) cancel.sent = false
  if (unlock !== undefined) unlock.sent = false
}

/** Notes the master that an answer names, unless the tree has a confirmed lock (H5 in `holder-table.ts`). */
export function noteMaster(tree: KnownTree, named: Mastery): void {
  const { mastery } = tree
  if (mastery?.master === named.master && mastery.takenOver === named.takenOver) return
  if (mastery === undefined || !hasConfirmed(tree)) tree.mastery = named
}

export function hasConfirmed({ locks }: KnownTree): boolean {
  for (const lock of locks) if (isConfirmed(lock)) return true
  return false
}
