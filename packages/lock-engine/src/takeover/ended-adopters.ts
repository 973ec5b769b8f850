/**
 * Prevents a former holder from resurrecting an orphan that its adopter has unlocked
 * (`../master/adoptions.ts`).
 *
 * In a view change this node may complete an adopter's unlock without a reply from any master. The former
 * holder may not know of the adoption, and would report the orphan to each new master, where it would block
 * others again. Only this node knows that the lock has ended. So it reports the unlock in every view, until
 * the former holder acknowledges (`let-go`) or fails.
 */
import type { NodeId } from '@holdfast/primitives'
import type { HeldLock, KnownTree } from '../holder/lock.ts'
import { type LockId, lockKey } from '../model/lock-id.ts'
import type { Transfer } from '../protocol/transfer.ts'
import type { ViewChange } from './rule.ts'

interface EndedAdopter extends Pick<HeldLock, 'key' | 'number'> {
  readonly adopted: LockId
}

export class EndedAdopters {
  readonly #byFormer = new Map<string, EndedAdopter>()

  /** Call this for a tree without a confirmed master (see `moveTree`). */
  note({ unsent }: KnownTree): void {
    for (const { key, number, unlock, survival } of unsent) {
      const adopted = survival?.adopted
      if (unlock === undefined || adopted === undefined) continue
      this.#byFormer.set(lockKey(adopted), { key, number, adopted })
    }
  }

  onLetGo(holder: NodeId, lock: number): void {
    this.#byFormer.delete(lockKey({ holder, lock }))
  }

  /**
   * Reports each adopter's unlock, without a value, so that the former holder cannot revive the lock. Each report goes to
   * that holder, and to the master that the tree gets if it moves.
   */
  *transfers({ view, lost, newMaster }: ViewChange): Generator<Transfer, void> {
    for (const [former, { key, number: lock, adopted }] of this.#byFormer) {
      if (lost.has(adopted.holder)) {
        this.#byFormer.delete(former)
        continue
      }
      const fields = { key, takenOver: view.epoch, lock, unlock: { invalidate: false }, adopted }
      for (const to of new Set([newMaster(key), adopted.holder])) {
        yield { to, record: { kind: 'final-write', ...fields } }
      }
    }
  }
}
