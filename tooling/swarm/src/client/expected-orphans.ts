/**
 * Locks that must become orphans while their client goes on. Such an orphan is doubtful at first. It becomes certain in two ways:
 *
 * - The node has acknowledged an unlock with `orphan`.
 * - A lost persistent lock has come to the next session, and that session's node has answered a later ping.
 */
import type { Incarnation } from '@holdfast/primitives'
import type { SessionEvent } from '@holdfast/session'
import type { Belief } from '../base/facts.ts'
import type { ClientLock, ClientSetup } from './contract.ts'
import type { VirtualSession } from './session.ts'

interface Expected {
  readonly after: 'unlock' | 'loss'
  readonly belief: Belief
  readonly former: Belief
  /** The session to which the lost lock has come, and the number of the client's last call at that moment. */
  came?: { readonly session: VirtualSession; readonly lastCall: number }
}

export class ExpectedOrphans {
  readonly #setup: Pick<ClientSetup, 'tell' | 'now'>
  readonly #locks = new Map<number, Expected>()

  constructor(setup: Pick<ClientSetup, 'tell' | 'now'>) {
    this.#setup = setup
  }

  /** Call this while the client still believes in the lock. With an open call, the mode of the orphan would be unknown. */
  add({ lock, belief, pending }: ClientLock, after: Expected['after']): void {
    if (pending !== undefined || belief.mode === undefined) return
    this.#locks.set(lock, { after, belief: { ...belief }, former: belief })
  }

  /** Takes each event that the present session has read. */
  onEvent(event: SessionEvent, session: VirtualSession, lastCall: number): void {
    const incarnation = session.connection?.incarnation
    if (this.#locks.size === 0 || incarnation === undefined) return
    if (event.kind === 'pong') this.#onPong(event.call, session, incarnation)
    if (event.kind === 'revoking') for (const lock of event.locks) this.#locks.delete(lock)
    const expected = 'lock' in event ? this.#locks.get(event.lock) : undefined
    if (expected?.after === 'loss' && event.kind === 'inherited' && session.isTrusted)
      expected.came = { session, lastCall }
    if (expected?.after !== 'unlock' || event.kind !== 'completion') return
    if (event.outcome === 'unlocked') this.#confirm(expected, incarnation)
    this.#locks.delete(event.lock)
  }

  #onPong(ping: number, session: VirtualSession, incarnation: Incarnation): void {
    for (const [lock, expected] of this.#locks) {
      if (expected.came?.session !== session || ping <= expected.came.lastCall) continue
      this.#locks.delete(lock)
      this.#confirm(expected, incarnation)
    }
  }

  #confirm({ belief, former }: Expected, incarnation: Incarnation): void {
    const { tell, now } = this.#setup
    tell.onOrphanConfirmed({ at: now(), belief, former, certain: true, incarnation })
  }
}
