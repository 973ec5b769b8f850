/** Locks that their client has unlocked with `orphan`. Such an orphan is doubtful until the node has acknowledged the call. */
import type { Incarnation } from '@holdfast/primitives'
import type { Completion } from '../base/completion.ts'
import type { Belief } from '../base/facts.ts'
import type { ClientLock, ClientSetup } from './contract.ts'

export class ExpectedOrphans {
  readonly #setup: Pick<ClientSetup, 'tell' | 'now'>
  readonly #locks = new Map<number, { readonly belief: Belief; readonly former: Belief }>()

  constructor(setup: Pick<ClientSetup, 'tell' | 'now'>) {
    this.#setup = setup
  }

  /** Call this while the client still believes in the lock. With an open call, the mode of the orphan would be unknown. */
  add({ lock, belief, pending }: ClientLock): void {
    if (pending === undefined && belief.mode !== undefined)
      this.#locks.set(lock, { belief: { ...belief }, former: belief })
  }

  onCompletion({ lock, outcome }: Completion, incarnation: Incarnation): void {
    const { tell, now } = this.#setup
    const expected = this.#locks.get(lock)
    this.#locks.delete(lock)
    if (expected !== undefined && outcome === 'unlocked')
      tell.onOrphanConfirmed({ at: now(), ...expected, certain: true, incarnation })
  }
}
