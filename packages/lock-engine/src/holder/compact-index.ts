/**
 * The holder's index of compact locks. `compact/` modifies the holder table only through this class.
 */
import type { NodeId } from '@holdfast/primitives'
import type { NumberMap } from '@holdfast/primitives/internal'
import {
  type CompactLock,
  isAlone,
  isNotified,
  modeOf,
  onlyAttempt,
  tokenOfCompact,
} from '../model/compact-lock.ts'
import { flag } from '../model/flags.ts'
import { priorityDefault } from '../model/limits.ts'
import { internalSession } from '../model/lock-id.ts'
import type { ResourceKey } from '../model/resource-key.ts'
import { defaultAttributes as attributes } from '../model/space-attributes.ts'
import type { Mastery } from '../model/view.ts'
import { type HeldLock, noteMaster, type Pending } from './lock.ts'
import { newLock } from './new-lock.ts'
import type { LockRegistry, SessionLocks } from './registry.ts'
import type { SessionCalls } from './session-calls.ts'

/** Read-only view of one session's compact locks, by lock number. */
export type CompactOfSession = Pick<NumberMap<CompactLock>, 'get' | 'scan' | 'size'>

type PlainLookup = HeldLock & { readonly pending: Pending & { readonly call: number } }

export class CompactIndex {
  readonly #registry: LockRegistry
  readonly #calls: SessionCalls

  constructor(registry: LockRegistry, calls: SessionCalls) {
    this.#registry = registry
    this.#calls = calls
  }

  /** The locks of an ended session count until `removeEnded`. */
  get count(): number {
    return this.#registry.compactCount
  }

  /** Returns nothing for a session that has ended. */
  of(session: number): CompactOfSession | undefined {
    return this.#registry.sessions.get(session)?.compact
  }

  /** False for a name without a lock, and for a lock of a session that has ended. */
  isHeld(compact: CompactLock): boolean {
    return this.of(compact.session)?.get(compact.lock) === compact
  }

  /** Returns the session for `add`, if it may have a new lock of that number. */
  admit(session: number, lock: number): SessionLocks | undefined {
    const entry = this.#registry.sessions.get(session)
    if (entry === undefined) return undefined
    if (entry.compact.has(lock) || entry.locks.has(lock)) return undefined
    return this.#calls.capacityError(entry) === undefined ? entry : undefined
  }

  add(entry: SessionLocks, compact: CompactLock): void {
    entry.compact.set(compact.lock, compact)
    this.#registry.compactCount += 1
  }

  /** Puts another object in the place of the lock's present one. */
  replace(compact: CompactLock): void {
    this.#registry.sessions.get(compact.session)?.compact.set(compact.lock, compact)
  }

  /** Returns nothing when the session has no compact lock of that number, or one with a mark in `except`. */
  remove(session: number, lock: number, except = 0): CompactLock | undefined {
    const locks = this.#registry.sessions.get(session)?.compact
    const compact = locks?.get(lock)
    if (locks === undefined || compact === undefined || (compact.terms & except) !== 0)
      return undefined
    locks.delete(lock)
    this.#registry.compactCount -= 1
    return compact
  }

  /** Call this once for each compact lock of a session that has ended. */
  removeEnded(): void {
    this.#registry.compactCount -= 1
  }

  // --- compacting and expanding --------------------------------------------------------------------

  hasFullLocksOn(root: ResourceKey): boolean {
    return this.#registry.trees.has(root)
  }

  /** The lock whose lookup that node answers, if it is alone on its tree and a compact lock can stand for it. */
  plainLookup(from: NodeId, number: number): PlainLookup | undefined {
    const held = this.#registry.locks.get(number)
    if (held?.tree.lookup !== held || held?.sentTo !== from || held.tree.locks.size > 1)
      return undefined
    const entry = this.#registry.sessions.get(held.session)
    return entry !== undefined && entry.phase === undefined && isPlain(held) ? held : undefined
  }

  /** Forgets the lock that `plainLookup` has returned. Returns its session, for `add`. */
  drop(held: PlainLookup): SessionLocks {
    // The compact lock shows who the master is, so the registry need not remember that.
    held.tree.mastery = undefined
    this.#registry.remove(held)
    return this.#registry.sessions.get(held.session) as SessionLocks
  }

  /** Replaces a held compact lock by the lock that an ordinary request would have made. Without a master it is yet to be reclaimed. */
  expand(
    compact: CompactLock,
    key: ResourceKey,
    mastery: Mastery | undefined,
    number: number = this.#registry.nextNumber(),
  ): HeldLock {
    const { session, lock, name, common } = compact
    const call = {
      kind: 'request',
      call: 0,
      lock,
      resource: { space: common.space, name },
      mode: modeOf(compact),
      noQueue: false,
      useValue: false,
      notify: isNotified(compact),
      alone: isAlone(compact),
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
    held.grantedAt = compact.since
    held.token = tokenOfCompact(compact)
    this.remove(session, lock)
    this.#registry.add(this.#registry.sessions.get(session) as SessionLocks, held)
    return held
  }
}

const plainFlags = flag.notify | flag.alone | flag.noQueue

function isPlain(held: HeldLock): held is PlainLookup {
  const { session, pending, key, tree, priority } = held
  if (pending?.kind !== 'request' || pending.call === undefined || pending.isLost) return false
  const extra =
    held.parent ?? held.below ?? held.owner ?? held.cancel ?? held.unlock ?? held.survival
  // A request that was queued before has a running timeout, and may have waited.
  const detail = pending.range ?? pending.order ?? pending.queuedAt
  return (
    (extra ?? detail) === undefined &&
    (pending.flags & ~plainFlags) === 0 &&
    priority === priorityDefault &&
    session !== internalSession &&
    key === tree.key
  )
}
