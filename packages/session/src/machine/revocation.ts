/**
 * The client side of revocation. When an operator revokes locks, the node sends `revoking`. The session
 * reports them as lost, and answers `give-up` when the program has stopped using them. Only then does the node
 * free them.
 *
 * Invariant: after `revoking` the program gets none of these locks, and none of their descendants. The node
 * may still grant one before it reads `give-up`, and would then free it while the program believes it holds
 * it. So their calls complete at once, also those made later, and their events are dropped.
 */

import { earliestOf, type Instant } from '@holdfast/primitives'
import type { Ledger } from '../ledger/ledger.ts'
import { parentOf, type SessionLock } from '../ledger/session-lock.ts'
import type { LockCall, PlainCall } from '../model/messages.ts'

/** These locks, and all below them. */
export function withDescendants(ledger: Ledger, locks: readonly number[]): ReadonlySet<number> {
  const revoked = new Set(locks.map((number) => ledger.locks.get(number)))
  const isTaken = (lock: SessionLock | undefined): boolean =>
    lock !== undefined && (revoked.has(lock) || isTaken(parentOf(lock)))
  const below = ledger.locks.keys().filter((number) => isTaken(ledger.locks.get(number)))
  return new Set([...locks, ...below])
}

/** The operator's reason, if the call is on a revoked lock, or asks for a lock below one. */
export function revocationOf(
  call: LockCall | PlainCall,
  revoked: ReadonlyMap<number, string>,
): string | undefined {
  if (!('lock' in call)) return undefined
  const parent = 'parent' in call ? call.parent : undefined
  return revoked.get(parent ?? call.lock)
}

/** Those of the locks under which work may be running. Ask before the ledger drops them. */
export function inUseAmong(ledger: Ledger, locks: Iterable<number>): Set<number> {
  const inUse = new Set<number>()
  for (const number of locks)
    if (ledger.locks.get(number)?.listener?.isInUse === true) inUse.add(number)
  return inUse
}

interface Release {
  readonly inUse: Set<number>
  readonly until: Instant
  readonly send: () => void
  /** False while the call has to wait for another reason. */
  readonly isPossible?: () => boolean
}

/**
 * Delays the calls that free lost locks, `give-up` and `close`.
 *
 * Invariant: each waits until the program has unlocked those locks, or until its time limit. Work that obeys its
 * signal may still roll back, and must not overlap with the next holder.
 */
export class DelayedReleases {
  #waiting: readonly Release[] = []

  /** The locks that are lost, and still in use. */
  get inUse(): readonly number[] {
    return this.#waiting.flatMap(({ inUse }) => [...inUse])
  }

  add(release: Release): void {
    if (release.inUse.size === 0) release.send()
    else this.#waiting = [...this.#waiting, release]
  }

  onUnlocked(lock: number): void {
    for (const { inUse } of this.#waiting) inUse.delete(lock)
  }

  sendDue(now: Instant): void {
    if (this.#waiting.length === 0) return
    const due = this.#possible.filter(({ inUse, until }) => inUse.size === 0 || now >= until)
    this.#waiting = this.#waiting.filter((one) => !due.includes(one))
    for (const { send } of due) send()
  }

  get #possible(): readonly Release[] {
    return this.#waiting.filter(({ isPossible }) => isPossible?.() ?? true)
  }

  get isWaiting(): boolean {
    return this.#waiting.length > 0
  }

  clear(): void {
    this.#waiting = []
  }

  deadline(): Instant | undefined {
    return this.isWaiting ? earliestOf(...this.#possible.map(({ until }) => until)) : undefined
  }
}
