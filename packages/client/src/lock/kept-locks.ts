/**
 * Kept locks are a client-side lock cache: they stay with this program after an unlock, until another program
 * wants them. Reusing a kept lock costs no message.
 *
 *     acquire ──► cached, idle, same mode? ──► the next use, with the next fencing token
 *                        └─ no ─► an ordinary request; its grant is the first use
 *     unlock ───► does another program want it? ─ no ─► it stays cached, idle
 *                        └─ yes ─► an ordinary unlock
 *
 * While a kept lock is in use, another caller of this program requests it from the node, like any other
 * program. So all callers and programs wait in one queue, and the current use becomes the last one.
 *
 * Invariant: tokens issued locally still rise across all holders. A kept lock with tokens is in PW or EX on
 * the whole resource, so no other program gets a token meanwhile. In CW or with a range, a concurrent writer
 * could get a higher token than the next local use, so `checkKeep` rejects both. `KeptUses` in the session
 * package counts the uses.
 */

import { keyOf } from '@holdfast/lock-engine/internal'
import {
  type CompletionEvent,
  KeptUses,
  type LockEnd,
  type LockMode,
  type LockRange,
  type ResourceName,
} from '@holdfast/session/internal'
import { type Name, nameOf } from '../base/name.ts'
import { outcomeError } from '../base/outcome-error.ts'
import type { Session } from '../session/session.ts'
import { LockRecord } from './lock-record.ts'
import type { KeptLockLink } from './lock-record-parts.ts'
import type { AcquireOptions } from './request-options.ts'

/**
 * The cache size. Without a bound, a program that uses each name only once would fill the node with locks it
 * never needs again.
 */
const KEPT_MAX = 1_000

/** The kept locks of a program, at most one for each name. */
export class KeptLocks {
  /** The one that was kept longest comes first. */
  readonly #byKey = new Map<string, KeptLock>()
  #last: { readonly space: string; readonly name: string; readonly lock: KeptLock } | undefined

  find(resource: ResourceName): KeptLock | undefined {
    return this.#byKey.size === 0 ? undefined : this.#byKey.get(keyOf(resource))
  }

  /** As `find`, for a name as the program gave it. A loop asks for one name, so the last answer is remembered. */
  findByGivenName(space: string, name: Name): KeptLock | undefined {
    const last = this.#last
    if (last !== undefined && last.name === name && last.space === space) return last.lock
    const lock = this.find({ space, name: nameOf(name) })
    // A program may change the bytes of an array between two calls.
    if (lock !== undefined && typeof name === 'string') this.#last = { space, name, lock }
    return lock
  }

  /** Adds a kept lock. Returns false when the program keeps a lock of that name already. */
  add(lock: KeptLock): boolean {
    if (this.find(lock.resource) !== undefined) return false
    this.#byKey.set(keyOf(lock.resource), lock)
    if (this.#byKey.size > KEPT_MAX) this.#byKey.values().next().value?.end()
    return true
  }

  remove({ resource }: KeptLock): void {
    this.#last = undefined
    this.#byKey.delete(keyOf(resource))
  }

  /** Unlocks the kept locks of a lockspace that no caller uses. */
  unlockIdle(space: string): void {
    for (const lock of [...this.#byKey.values()])
      if (lock.resource.space === space) lock.unlockIdle()
  }
}

export class KeptLock implements KeptLockLink {
  readonly resource: ResourceName
  readonly #all: KeptLocks
  readonly #home: Session
  readonly #number: number
  readonly #mode: LockMode
  /** The current use; `undefined` while no caller uses the lock. */
  #use: LockRecord | undefined
  /** `undefined` until the grant, and when the program keeps another lock of that name. */
  #uses: KeptUses | undefined
  #isLost = false

  /** `first` is the lock that the program is asking for. */
  constructor(all: KeptLocks, first: LockRecord) {
    this.#all = all
    this.#home = first.home
    this.#number = first.number
    this.resource = first.resource
    this.#mode = first.lastMode
    this.#use = first
  }

  /**
   * Notes the grant of the first use. The program keeps only one lock of each name, so this lock may not be
   * kept.
   */
  granted(token: bigint | undefined): void {
    if (this.#all.add(this)) this.#uses = new KeptUses(token)
  }

  /** Begins the next use. `undefined` when it cannot begin now. */
  next(mode: LockMode): LockRecord | undefined {
    const uses = this.#uses
    if (uses?.isReady !== true || mode !== this.#mode) return undefined
    // If the session lease has expired, this check calls `heardLost` before it returns.
    if (!this.#home.mayReuseKeptLock()) return undefined
    this.#use = new LockRecord(this.#home, this.resource, mode, this.#number)
    this.#use.useKept(this, uses.next())
    return this.#use
  }

  get use(): LockRecord | undefined {
    return this.#use
  }

  get isInUse(): boolean {
    return this.#use?.isInUse === true
  }

  endUse(): boolean {
    const stays = this.#uses?.endUse() === true
    if (stays) this.#use = undefined
    return stays
  }

  leave(): void {
    if (this.#uses === undefined) return
    this.#uses.end()
    this.#uses = undefined
    this.#all.remove(this)
  }

  /** Unlocks the lock, unless it is in use. */
  unlockIdle(): void {
    if (this.#uses?.isIdle !== true) return
    this.leave()
    const home = this.#home
    const call = { kind: 'unlock', call: home.machine.nextNumber(), lock: this.#number } as const
    const onEnd = (completion: CompletionEvent): void => {
      // A revocation may race with the unlock, which the node then refuses.
      if (completion.outcome === 'unlocked' || completion.outcome === 'lost' || this.#isLost) return
      const subject = { resource: this.resource, mode: this.#mode }
      home.host.onCallbackError(outcomeError(subject, completion, home.ended))
    }
    home.call({ kind: 'call', call, listener: this, onEnd })
  }

  /** Unlocks the lock now, or after the current use. */
  end(): void {
    this.unlockIdle()
    this.leave()
  }

  heardBlocking(wanted: LockMode, range?: LockRange): void {
    this.end()
    this.#use?.heardBlocking(wanted, range)
  }

  heardUnlocked(): void {
    this.leave()
    this.#use?.heardUnlocked()
  }

  heardLost(end: LockEnd): void {
    this.#isLost = true
    this.leave()
    this.#use?.heardLost(end)
  }
}

/** The options that a kept lock may have. Any other option would have to hold for all its uses. */
const KEEP_OPTIONS: ReadonlySet<string> = new Set<keyof AcquireOptions>([
  'mode',
  'label',
  'signal',
  'timeoutMs',
  'maxHoldMs',
  'noQueue',
  'noDeadlockWait',
])

/** Marks the options of a recipe that ends its use with a real unlock. No later use gets an old value block then. */
export const KEEPS_ONE_USE: unique symbol = Symbol.for('holdfast.keepsOneUse')

/** Throws `TypeError` for options that a kept lock cannot have. */
export function checkKeep(options: AcquireOptions, owner: string | undefined): void {
  if (owner !== undefined) throw new TypeError('keep does not go with owner')
  for (const option in options) {
    if (option === 'keep' || KEEP_OPTIONS.has(option)) continue
    if (option === 'useValue' && KEEPS_ONE_USE in options) continue
    const isGiven = options[option as keyof AcquireOptions] !== undefined
    if (isGiven) throw new TypeError(`keep does not go with ${option}`)
  }
  if (options.mode === 'CW') {
    throw new TypeError('keep does not go with mode CW, in which others write at the same time')
  }
}
