/** Applies a node's responses to a virtual client's lock table, and notifies the client's behaviour. */
import type { Answer } from '@holdfast/session/internal'
import type { Completion } from '../base/completion.ts'
import type { Client, ClientLock, ClientSetup, OpenCall, PendingCall } from './contract.ts'
import type { ClientLockTable } from './lock-table.ts'

type Caller = Client & { readonly openCalls: Map<number, OpenCall> }

export class ResponseHandler {
  readonly #client: Caller
  readonly #table: ClientLockTable
  readonly #setup: ClientSetup

  constructor(client: Caller, table: ClientLockTable, setup: ClientSetup) {
    this.#client = client
    this.#table = table
    this.#setup = setup
  }

  onAnswer(answer: Answer): void {
    if (answer.kind === 'refused') {
      this.#onRefused(answer)
      return
    }
    const open = this.#client.openCalls.get(answer.call)
    this.#client.openCalls.delete(answer.call)
    if (open?.purge !== undefined) this.#setup.tell.onPurging(open.purge, 'purged')
  }

  #onRefused({ call }: Extract<Answer, { kind: 'refused' }>): void {
    const open = this.#client.openCalls.get(call)
    this.#client.openCalls.delete(call)
    this.#setup.tell.onRefused()
    if (open?.purge !== undefined) this.#setup.tell.onPurging(open.purge, 'refused')
    // The client did not leave the lockspace after all, but it does not use these locks again.
    const dropped = open?.dropped ?? []
    for (const lock of dropped) lock.unlocking = false
    for (const lock of dropped) {
      const isTop = lock.parent === undefined || !dropped.includes(lock.parent)
      if (isTop && this.#client.locks.has(lock.lock)) this.#client.unlock(lock, { subtree: 'with' })
    }
  }

  onCompletion(event: Completion): void {
    const open = this.#client.openCalls.get(event.call)
    this.#client.openCalls.delete(event.call)
    const lock = this.#client.locks.get(event.lock)
    if (lock === undefined) return
    const { pending } = lock
    if (pending?.call === event.call) this.#onEndOfPending(lock, pending, event)
    else if (event.outcome === 'unlocked') {
      this.#setup.tell.onWritten(lock.belief)
      // Unlocking only a lock's descendants keeps the lock itself.
      if (open?.subtree !== 'below') this.#table.drop(lock)
      for (const number of event.also ?? []) this.#table.dropNumber(number)
    } else if (event.outcome === 'unknown') this.#table.drop(lock)
    else if (event.outcome === 'refused') {
      this.#setup.tell.onRefused()
      // The unlock was refused because the lock has children, so the client still holds it.
      if (open?.kind !== 'unlock' || event.code !== 'children' || lock.goesWithTree) return
      lock.unlocking = false
      if (lock.pending === undefined) this.#table.usesAgain(lock)
      this.#setup.behaviour.onKept?.(this.#client, lock)
    }
  }

  #onEndOfPending(lock: ClientLock, pending: PendingCall, event: Completion): void {
    const { behaviour, tell } = this.#setup
    lock.pending = undefined
    if (event.outcome === 'granted') {
      this.#table.granted(lock, pending, event)
      if (!lock.unlocking) behaviour.onGranted(this.#client, lock)
      return
    }
    if (event.outcome === 'refused') tell.onRefused()
    this.#table.failed(lock, pending, event)
    if (!lock.unlocking) behaviour.onDenied(this.#client, lock)
  }
}
