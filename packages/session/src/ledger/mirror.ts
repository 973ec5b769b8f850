/**
 * Keeps a copy of the ledger where the keepalive thread can read it, as a log of changes (C10 in `failover.md`).
 *
 * Invariant: the copy has each lock that the program relies on, and each sent call that may change one. So a replay
 * of it is a replay by this client, whose answers get lost. It leaves out two kinds of calls that are frequent, and
 * whose effect a poll has, too: a request that is neither persistent nor queued, and the plain unlock of a plain lock.
 */
import type { Instant } from '@holdfast/primitives'
import type { AskedOfLock } from '../contract/session-types.ts'
import type { SessionCall } from '../model/messages.ts'
import type { Ledger, LedgerObserver, OpenCall } from './ledger.ts'
import {
  isFirstCall,
  isGranted,
  isPlainUnlock,
  MIRRORED,
  type MirroredLock,
  type SessionLock,
} from './session-lock.ts'

/** An entry of the log that is not about a lock. */
export type MirrorRecord =
  | ({ readonly kind: 'call'; readonly call: SessionCall } & Pick<OpenCall, 'place' | 'sentAs'>)
  | { readonly kind: 'answered'; readonly call: number }
  | { readonly kind: 'spaces'; readonly spaces: readonly [string, SpaceTerms][] }

type SpaceTerms = NonNullable<ReturnType<Ledger['spaces']['get']>>

/** A later entry for a lock or call replaces the earlier ones. */
export interface MirrorLog {
  /** Without `lock` it is gone. */
  addLock(number: number, lock: MirroredLock | undefined): void
  add(record: MirrorRecord): void
  clear(): void
}

/** The log is written anew when it has this many entries more than twice the ledger's. */
const SLACK = 1_024
const CHANGE_LOCKS: readonly string[] = ['leave-space', 'reserve', 'unreserve']

export class LedgerMirror implements LedgerObserver {
  readonly #ledger: Ledger
  readonly #log: MirrorLog
  readonly #calls = new Set<OpenCall>()
  #locks = 0
  #entries = 0

  constructor(ledger: Ledger, log: MirrorLog) {
    this.#ledger = ledger
    this.#log = log
  }

  onLock(number: number, lock: SessionLock, isKept: boolean = isGranted(lock)): void {
    const wasKept = (lock.bits & MIRRORED) !== 0
    if (!isKept && !wasKept) return
    lock.bits = isKept ? lock.bits | MIRRORED : lock.bits & ~MIRRORED
    this.#locks += Number(isKept) - Number(wasKept)
    this.#entries += 1
    if (isKept || !this.#isEmpty()) this.#log.addLock(number, isKept ? lock : undefined)
  }

  onSent(open: OpenCall): void {
    const { call } = open.asked
    if (open.lock !== undefined && call.kind === 'unlock' && isPlainUnlock(call, open.lock))
      this.onLock(call.lock, open.lock, false)
    else if (mayChangeLocks(open)) this.#addCall(open)
  }

  onSettled(open: OpenCall): void {
    if (open.state === 'queued') this.#addCall(open)
    else if (this.#calls.delete(open)) this.#add({ kind: 'answered', call: open.asked.call.call })
  }

  onSpaces(): void {
    this.#add({ kind: 'spaces', spaces: [...this.#ledger.spaces] })
  }

  #isEmpty(): boolean {
    return this.#locks + this.#calls.size + this.#ledger.spaces.size === 0
  }

  #addCall(open: OpenCall): void {
    open.isMirrored = true
    this.#calls.add(open)
    this.#add({ kind: 'call', call: open.asked.call, place: open.place, sentAs: open.sentAs })
  }

  #add(record: MirrorRecord): void {
    this.#entries += 1
    this.#log.add(record)
  }

  /** Call this after each change, before the thread may read the log. */
  compact(): void {
    if (this.#entries === 0) return
    const { grantedCount, callCount } = this.#ledger
    const isLong = this.#entries > 2 * (grantedCount + callCount) + SLACK
    if (isLong || (this.#locks === 0 && this.#isEmpty())) this.rewrite()
  }

  rewrite(): void {
    this.#log.clear()
    this.#entries = 0
    if (this.#isEmpty()) return
    const { locks } = this.#ledger
    this.onSpaces()
    for (const number of locks.keys()) {
      const lock = locks.get(number) as SessionLock
      if ((lock.bits & MIRRORED) !== 0) this.onLock(number, lock)
    }
    for (const open of [...this.#calls]) this.#addCall(open)
  }
}

function mayChangeLocks({ asked: { call }, lock }: OpenCall): boolean {
  if (lock === undefined) return CHANGE_LOCKS.includes(call.kind)
  return call.kind !== 'request' || call.persistent === true
}

/** Collects the entries of a log, and turns them into a ledger again. */
export class MirrorReader implements MirrorLog {
  readonly #locks = new Map<number, MirroredLock>()
  readonly #calls = new Map<number, Extract<MirrorRecord, { readonly kind: 'call' }>>()
  #spaces: readonly [string, SpaceTerms][] = []

  addLock(number: number, lock: MirroredLock | undefined): void {
    if (lock === undefined) this.#locks.delete(number)
    else this.#locks.set(number, lock)
  }

  add(record: MirrorRecord): void {
    if (record.kind === 'call') this.#calls.set(record.call.call, record)
    else if (record.kind === 'answered') this.#calls.delete(record.call)
    else this.#spaces = record.spaces
  }

  clear(): void {
    this.#locks.clear()
    this.#calls.clear()
  }

  /** `shiftMs` turns a time of the program into one of the reader. */
  restore(ledger: Ledger, shiftMs: Instant): void {
    for (const [space, terms] of this.#spaces) ledger.spaces.set(space, terms)
    const add = (number: number): void => {
      const lock = this.#locks.get(number)
      if (lock === undefined || !this.#locks.delete(number)) return
      if (lock.rare?.parent !== undefined) add(lock.rare.parent)
      ledger.restore(number, { ...lock, since: Math.floor(lock.since + shiftMs) })
    }
    for (const number of this.#locks.keys()) add(number)
    for (const { call, place } of [...this.#calls.values()].sort((a, b) => a.sentAs - b.sentAs)) {
      // The cancel of a request that the log leaves out has no lock.
      if ('lock' in call && !isFirstCall(call) && !ledger.locks.get(call.lock)) continue
      const open = ledger.add({ kind: 'call', call } as AskedOfLock)
      ledger.markSent(open)
      open.place = place && { ...place, since: place.since + shiftMs }
    }
  }
}
