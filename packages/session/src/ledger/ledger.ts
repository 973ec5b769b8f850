/**
 * The client's state of one session: its locks, open lockspaces and unanswered calls. It produces the
 * program's completions and lock events, and is replayed to the next node after a failover.
 */
import type { Instant } from '@holdfast/primitives'
import { invariant, NumberMap, Queue } from '@holdfast/primitives/internal'
import type { SessionOutput } from '../contract/inputs-outputs.ts'
import type {
  Answer,
  Asked,
  AskedOfLock,
  CompletionEvent,
  Event,
  LockListener,
} from '../contract/session-types.ts'
import type { LockEnd, SessionEnd } from '../model/end-reasons.ts'
import type { LockCall, PlainCall, SessionEvent } from '../model/messages.ts'
import { answersTo, endedLost, endedWithSession, isOfLock, withoutNoted } from './completions.ts'
import {
  applyParams,
  type Carrier,
  isFirstCall,
  isGranted,
  isOfParty,
  isPlainUnlock,
  linksOf,
  type MirroredLock,
  noteConverted,
  noteGranted,
  pathOf,
  SessionLock,
} from './session-lock.ts'

export type OpenSpace = Extract<PlainCall, { readonly kind: 'open-space' }>

/**
 * A call of the program that has not ended. A call's records are classes: after a burst V8 would allocate object
 * literals in the old generation (pretenuring), where each keeps all that it refers to until a full collection.
 */
export class OpenCall {
  asked: Asked
  /** Absent when the call names no lock of the session, or asks for a number that is taken. */
  readonly lock: SessionLock | undefined
  /** `queued`: the call is waiting in a queue at its master. */
  state: 'unsent' | 'sent' | 'queued' | 'ended' = 'unsent'
  place: { readonly place: number; readonly since: Instant } | undefined
  /** The link that carries it. Absent for the home. */
  sender: Carrier | undefined
  /** Why the machine keeps the call from waiting. Unless it is granted, it ends with `deadlock`. */
  deadlock?: string
  /** True if the keepalive thread's copy of the ledger has the call. */
  isMirrored = false
  /** The scheduler's entry for its tree, while that counts the call as unsettled. */
  tree: object | undefined
  /** Its place among the sent calls. */
  sentAs = 0
  before: OpenCall | undefined
  behind: OpenCall | undefined

  constructor(asked: Asked, lock: SessionLock | undefined) {
    this.asked = asked
    this.lock = lock
  }
}

class Completed {
  declare readonly kind: 'completed'
  declare readonly asked: AskedOfLock
  declare readonly completion: CompletionEvent

  constructor(asked: AskedOfLock, completion: CompletionEvent) {
    this.kind = 'completed'
    this.asked = asked
    this.completion = completion
  }
}

export type Answered = Extract<SessionOutput, { readonly kind: 'answered' }>

export interface LedgerContext {
  put(output: SessionOutput): void
  /** Instead of `put`, for a call that names no lock. */
  onAnswered(output: Answered): void
  /** A call has been answered or queued, so the next one may be sent. */
  onSettled(open: OpenCall, was: OpenCall['state']): void
}

/** Hears of each change that a replay would show. */
export interface LedgerObserver {
  onLock(number: number, lock: SessionLock, isGranted?: boolean): void
  /** Called before the call is sent. */
  onSent(open: OpenCall): void
  /** The call has been queued, or has ended and `isMirrored`. */
  onSettled(open: OpenCall): void
  onSpaces(): void
}

export const LEFT: LockEnd = { reason: 'lockspace-left' }
const NOT_REPEATED: readonly string[] = ['purge', 'revoke', 'order']
const NO_NAME = { space: '', name: '' }

export class Ledger {
  readonly locks: NumberMap<SessionLock> = new NumberMap()
  readonly calls: NumberMap<OpenCall> = new NumberMap()
  readonly spaces: Map<string, Pick<OpenSpace, 'attributes' | 'lifecycle'>> = new Map()
  /** The size of `calls`. */
  callCount = 0
  /** How many locks the program holds. */
  heldCount = 0
  /** The same with those that are `unlocking`. */
  grantedCount = 0
  /** The held child locks of the session's own party, by path and number. Absent before `indexParty`. */
  partyChildren: Map<string, Map<number, SessionLock>> | undefined
  mirror: LedgerObserver | undefined
  readonly #context: LedgerContext
  /** The sent calls that may have had their effect, and whose second attempt could hit something else. */
  readonly unrepeatable: Set<OpenCall> = new Set()
  sentTotal = 0
  readonly #sent = new Queue<OpenCall>()
  #cursor: OpenCall | undefined
  #sentCount = 0

  constructor(context: LedgerContext) {
    this.#context = context
  }

  /** True when no master can have anything that the client needs: it has no lock, and no call on one is under way. */
  get isEmpty(): boolean {
    return this.grantedCount + this.#sentCount === 0
  }

  /** The unanswered calls after the first `total` sent, newest first. No call may end between two steps. */
  *sentAfter(total: number): Generator<OpenCall, void> {
    for (let open = this.#sent.last; open && open.sentAs > total; open = open.before) yield open
  }

  /** The unanswered ones of the first `total` calls sent, in that order. Calls may end between two steps. */
  *sentCalls(total: number): Generator<OpenCall, void> {
    for (let open = this.#sent.first; open && open.sentAs <= total; open = this.#cursor) {
      this.#cursor = open.behind
      yield open
    }
  }

  // --- calls ---------------------------------------------------------------------------------------

  add(asked: Asked): OpenCall {
    const { call, listener } = asked as AskedOfLock
    let lock = 'lock' in call ? this.locks.get(call.lock) : undefined
    if (call.kind === 'request' || call.kind === 'adopt') {
      const parent = call.parent === undefined ? undefined : this.locks.get(call.parent)
      lock = lock === undefined ? new SessionLock(call.resource, listener, parent) : undefined
      if (lock !== undefined) this.locks.set(call.lock, lock)
    }
    const open = new OpenCall(asked, lock)
    this.calls.set(call.call, open)
    this.callCount += 1
    return open
  }

  /** Only this and `#settle` change the state of a call, so the counts of the locks follow from the states. */
  markSent(open: OpenCall): void {
    const { call } = open.asked
    open.state = 'sent'
    this.sentTotal += 1
    open.sentAs = this.sentTotal
    this.mirror?.onSent(open)
    this.#sent.addLast(open)
    this.#count(open, 1)
    if (open.lock ? call.kind === 'unlock' && call.orphan : NOT_REPEATED.includes(call.kind))
      this.unrepeatable.add(open)
  }

  #settle(open: OpenCall, state: 'queued' | 'ended'): void {
    const was = open.state
    this.#count(open, -1)
    open.state = state
    if (state === 'queued') this.#count(open, 1)
    else if (this.calls.delete(open.asked.call.call)) this.callCount -= 1
    if (state === 'ended' && was !== 'ended' && open.sentAs > 0) {
      if (open === this.#cursor) this.#cursor = open.behind
      this.#sent.remove(open)
      if (this.unrepeatable.size > 0) this.unrepeatable.delete(open)
    }
    if (state === 'ended' && open.isMirrored) this.mirror?.onSettled(open)
    this.#context.onSettled(open, was)
  }

  #count({ asked, lock, state }: OpenCall, change: 1 | -1): void {
    if (lock === undefined || state === 'unsent' || state === 'ended') return
    const { call, isDown } = asked as AskedOfLock
    this.#sentCount += change
    if (isDown && state === 'sent') linksOf(lock).downs += change
    if (call.kind === 'unlock' && call.subtree !== undefined) linksOf(lock).treeUnlocks += change
    if (state === 'queued') linksOf(lock).queued = change > 0 ? call : undefined
    else lock.inFlight += change
    for (let above = lock.links?.parent; above !== undefined; above = above.links?.parent) {
      if (state === 'queued') linksOf(above).queuedBelow += change
      else above.inFlight += change
    }
  }

  // --- events --------------------------------------------------------------------------------------

  onEvent(event: SessionEvent, now: Instant): void {
    if (event.kind === 'completion') this.#onCompletion(event, now)
    else if (event.kind === 'queued') this.#onQueued(event, now)
    else if (event.kind === 'blocking') this.#onBlocking(event)
    else if (event.kind === 'lost') this.#drop(event.lock, LEFT)
    else if (event.kind === 'failing-over') for (const call of event.doubts ?? []) this.#doubt(call)
    else if ('call' in event && event.kind !== 'pong') this.#onAnswer(event as Answer)
  }

  #onCompletion(end: CompletionEvent, now: Instant): void {
    const open = this.calls.get(end.call)
    if (open === undefined || !('lock' in open.asked.call)) return
    const asked = open.asked as AskedOfLock
    const { call } = asked
    const { lock } = open
    const { outcome } = end
    this.#settle(open, 'ended')
    if (lock !== undefined && lock.state !== 'gone') this.#apply(lock, call, end, now)
    // The copy has lost a lock with its plain unlock, which may have failed. A conversion changes it.
    if (lock?.state !== 'gone' && lock && !isFirstCall(call)) this.mirror?.onLock(call.lock, lock)
    if (call.kind === 'unlock' && end.also !== undefined)
      for (const below of end.also) this.#drop(below)
    const reason = outcome === 'denied' || outcome === 'cancelled' ? open.deadlock : undefined
    const completion = reason ? ({ ...end, outcome: 'deadlock', reason } as const) : end
    this.#context.put(new Completed(asked, end.noted ? withoutNoted(completion) : completion))
  }

  #apply(lock: SessionLock, call: LockCall, end: CompletionEvent, now: Instant): void {
    const { outcome } = end
    if (isFirstCall(call)) {
      if (outcome === 'granted') noteGranted(lock, call, end, now)
      this.#setLockState(call.lock, lock, outcome === 'granted' ? 'held' : 'gone')
    } else if (call.kind === 'cancel' || lock.state === 'asked') return
    else if (outcome === 'lost') this.#drop(call.lock, LEFT)
    else if (call.kind === 'unlock') {
      const isGone = outcome === 'unlocked' || outcome === 'unknown'
      if (isGone && call.subtree !== 'below') this.#drop(call.lock)
    } else if (outcome === 'unlocked') this.#drop(call.lock, undefined, 'unlocking')
    else noteConverted(lock, call, end, now)
  }

  #onQueued({ call: number, place }: Event<'queued'>, now: Instant): void {
    const open = this.calls.get(number)
    if (open?.lock === undefined) return
    this.#settle(open, 'queued')
    if (place !== undefined) open.place = { place, since: open.place?.since ?? now }
    this.mirror?.onSettled(open)
    if (open.asked.call.kind !== 'convert') return
    applyParams(open.lock, open.asked.call)
    this.mirror?.onLock(open.asked.call.lock, open.lock)
  }

  #onBlocking(event: Event<'blocking'>): void {
    const { state, listener } = this.locks.get(event.lock) ?? {}
    if (state === 'held') this.#context.put({ ...event, listener })
  }

  #onAnswer(answer: Answer): void {
    const open = this.calls.get(answer.call)
    if (open === undefined) return
    const { asked } = open
    if (isOfLock(asked) || !answersTo(asked.call, answer)) return
    this.#settle(open, 'ended')
    if (answer.kind === 'space') this.#onSpace(asked.call, answer)
    this.#context.onAnswered({ kind: 'answered', asked, answer })
  }

  #onSpace(call: PlainCall, { space, attributes }: Event<'space'>): void {
    if (call.kind === 'leave-space') this.spaces.delete(space)
    if (call.kind === 'open-space' && attributes !== undefined) {
      const lifecycle = call.lifecycle === true || this.spaces.get(space)?.lifecycle === true
      this.spaces.set(space, { attributes, lifecycle })
    }
    this.mirror?.onSpaces()
  }

  #doubt(call: number): void {
    const open = this.calls.get(call)
    if (open !== undefined) this.#abandon(open, endedLost(open.asked))
  }

  #abandon(open: OpenCall, output: SessionOutput): void {
    this.#settle(open, 'ended')
    if (output.kind === 'answered') this.#context.onAnswered(output)
    else this.#context.put(output)
  }

  // --- locks ---------------------------------------------------------------------------------------

  /** True if the node has said that this adopted lock has no owner. It says so only to a session that can fail over. */
  isOwnerless(number: number): boolean {
    const rare = this.locks.get(number)?.rare
    return rare?.noted !== undefined && rare.owner === undefined
  }

  /** Adds a lock that the node has granted without a call. */
  hold(number: number, listener: LockListener): void {
    const { resource = NO_NAME, parentNumber } = listener
    const parent = parentNumber === undefined ? undefined : this.locks.get(parentNumber)
    const lock = new SessionLock(resource, listener, parent)
    this.locks.set(number, lock)
    this.#setLockState(number, lock, 'held')
  }

  /** Adds a lock of the ledger in another thread, after its parent. */
  restore(number: number, { resource, state, ...fields }: MirroredLock): void {
    const parent =
      fields.rare?.parent === undefined ? undefined : this.locks.get(fields.rare.parent)
    const lock = Object.assign(new SessionLock(resource, undefined, parent), fields)
    this.locks.set(number, lock)
    this.#setLockState(number, lock, state)
  }

  /** Removes a lock without notifying the program. */
  letGo(number: number): void {
    const lock = this.locks.get(number)
    if (lock !== undefined) this.#setLockState(number, lock, 'gone')
  }

  #setLockState(number: number, lock: SessionLock, state: SessionLock['state']): void {
    const was = lock.state
    lock.state = state
    this.heldCount += Number(state === 'held') - Number(was === 'held')
    const isGranted = state === 'held' || state === 'unlocking'
    const change = Number(isGranted) - Number(was === 'held' || was === 'unlocking')
    this.grantedCount += change
    if (lock.links?.parent !== undefined) linksOf(lock.links.parent).grantedChildren += change
    invariant(this.heldCount >= 0, 'a lock stops being held only once')
    if (state === 'gone') this.locks.delete(number)
    if (this.partyChildren !== undefined) this.#index(number, lock)
    this.mirror?.onLock(number, lock, isGranted)
  }

  indexParty(): void {
    this.partyChildren = new Map()
    for (const number of this.locks.keys()) this.#index(number, this.locks.get(number))
  }

  #index(number: number, lock: SessionLock | undefined): void {
    if (lock?.links?.parent === undefined || !isOfParty(lock)) return
    const key = pathOf(lock)
    const locks = this.partyChildren?.get(key) ?? new Map()
    if (lock.state === 'held') this.partyChildren?.set(key, locks.set(number, lock))
    else if (locks.delete(number) && locks.size === 0) this.partyChildren?.delete(key)
  }

  /** Without `end` the program has unlocked it. */
  #drop(number: number, end?: LockEnd, state: 'unlocking' | 'gone' = 'gone'): void {
    const lock = this.locks.get(number)
    if (lock === undefined || !isGranted(lock)) return
    const { listener } = lock
    if (lock.state === 'held')
      this.#context.put(
        end
          ? { kind: 'lost', end, lock: number, listener }
          : { kind: 'unlocked', lock: number, listener },
      )
    this.#setLockState(number, lock, state)
  }

  /**
   * Reports locks that an operator revokes as lost. Their calls complete at once, so their later events are ignored.
   * The granted ones stay until `letGo`, so that a failover keeps them for the work that still runs.
   */
  revokeLocks(numbers: ReadonlySet<number>, detail: string): void {
    for (const number of numbers) this.#drop(number, { reason: 'revoked', detail }, 'unlocking')
    for (const open of this.calls.values()) {
      const { asked } = open
      if (isOfLock(asked) && numbers.has(asked.call.lock))
        this.#abandon(open, endedLost(asked, detail))
    }
    for (const number of numbers) if (this.locks.get(number)?.state === 'asked') this.letGo(number)
  }

  /**
   * The session has ended. Every lost lock is reported before anything else. With `completesUnlocks`, a lock whose
   * plain unlock has been sent counts as unlocked.
   */
  endAll(end: SessionEnd, completesUnlocks = false): void {
    const unlocks = new Map(completesUnlocks ? this.#sentPlainUnlocks() : [])
    for (const number of this.locks.keys()) if (!unlocks.has(number)) this.#drop(number, end)
    for (const [lock, call] of unlocks)
      this.#onCompletion({ kind: 'completion', call, lock, outcome: 'unlocked' }, 0)
    for (const open of this.calls.values()) this.#abandon(open, endedWithSession(open.asked))
    this.locks.clear()
  }

  *#sentPlainUnlocks(): Generator<[lock: number, call: number], void> {
    for (const { asked, lock } of this.sentAfter(0)) {
      const { call } = asked
      if (call.kind === 'unlock' && lock?.state === 'held' && isPlainUnlock(call, lock))
        yield [call.lock, call.call]
    }
  }
}
