/** Collects what an observer outside knows of each lock: the calls of its session, and the events for them. */

import type { Incarnation } from '@holdfast/primitives'
import type { LockMode, LockRange, SessionCall, SessionEvent } from '@holdfast/session'
import type { CallFact, EventFact } from '../base/facts.ts'
import { Records } from '../base/records.ts'

type Wanting = Extract<SessionCall, { readonly kind: 'request' | 'convert' | 'adopt' }>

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
  pending: Wanting | undefined
  /** True after a call with `noDeadlockBlock`. */
  shielded: boolean
}

const FIRST_RESTORED = 1_000_000_000

interface Former {
  readonly incarnation: Incarnation
  readonly session: number
}

export class KnownLocks {
  readonly #processes = new Records<Incarnation, Map<string, KnownLock>>(() => new Map())
  /** Which sessions each session continues. */
  readonly #formers = new Map<string, Former[]>()
  readonly #byTicket = new Map<string, Former>()
  /** Calls without a completion, oldest first. */
  readonly #open = new Map<string, number>()

  /** When the last session ended with such calls. A late link keeps them at their masters for a while. */
  abandonedAt = Number.NEGATIVE_INFINITY

  /** The time of the oldest call without a completion. */
  get oldest(): number | undefined {
    for (const at of this.#open.values()) return at
    return undefined
  }

  get(incarnation: Incarnation, session: string | number, lock: number): KnownLock | undefined {
    return this.#processes.get(incarnation)?.get(`${session}/${lock}`)
  }

  /** Returns the locks of one session, or of all sessions of a process. */
  *of(incarnation: Incarnation): Iterable<KnownLock> {
    yield* this.#processes.get(incarnation)?.values() ?? []
  }

  *all(): Iterable<KnownLock> {
    for (const locks of this.#processes.values()) yield* locks.values()
  }

  onCall({ at, process, session, call }: CallFact): void {
    const { incarnation } = process
    if (call.kind === 'ticket' && call.ticket !== undefined)
      this.#byTicket.set(call.ticket, { incarnation, session })
    // A thief has no ticket of the session that it names.
    const former = call.kind === 'continue' ? this.#byTicket.get(call.ticket) : undefined
    if (former !== undefined) {
      const key = `${incarnation}/${session}`
      this.#formers.set(key, [former, ...(this.#formers.get(key) ?? [])])
    }
    if (call.kind === 'close') this.#closeSession(incarnation, session, at)
    if (call.kind !== 'request' && call.kind !== 'adopt' && call.kind !== 'convert') return
    this.#open.set(`${incarnation}/${session}/${call.call}`, at)
    if (call.kind === 'convert') {
      const lock = this.get(incarnation, session, call.lock)
      if (lock === undefined) return
      lock.pending = call
      lock.shielded ||= call.noDeadlockBlock === true
    } else this.#add(incarnation, session, call)
  }

  /** The record of a process has saved sessions. The node restores them under numbers of its own. */
  onRecord(incarnation: Incarnation, record: unknown): void {
    const { saved } = record as { saved?: { sessions: readonly { ticket: string }[] } }
    for (const [at, { ticket }] of saved?.sessions.entries() ?? []) {
      const former = this.#byTicket.get(ticket)
      if (former !== undefined) this.#formers.set(`${incarnation}/${FIRST_RESTORED + at}`, [former])
    }
  }

  #add(
    incarnation: Incarnation,
    session: number,
    call: Extract<Wanting, { readonly kind: 'request' | 'adopt' }>,
  ): void {
    const locks = this.#processes.of(incarnation)
    const parent = call.parent === undefined ? undefined : locks.get(`${session}/${call.parent}`)
    const { space, name } = call.resource
    const of = `${incarnation}/${session}`
    const alone = call.kind === 'request' && call.alone === true
    const ofSession = alone ? `${of}/${call.lock}` : of
    locks.set(`${session}/${call.lock}`, {
      key: `${of}/${call.lock}`,
      session: of,
      party: call.owner === undefined ? ofSession : `=${call.owner}`,
      owner: call.owner,
      alone,
      space,
      resource: `${parent?.resource ?? space}/${name}`,
      mode: undefined,
      range: undefined,
      pending: call,
      shielded: call.kind === 'request' && call.noDeadlockBlock === true,
    })
  }

  onEvent({ at, process, session, event }: EventFact): void {
    const { incarnation } = process
    if (event.kind === 'closed') this.#closeSession(incarnation, session, at)
    if (event.kind === 'inherited') this.#inherit(incarnation, session, event)
    if (event.kind !== 'completion') return
    this.#open.delete(`${incarnation}/${session}/${event.call}`)
    const lock = this.get(incarnation, session, event.lock)
    if (lock === undefined) return
    if (lock.pending?.call === event.call) lock.pending = undefined
    if (event.mode === undefined) return
    lock.mode = event.mode
    lock.range = event.range
  }

  #inherit(
    incarnation: Incarnation,
    session: number,
    { lock, mode, range }: Extract<SessionEvent, { readonly kind: 'inherited' }>,
  ): void {
    const moved = this.arriving(incarnation, session, lock)
    if (moved === undefined) return
    this.#processes.of(incarnation).set(`${session}/${lock}`, { ...moved, mode, range })
  }

  /** A lock of a former session, as the next session has it. Only the party may differ, when that is the session. */
  arriving(
    incarnation: Incarnation,
    session: string | number,
    lock: number,
  ): KnownLock | undefined {
    const of = `${incarnation}/${session}`
    const former = this.#findFormer(of, lock)
    if (former === undefined) return undefined
    const key = `${of}/${lock}`
    const ofSession = former.alone ? key : of
    const party = former.owner === undefined ? ofSession : former.party
    return { ...former, key, session: of, party, pending: undefined }
  }

  /** Finds the same lock in the latest session that this one continues. */
  #findFormer(session: string, lock: number, seen = new Set<string>()): KnownLock | undefined {
    if (seen.has(session)) return undefined
    seen.add(session)
    for (const { incarnation: process, session: number } of this.#formers.get(session) ?? []) {
      // The former session may have got the lock from an earlier one, and never have heard of it.
      const former =
        this.get(process, number, lock) ?? this.#findFormer(`${process}/${number}`, lock, seen)
      if (former !== undefined) return former
    }
    return undefined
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
