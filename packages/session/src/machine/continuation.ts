/**
 * Lets a session continue another one of the same program, so that locks survive a broken connection and
 * the restart of a node. Each session has one such object for both roles: as a *former* session, and as an *heir*.
 * This object also drives the session's backups (`backed-locks.ts`, `backups.ts`) and saved locks (`saved-locks.ts`).
 *
 *   former session    disconnected, or its node leaves ──► adrift: it only pings, and its calls wait
 *   heir              continue ──► inherited, for each lock ──► continued: the former session has ended
 *
 * Invariants:
 *
 * - S1: Between `continue` and its `inherited` event, either node may have a lock. So the lock is trusted only
 *   while both sessions are. Both nodes answer pings meanwhile, so any number of locks has time to move.
 * - S2: Each call ends once: in the former session, or in the heir that has made it again.
 * - S3: `outliveMs` is how long a node keeps the locks of a broken connection. With 0 the session ends with its connection.
 */
import type { Instant, NumberMap } from '@holdfast/primitives'
import type { SessionEnd } from '../ends.ts'
import type { LockCall } from '../messages.ts'
import { BackedLocks } from './backed-locks.ts'
import { Backups } from './backups.ts'
import { endOf, endsTree, givenUp, isOfLock, toEnd } from './call-ends.ts'
import type { ContinuationOptions, ContinuationServices } from './continuation-services.ts'
import { Doubts } from './doubts.ts'
import { EarlyCalls } from './early-calls.ts'
import { FormerSessions } from './former-sessions.ts'
import { InheritedCalls } from './inherited-calls.ts'
import { byCall, resumed } from './lost-answers.ts'
import { LostLocks } from './lost-locks.ts'
import type { SurvivalOptions } from './machine-face.ts'
import { MovingLocks } from './moving-locks.ts'
import { addLocksBelow } from './revocation.ts'
import { SavedLocks } from './saved-locks.ts'
import type {
  Asked,
  CompletionEvent,
  Credentials,
  Event,
  FormerSession,
  MovedLock,
  SessionInput,
  Trusted,
} from './session-words.ts'
import { UnwantedLocks } from './unwanted-locks.ts'
import { Withdrawals } from './withdrawals.ts'

export class Continuation implements FormerSession {
  isAdrift = false
  isSaved = false
  readonly saved: SavedLocks
  readonly lost: LostLocks
  readonly doubts: Doubts = new Doubts()
  readonly repeated: Set<number> = new Set()
  /** True when the node has begun to move the locks. */
  #isMoving = false
  /** Why the node has freed the locks of this session. Then only their backups are left. */
  freedBy: SessionEnd | undefined
  readonly #services: ContinuationServices
  readonly #survival: SurvivalOptions | undefined
  readonly backed: BackedLocks | undefined
  readonly backups: Backups
  readonly #moving: MovingLocks
  readonly #calls: InheritedCalls
  readonly #unwanted: UnwantedLocks
  readonly #formers = new FormerSessions((call) => {
    // An adrift session must not take locks any more: the next one asks for them.
    if (!this.isAdrift) this.#services.send(call)
  })
  /** Absent until the node leaves. */
  #withdrawals: Withdrawals | undefined
  readonly #early = new EarlyCalls()
  /** Sessions to continue as soon as this one is trusted. Before that, S1 would end their trust. */
  readonly #deferred: FormerSession[] = []
  #session: string | undefined
  isLeaving = false
  #isConnected = true
  #isAnswered = false

  constructor(services: ContinuationServices, options: ContinuationOptions) {
    const { survival, backups } = options
    this.#services = services
    this.#survival = survival
    if (backups !== undefined) this.backed = new BackedLocks(services, backups)
    this.backups = new Backups(services)
    this.lost = new LostLocks(services)
    this.saved = new SavedLocks(services, options, this.lost)
    this.#calls = new InheritedCalls(services)
    this.#unwanted = new UnwantedLocks(services, this.lost)
    this.#moving = new MovingLocks(services.held, services.pending)
  }

  handle(input: SessionInput, now: Instant): void {
    if (input.kind === 'disconnected') this.onDisconnected(input, now)
    else if (input.kind === 'continue') this.#continue(input.former, now)
    else if (input.kind === 'second') this.backed?.onSecond(input.isOpen, now)
    else if (input.kind === 'tick') this.backed?.backUpYoung(this.#backable === undefined, now)
    else if (input.kind === 'back-up-now') this.#backable?.hurry(input.locks)
    else if (input.kind === 'back-up') this.backups.ask(input.former, input.locks)
    else if (input.kind === 'drop-backups') this.backups.drop(input.locks, input)
    // The heir of an adrift session may use a backup, whatever this input says.
    else if (input.kind === 'no-backups' && !this.isAdrift) this.backed?.onNone(input.locks)
    else if (input.kind === 'backup-blocks') this.backed?.onBlocks(input.lock)
    else if (input.kind === 'abandoned') this.#onAbandoned(input.reason)
  }

  #onAbandoned(detail: string): void {
    if (this.isAdrift) this.#services.end({ reason: 'connection-lost', detail })
    else this.#withdrawals?.free()
  }

  onEvent(event: Event<'leaving' | 'moving' | 'continued' | 'closed'>, now: Instant): void {
    if (event.kind === 'leaving') this.#onLeaving(event, now)
    else if (event.kind === 'moving') this.#isMoving = true
    else if (event.kind === 'closed') this.#onClosed(event, now)
    else this.#onContinued(event.call, event.isKnown, now)
  }

  // --- the former session -------------------------------------------------------------------------

  /** Why the locks of an adrift session are lost. */
  get whyLost(): SessionEnd | undefined {
    return this.isAdrift ? (this.freedBy ?? NOT_CONTINUED) : undefined
  }

  /** True when the node keeps the locks after the connection has ended. */
  get outlives(): boolean {
    return this.#survival !== undefined && (this.#survival.outliveMs > 0 || this.#isMoving)
  }

  get pings(): boolean {
    const { held, pending } = this.#services
    return !this.isAdrift || (this.#isConnected && held.size + pending.size > 0)
  }

  /** Call this with each ping. Looks for locks that should have a backup. */
  look(now: Instant): void {
    this.#backable?.look(now)
  }

  /** Absent while locks move. A call that has waited for the end of a backup goes out at once, and would skip `#early`. */
  get #backable(): BackedLocks | undefined {
    const isMoving = this.isLeaving || this.isAdrift || this.#early.fresh.size > 0
    return isMoving || this.#formers.hasUnasked ? undefined : this.backed
  }

  /** The session does not have this lock any more. */
  left(lock: number): void {
    this.backed?.left(lock)
    this.backups.left(lock)
    this.saved.left(lock)
  }

  /** The session has ended. */
  end({ reason }: SessionEnd): void {
    if (reason !== 'continued') for (const former of this.#formers.all) former.doubts.onHeirLost()
    this.lost.add(this.#services.held.keys().filter((lock) => !this.backups.has(lock)))
    this.backed?.end()
    this.#services.trust.forget(Number.POSITIVE_INFINITY)
    for (const former of this.#formers.all) this.#services.put({ kind: 'continued', former }) // S1
  }

  get hadBackups(): boolean {
    return this.backups.wereAsked
  }

  get credentials(): Credentials | undefined {
    if (this.#session === undefined || this.#survival === undefined) return undefined
    return { session: this.#session, ticket: this.#survival.ticket }
  }

  onOpened({ session, saves }: Event<'opened'>): void {
    this.#session = session
    if (this.#survival === undefined) return
    if (saves === true) this.saved.onOffered()
    const call = { kind: 'ticket', call: this.#services.nextNumber(), ...this.#survival } as const
    this.#services.put({ kind: 'send', call })
  }

  /** True when the call must wait: for the heir, for the end of a backup, or for locks that are still to come. */
  holdsBack(asked: Asked): boolean {
    this.#moving.add(asked)
    if (this.isAdrift || this.#withdrawals?.holdsBack(asked.call) === true) return true
    if (this.backed?.holdsBack(asked) === true) return true
    const { call } = asked
    if (call.kind === 'unlock' && this.#formers.hasUnasked && this.repeated.has(call.lock))
      this.#early.fresh.add(call.lock)
    return isOfLock(asked) && this.#early.holdsBack(asked)
  }

  /** True when the program must not hear the completion, because the heir ends the call. */
  keeps(call: LockCall, completion: CompletionEvent): boolean {
    return this.#withdrawals?.keeps(call, completion) === true
  }

  /** The held locks stay for the moment. */
  #onLeaving(event: Event<'leaving'>, now: Instant): void {
    this.isLeaving = true
    this.#services.put({ kind: 'leaving', forMs: event.forMs })
    if (this.#survival === undefined) return
    this.#withdrawals ??= new Withdrawals({ ...this.#services, doubts: this.doubts }, event, now)
  }

  #onClosed(event: Event<'closed'>, now: Instant): void {
    // A program that has blocked reads this late. It goes on with its backups, unless an operator forbids that.
    if (this.freedBy !== undefined && event.reason !== 'revoked') return
    const isContinued = event.reason === 'continued' && this.#survival !== undefined
    const { keptMs } = event
    this.isSaved = keptMs !== undefined && this.#services.trust.outlast(keptMs, now)
    const isKept = event.reason === 'node-stopped' && (this.outlives || this.isSaved)
    if (isContinued || isKept) this.#drift(event.reason)
    else if (event.reason === 'node-stopped') this.#endOrUseBackups(toEnd(event), now)
    else if (event.reason === 'revoked') this.#services.stop(toEnd(event))
    else this.#services.end(toEnd(event))
  }

  onDisconnected({ reason, isOwn }: { reason: string; isOwn?: boolean }, now: Instant): void {
    const { held, pending } = this.#services
    const end = { reason: 'connection-lost', detail: reason } as const
    const isMoving = this.isAdrift || this.#isMoving || this.#formers.isWaiting
    const isSaved = !isMoving && this.saved.outlast(end, isOwn === true, now)
    const mayHaveLocks = held.size + pending.size > 0 || this.#formers.isWaiting
    this.isSaved ||= isSaved
    if (isSaved || (this.outlives && mayHaveLocks)) this.#drift(reason)
    else this.#endOrUseBackups(end, now)
  }

  #endOrUseBackups(end: SessionEnd, now: Instant): void {
    if (this.freedBy === undefined && !this.useBackups(end, now)) this.#services.end(end)
  }

  /**
   * Lets the second session go on with the locks that have a backup. The others are lost at once. Returns false when
   * there is no backup, or when an operator has ended the session.
   */
  useBackups(end: SessionEnd, now: Instant): boolean {
    if (this.isAdrift || this.backed?.isEmpty !== false || end.reason === 'revoked') return false
    this.freedBy = end
    this.#services.trust.forget(now)
    this.#drift(end.detail ?? end.reason)
    return true
  }

  #drift(reason: string): void {
    this.#isConnected = false
    this.release()
    this.#services.put({ kind: 'adrift', reason })
  }

  release(heir?: Trusted): void {
    if (heir !== undefined) this.#services.trust.limitBy(heir) // S1
    this.isAdrift = true
    this.#services.put({ kind: 'room' })
  }

  readonly holds = (lock: number): boolean => this.#services.held.has(lock)

  take(lock: number): MovedLock | undefined {
    const isOlder = this.#isAnswered && this.repeated.has(lock) && this.holds(lock)
    return isOlder || this.backups.has(lock) ? undefined : this.#moving.take(lock)
  }

  noteAnswered(): void {
    this.#isAnswered = true
  }

  addLocksBelow(gone: Set<number>): void {
    addLocksBelow(gone, this.#services)
  }

  takeIndependent(): readonly MovedLock[] {
    // The node moves these itself, with their grants.
    return this.#moving.takeIndependent((lock) => this.#withdrawals?.isPlaced(lock) === true)
  }

  takeBelow(parents: NumberMap<unknown>): readonly MovedLock[] {
    return this.#moving.takeBelow(parents, (call) => this.doubts.has(call))
  }

  leave(isKnown: boolean): readonly Asked[] {
    const { held, pending } = this.#services
    const again: Asked[] = []
    const left = held.keys()
    const given = givenUp(pending.values())
    for (const asked of pending.values()) {
      const { call } = asked
      const outcome = this.doubts.has(call) ? undefined : endOf(call, given)
      if (outcome === 'again') {
        pending.delete(call.call)
        again.push(asked)
      } else if (isKnown && outcome !== undefined && 'lock' in call) {
        const named = { kind: 'completion', call: call.call, lock: call.lock } as const
        const also = endsTree(call) ? left.filter((lock) => lock !== call.lock) : []
        this.#services.complete({ ...named, outcome, also })
      }
    }
    this.#services.end(this.freedBy ?? { reason: isKnown ? 'continued' : 'connection-lost' })
    return again
  }

  // --- the heir -----------------------------------------------------------------------------

  onTrusted(now: Instant): void {
    if (this.isAdrift) return
    this.#withdrawals?.pass(now)
    for (const former of this.#deferred.splice(0)) this.#continue(former, now)
  }

  #continue(former: FormerSession, now: Instant): void {
    const { credentials } = former
    if (credentials === undefined) return
    // A session with backups must stop the former one at once. Otherwise a lock there could get another mode.
    const mayWait = former.freedBy === undefined && !this.hadBackups
    if (mayWait && now >= this.#services.trust.until) {
      this.#deferred.push(former)
      return
    }
    former.release(this.#services.trust)
    this.lost.follow(former.lost.sets)
    this.saved.isWanted ||= former.saved.isWanted
    this.#takeBackedUp(former, now)
    // These requests go first. They tell the node that the former session does not need these locks any
    // more. It may have been granted some of them without an answer that arrived.
    const requests = former.takeIndependent()
    for (const lock of [...former.repeated, ...requests.map(({ lock }) => lock)])
      this.repeated.add(lock)
    this.#calls.takeAll(requests, now)
    const call = { kind: 'continue', call: this.#services.nextNumber(), ...credentials } as const
    if (former.freedBy === undefined) this.#formers.add(call, former)
    else {
      // The former session's requests go first, too: the node may not have freed their locks yet.
      this.#leave(former, false, now)
      this.#early.awaited.add(call.call)
      this.#services.send(call)
    }
  }

  #takeBackedUp(former: FormerSession, now: Instant): void {
    const backups = this.backups.use(former)
    // The former node still offers these locks, and those below them. An unlock must not pass an offer.
    for (const { lock } of backups) this.#early.fresh.add(lock)
    for (const { lock, listener, blocked } of backups) {
      this.#services.held.set(lock, listener)
      this.#services.put({ kind: 'moved', lock, listener })
      if (blocked !== undefined) {
        this.#services.put({ kind: 'blocking', lock, mode: blocked, listener })
      }
    }
    // The unlock of a parent must not pass that of its child.
    const steps = backups.flatMap(({ calls, state }) => resumed(calls, state))
    this.#calls.resume(steps.sort(byCall), now)
  }

  onInherited(event: Event<'inherited'>, now: Instant): void {
    const { lock } = event
    if (this.backups.onInherited(event)) return
    this.#early.fresh.add(lock)
    const moved = this.#formers.take(lock)
    if (moved === undefined) {
      // The session that follows this one already has the lock, or will decide about it.
      if (this.isAdrift) return
      this.#early.fresh.delete(lock)
      this.#unwanted.giveUp(lock)
      return
    }
    const { listener, calls } = moved
    this.#services.held.set(lock, listener)
    this.saved.onChanged(lock)
    this.#services.put({ kind: 'moved', lock, listener })
    this.#calls.resume(resumed(calls, event), now)
  }

  /** See `RevocationServices`. */
  takeArriving(gone: Set<number>): readonly MovedLock[] {
    for (const former of this.#formers.all) former.addLocksBelow(gone)
    return [...gone].flatMap((lock) => this.#formers.take(lock) ?? [])
  }

  /** `isKnown`: the node of the former session has answered for all its locks. */
  #onContinued(call: number, isKnown: boolean, now: Instant): void {
    if (this.backups.onAnswer(call)) return
    this.#early.awaited.delete(call)
    const answered = this.#formers.answer(call, isKnown)
    if (this.#formers.isWaiting) return
    for (const { former } of answered)
      this.#calls.takeAll(former.takeBelow(this.#services.held), now)
    this.#sendEarly()
    for (const { former, isKnown: isSure } of answered) this.#leave(former, isSure, now)
    // All requests are made again. The node may free the places in queues that none of them has taken.
    if (this.isAdrift) return
    if (this.#deferred.length === 0) this.repeated.clear()
    this.#services.send({ kind: 'give-up', call: this.#services.nextNumber(), locks: [] })
  }

  #leave(former: FormerSession, isKnown: boolean, now: Instant): void {
    for (const asked of former.leave(isKnown)) this.#calls.take(asked, now)
    this.#services.put({ kind: 'continued', former })
  }

  #sendEarly(): void {
    // The calls move to the heir, together with their locks.
    if (this.isAdrift || this.#early.awaited.size > 0) return
    this.#unwanted.giveUpTogether()
    for (const asked of this.#early.takeAll()) {
      if (this.#services.pending.get(asked.call.call) === asked) this.#services.send(asked.call)
    }
  }
}

const NOT_CONTINUED: SessionEnd = {
  reason: 'connection-lost',
  detail: 'no other connection continued the session in time',
}
