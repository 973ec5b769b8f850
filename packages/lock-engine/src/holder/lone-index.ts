/**
 * The holder's index of uncontended locks in compact form (lone locks). `lone/` modifies the holder table
 * only through this class.
 */
import type { NumberMap } from '@holdfast/primitives/internal'
import { flag } from '../model/flags.ts'
import { priorityDefault } from '../model/limits.ts'
import { internalSession } from '../model/lock-id.ts'
import {
  isAlone,
  isNotified,
  type LoneLock,
  modeOf,
  onlyAttempt,
  tokenOfLone,
} from '../model/lone-lock.ts'
import type { ResourceKey } from '../model/resource-key.ts'
import { defaultAttributes as attributes } from '../model/space-attributes.ts'
import type { Mastery } from '../model/view.ts'
import { type HeldLock, noteMaster } from './lock.ts'
import { newLock } from './new-lock.ts'
import type { LockRegistry, SessionLocks } from './registry.ts'
import type { SessionCalls } from './session-calls.ts'

/** Read-only view of one session's lone locks, by lock number. */
export type LoneOfSession = Pick<NumberMap<LoneLock>, 'get' | 'scan' | 'size'>

export class LoneIndex {
  readonly #registry: LockRegistry
  readonly #calls: SessionCalls

  constructor(registry: LockRegistry, calls: SessionCalls) {
    this.#registry = registry
    this.#calls = calls
  }

  /** The locks of an ended session count until `removeEnded`. */
  get count(): number {
    return this.#registry.loneCount
  }

  /** Returns nothing for a session that has ended. */
  of(session: number): LoneOfSession | undefined {
    return this.#registry.sessions.get(session)?.lone
  }

  /** False for a name without a lock, and for a lock of a session that has ended. */
  isHeld(lone: LoneLock): boolean {
    return this.of(lone.session)?.get(lone.lock) === lone
  }

  /** Returns the session for `add`, if it may have a new lock of that number. */
  admit(session: number, lock: number): SessionLocks | undefined {
    const entry = this.#registry.sessions.get(session)
    if (entry === undefined) return undefined
    if (entry.lone.has(lock) || entry.locks.has(lock)) return undefined
    return this.#calls.capacityError(entry) === undefined ? entry : undefined
  }

  add(entry: SessionLocks, lone: LoneLock): void {
    entry.lone.set(lone.lock, lone)
    this.#registry.loneCount += 1
  }

  /** Puts another object in the place of the lock's present one. */
  replace(lone: LoneLock): void {
    this.#registry.sessions.get(lone.session)?.lone.set(lone.lock, lone)
  }

  /** Returns nothing when the session has no lone lock of that number, or one with a mark in `except`. */
  remove(session: number, lock: number, except = 0): LoneLock | undefined {
    const locks = this.#registry.sessions.get(session)?.lone
    const lone = locks?.get(lock)
    if (locks === undefined || lone === undefined || (lone.terms & except) !== 0) return undefined
    locks.delete(lock)
    this.#registry.loneCount -= 1
    return lone
  }

  /** Call this once for each lone lock of a session that has ended. */
  removeEnded(): void {
    this.#registry.loneCount -= 1
  }

  // --- folding and unfolding ----------------------------------------------------------------------

  hasFullLocksOn(root: ResourceKey): boolean {
    return this.#registry.trees.has(root)
  }

  /** The only lock of this node on a tree, if a lone lock can replace it without losing anything. */
  foldableOn(root: ResourceKey): HeldLock | undefined {
    const [held, ...others] = this.#registry.trees.get(root)?.locks ?? []
    const isOnly = held !== undefined && others.length === 0
    return isOnly && isLikeLone(held) && this.of(held.session) !== undefined ? held : undefined
  }

  /** Replaces the lock that `foldableOn` has returned. */
  fold(held: HeldLock, lone: LoneLock): void {
    // The lone lock shows who the master is, so the registry need not remember that.
    held.tree.mastery = undefined
    this.#registry.remove(held)
    this.add(this.#registry.sessions.get(held.session) as SessionLocks, lone)
  }

  /** Replaces a held lone lock by the lock that an ordinary request would have made. Without a master it is yet to be reclaimed. */
  unfold(
    lone: LoneLock,
    key: ResourceKey,
    mastery: Mastery | undefined,
    number: number = this.#registry.nextNumber(),
  ): HeldLock {
    const { session, lock, name, common } = lone
    const call = {
      kind: 'request',
      call: 0,
      lock,
      resource: { space: common.space, name },
      mode: modeOf(lone),
      noQueue: false,
      useValue: false,
      notify: isNotified(lone),
      alone: isAlone(lone),
      ...(common.label && { label: common.label }),
    } as const
    const tree = this.#registry.treeFor(key)
    const held = newLock({ call, session, number, key, tree, parent: undefined, attributes })
    if (mastery !== undefined) noteMaster(tree, mastery)
    held.sentTo = mastery?.master
    held.sentFor = mastery?.takenOver ?? 0
    held.wasSent = mastery !== undefined
    held.isReclaiming = mastery === undefined
    held.attemptCount = onlyAttempt
    held.pending = undefined
    held.granted = call.mode
    held.grantedAt = lone.since
    held.token = tokenOfLone(lone)
    this.remove(session, lock)
    this.#registry.add(this.#registry.sessions.get(session) as SessionLocks, held)
    return held
  }
}

const loneTraits = flag.notify | flag.alone

function isLikeLone(held: HeldLock): boolean {
  const { session, granted, traits, priority, wasSent, demoted, value } = held
  const isAtRest = granted !== undefined && wasSent && !value.isUnconfirmed && !demoted
  const isPlain = (traits & ~loneTraits) === 0 && priority === priorityDefault
  return isAtRest && isPlain && session !== internalSession && !hasExtras(held)
}

function hasExtras(held: HeldLock): boolean {
  const { parent, below, owner, range, pending, cancel, unlock, survival, value } = held
  const others = [parent, below, owner, range, pending, cancel, unlock, survival, value.block]
  return others.some((field) => field !== undefined)
}
