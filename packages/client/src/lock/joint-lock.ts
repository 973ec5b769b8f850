/** Several locks that a caller holds and unlocks as one. */
import { ContextAbortController } from '../base/callbacks.ts'
import { shareClass } from '../base/copies.ts'
import { abortWith } from '../base/waiting.ts'
import type { UnlockOptions } from './granted-lock-options.ts'
import { GrantedLock, type Lock } from './lock.ts'
import type { LockRecord } from './lock-record.ts'

/** The result has the name, token and handle of the first lock. */
export function joinLocks(locks: readonly Lock[]): Lock {
  return locks.length === 1 ? (locks[0] as Lock) : new JointLock(locks)
}

/** The single locks behind a lock, such as the slots of a weighted caller. */
export function partsOf(lock: Lock): readonly Lock[] {
  return lock instanceof JointLock ? lock.parts : [lock]
}

class JointLock extends GrantedLock {
  static {
    shareClass('JointLock', JointLock)
  }

  readonly parts: readonly Lock[]
  readonly #lost = new ContextAbortController()

  constructor(parts: readonly Lock[]) {
    super(parts[0]?.handle as LockRecord)
    this.parts = parts
    for (const { signal } of parts) abortWith(this.#lost, signal)
  }

  override get held(): boolean {
    return this.parts.every(({ held }) => held)
  }

  override get signal(): AbortSignal {
    // This may be the program's first access after a stall. `held` checks the leases.
    void this.held
    return this.#lost.signal
  }

  override assertHeld(): void {
    for (const part of this.parts) part.assertHeld()
  }

  override convert(): Promise<void> {
    return Promise.reject(new TypeError('a lock on several slots cannot be converted'))
  }

  override async unlock(options?: UnlockOptions): Promise<void> {
    const ends = await Promise.allSettled(this.parts.map((part) => part.unlock(options)))
    for (const end of ends) if (end.status === 'rejected') throw end.reason
  }

  override onBlocking(callback: Parameters<Lock['onBlocking']>[0]): () => void {
    const removers = this.parts.map((part) => part.onBlocking(callback))
    return () => {
      for (const remove of removers) remove()
    }
  }
}
