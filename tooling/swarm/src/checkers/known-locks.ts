/** Collects what an external observer knows of each lock: its session's calls, and the events for them. */

import type { LedgerEntry } from '@holdfast/lock-engine/internal'
import type { Incarnation } from '@holdfast/primitives'
import type { SessionCall } from '@holdfast/session'
import type { LockMode, LockRange } from '@holdfast/session/internal'
import { DefaultMap } from '../base/default-map.ts'
import type { CallFact, EventFact } from '../base/facts.ts'

type AcquiringCall = Extract<SessionCall, { readonly kind: 'request' | 'convert' | 'adopt' }>

type Named = Pick<
  LedgerEntry,
  'lock' | 'resource' | 'parent' | 'owner' | 'alone' | 'mode' | 'range' | 'noDeadlockBlock'
>

export interface KnownLock {
  readonly key: string
  readonly session: string
  /** The party that the lock belongs to. */
  readonly party: string
  readonly owner: string | undefined
  readonly alone: boolean
  readonly space: string
  readonly resource: string
  mode: LockMode | undefined
  range: LockRange | undefined
  pending: AcquiringCall | undefined
  /** True after a call with `noDeadlockBlock`. */
  shielded: boolean
}

export class KnownLocks {
  readonly #processes = new DefaultMap<Incarnation, Map<string, KnownLock>>(() => new Map())
  /** Calls without a completion, oldest first. */
  readonly #open = new Map<string, number>()

  /** When a session last ended with such calls. A slow link keeps them at their masters for a while. */
  abandonedAt = Number.NEGATIVE_INFINITY

  /** The time of the oldest call without a completion. */
  get oldest(): number | undefined {
    for (const at of this.#open.values()) return at
    return undefined
  }

  get(incarnation: Incarnation, session: string | number, lock: number): KnownLock | undefined {
    return this.#processes.get(incarnation)?.get(`${session}/${lock}`)
  }

  /** Returns the locks of all sessions of a process. */
  *of(incarnation: Incarnation): Iterable<KnownLock> {
    yield* this.#processes.get(incarnation)?.values() ?? []
  }

  *all(): Iterable<KnownLock> {
    for (const locks of this.#processes.values()) yield* locks.values()
  }

  onCall({ at, process, session, call }: CallFact): void {
    const { incarnation } = process
    if (call.kind === 'reclaim')
      for (const entry of call.entries) this.#add(incarnation, session, entry, undefined)
    if (call.kind === 'close') this.#closeSession(incarnation, session, at)
    if (call.kind !== 'request' && call.kind !== 'adopt' && call.kind !== 'convert') return
    this.#open.set(`${incarnation}/${session}/${call.call}`, at)
    if (call.kind === 'convert') {
      const lock = this.get(incarnation, session, call.lock)
      if (lock === undefined) return
      lock.pending = call
      lock.shielded ||= call.noDeadlockBlock === true
    } else this.#add(incarnation, session, call, call)
  }

  /** Without `pending` the lock is granted. */
  #add(
    incarnation: Incarnation,
    session: number,
    call: Named,
    pending: AcquiringCall | undefined,
  ): void {
    const locks = this.#processes.of(incarnation)
    const parent = call.parent === undefined ? undefined : locks.get(`${session}/${call.parent}`)
    const { space, name } = call.resource
    const of = `${incarnation}/${session}`
    const alone = call.alone === true
    const ofSession = alone ? `${of}/${call.lock}` : of
    locks.set(`${session}/${call.lock}`, {
      key: `${of}/${call.lock}`,
      session: of,
      party: call.owner === undefined ? ofSession : `=${call.owner}`,
      owner: call.owner,
      alone,
      space,
      resource: `${parent?.resource ?? space}/${name}`,
      mode: pending === undefined ? call.mode : undefined,
      range: pending === undefined ? call.range : undefined,
      pending,
      shielded: call.noDeadlockBlock === true,
    })
  }

  onEvent({ at, process, session, event }: EventFact): void {
    const { incarnation } = process
    if (event.kind === 'closed') this.#closeSession(incarnation, session, at)

    if (event.kind !== 'completion') return
    this.#open.delete(`${incarnation}/${session}/${event.call}`)
    const lock = this.get(incarnation, session, event.lock)
    if (lock === undefined) return
    if (lock.pending?.call === event.call) lock.pending = undefined
    if (event.mode === undefined) return
    lock.mode = event.mode
    lock.range = event.range
  }

  /**
   * Keeps the locks of the closed session: some become orphans, and the masters have all of them for a while.
   */
  #closeSession(incarnation: Incarnation, session: number, at: number): void {
    const prefix = `${incarnation}/${session}/`
    for (const key of this.#open.keys()) {
      if (!key.startsWith(prefix)) continue
      this.#open.delete(key)
      this.abandonedAt = at
    }
  }

  onEnd(incarnation: Incarnation): void {
    for (const key of this.#open.keys()) if (key.startsWith(incarnation)) this.#open.delete(key)
  }
}
