/**
 * A session as its program sees it: its calls, its locks, and until when they may be trusted. A pure machine.
 *
 *     call ──> send                      the node answers each call on a lock with one completion,
 *                                        and each other call with one answer
 *     tick ──> ping ... pong ──> trust   locks may be trusted until `trustedUntil`, no longer
 *     closed | disconnected | own deadline ──> lost, completed `lost`, ended
 *
 * Invariants:
 * 1. Each call ends exactly once.
 * 2. When a session ends, its program hears of each lost lock before anything else.
 * 3. The session refuses a call that the node could not read: a bad frame would cost it all locks.
 * 4. One table has each held lock with its listener. A call brings its own listeners along.
 * 5. The program hears of no grant while the session is not trusted: the grant waits for a pong. Otherwise a
 *    process that stood still could find an old grant in its socket and believe it.
 */
import { type Instant, NumberMap } from '@holdfast/primitives'
import type { LockEnd, SessionEnd } from '../ends.ts'
import { CLIENT_LIMITS, type ClientLimits, pauseWithoutTrust, pingPause } from '../limits.ts'
import type { SessionEvent } from '../messages.ts'
import type { BackupState } from './backups.ts'
import { answersTo, endedLost, endedRefused, isGranted, isOfLock, whyRefused } from './call-ends.ts'
import { Completions } from './completions.ts'
import { Continuation } from './continuation.ts'
import type { ContinuationServices } from './continuation-services.ts'
import type { Numbers, SessionMachine, SessionMachineOptions } from './machine-face.ts'
import { Outgoing, type SentCall } from './outgoing.ts'
import { giveUp, type RevocationServices } from './revocation.ts'
import type {
  Answer,
  AskedOfLock,
  AskedOfNode,
  Event,
  FormerSession,
  LockListener,
  Opened,
  SessionInput,
  SessionOutput,
} from './session-words.ts'
import { Trust } from './trust.ts'

/** Events that keep their order behind a grant that waits for trust. */
type Parked = Event<'completion' | 'blocking' | 'lost' | 'inherited' | 'continued'>

/** How many regular pings may have no answer before the client takes the node for cut off. */
const UNANSWERED_MAX = 3
const CUT_OFF = { reason: 'the node answers no more', isOwn: true }

/** Creates a session that waits for the event `opened` of its node. */
export function createSessionMachine(
  limits: ClientLimits = CLIENT_LIMITS,
  options: SessionMachineOptions = {},
): SessionMachine {
  return new OwnedSession(limits, options)
}

class OwnedSession implements SessionMachine {
  readonly #limits: ClientLimits
  readonly #pending = new NumberMap<AskedOfLock | AskedOfNode>()
  readonly #held = new NumberMap<LockListener | undefined>()
  readonly #outgoing = new Outgoing()
  readonly #continuation: Continuation
  readonly #completions: Completions
  readonly #numbers: Numbers
  readonly #trust: Trust
  #outputs: SessionOutput[] = []
  #parked: Parked[] = []
  #opened: Opened | undefined
  #isReady = false
  /** True when the node had the right to act as it read a ping. It ends the session when it loses that. */
  #hasAuthority = false
  #ended: SessionEnd | undefined
  /** Regular pings since the last pong. */
  #unanswered = 0
  #pingAt: Instant = 0
  #openedAt: Instant = 0

  constructor(
    limits: ClientLimits,
    { survival, numbers = { last: 0 }, backups = false, mayBreak = false }: SessionMachineOptions,
  ) {
    this.#limits = limits
    this.#trust = new Trust(limits.guardMs)
    this.#numbers = numbers
    this.#continuation = new Continuation(this.#services, {
      survival,
      backups: backups ? limits : undefined,
      mayBreak,
    })
    this.#completions = new Completions(this.#services, this.#continuation)
  }

  get #services(): ContinuationServices & RevocationServices {
    return {
      held: this.#held,
      pending: this.#pending,
      nextNumber: () => this.nextNumber(),
      put: (output) => void this.#outputs.push(output),
      send: (call) => this.#send(call),
      call: (asked, now) => this.#onCall(asked, now),
      complete: (completion) => this.#completions.take(completion),
      end: (end) => this.#end(end),
      lose: (lock, end) => this.#lose(lock, end),
      stop: (end) => this.#stop(end),
      awaitsBackup: (lock) => this.backupOf(lock) === 'asked',
      takeArriving: (gone) => this.#continuation.takeArriving(gone),
      giveUpCall: (locks) => this.#continuation.lost.giveUpCall(locks),
      trust: this.#trust,
    }
  }

  get former(): FormerSession {
    return this.#continuation
  }

  handle(input: SessionInput, now: Instant): void {
    if (input.kind === 'heard') {
      this.#trust.heard(input.news)
      return
    }
    // The own deadline comes first: an input after the deadline is too late, even if it was sent in time.
    this.#judge(now)
    if (input.kind === 'call') this.#onCall(input, now)
    if (this.#ended !== undefined) return
    if (input.kind === 'event') this.#onEvent(input.event, now)
    else if (input.kind === 'clock-jumped') this.#onClockJumped(now)
    else if (input.kind === 'close') this.#stop({ reason: 'asked' })
    else if (input.kind !== 'call') {
      this.#continuation.handle(input, now)
      this.#passParked(now, this.#continuation.backed?.takeFreed())
    }
  }

  drain(): readonly SessionOutput[] {
    if (this.#outputs.length === 0) return NOTHING
    const taken = this.#outputs
    this.#outputs = []
    return taken
  }

  deadline(): Instant | undefined {
    if (this.#ended !== undefined || this.#opened === undefined) return undefined
    const { leaseUntil } = this.#trust
    const { pings, backed, saved } = this.#continuation
    const next = Math.min(
      leaseUntil,
      pings ? this.#pingAt : leaseUntil,
      backed?.young.deadline ?? leaseUntil,
      saved.deadline ?? leaseUntil,
    )
    return this.#held.size > 0 ? Math.min(next, this.#trust.until) : next
  }

  nextNumber(): number {
    this.#numbers.last += 1
    return this.#numbers.last
  }

  get trustedUntil(): Instant {
    return this.#trust.until
  }

  get ended(): SessionEnd | undefined {
    return this.#ended
  }

  get canGrant(): boolean {
    const { isLeaving, isAdrift } = this.#continuation
    return this.#hasAuthority && !isLeaving && !isAdrift && this.#ended === undefined
  }

  get canSave(): boolean {
    return this.#continuation.saved.isOffered
  }

  get isCrowded(): boolean {
    return this.#outgoing.isCrowded && this.#ended === undefined
  }

  backupOf(lock: number): BackupState {
    return this.#continuation.saved.has(lock) ? 'held' : this.#continuation.backups.stateOf(lock)
  }

  hold(lock: number, listener: LockListener): void {
    this.#held.set(lock, listener)
  }

  letGo(lock: number): void {
    this.#held.delete(lock)
    this.#continuation.left(lock)
  }

  /**
   * True when the connection is up but no answer comes. A new connection can then still save the locks. Calls of a
   * session without locks go to another node when the last promise of this one is over.
   */
  #isCutOff(now: Instant): boolean {
    if (this.#unanswered <= UNANSWERED_MAX) return false
    if (this.#held.size > 0) return this.#continuation.outlives
    const canMove = this.#continuation.credentials !== undefined
    return canMove && this.#pending.size > 0 && now >= this.#trust.until
  }

  #judge(now: Instant): void {
    if (this.#ended !== undefined || this.#opened === undefined) return
    this.#continuation.saved.pass(now)
    const isTooLate = this.#held.size > 0 && now >= this.#trust.until
    if (isTooLate || now >= this.#trust.leaseUntil) {
      const pauseMs = pingPause(this.#opened.leaseMs, this.#limits)
      const end = this.#continuation.whyLost ?? this.#trust.whyOver(now, pauseMs)
      // The program must first hear that the second session has to go on with the backups.
      const isUntold = this.#continuation.freedBy !== undefined && this.#outputs.length > 0
      if (!isUntold && !this.#continuation.useBackups(end, now)) this.#stop(end)
    } else if (now >= this.#pingAt && this.#continuation.pings) {
      this.#unanswered += 1
      if (this.#isCutOff(now)) this.#continuation.onDisconnected(CUT_OFF, now)
      else this.#ping(now)
    }
  }

  #onCall(asked: AskedOfLock | AskedOfNode, now: Instant): void {
    const { call } = asked
    if (this.#ended !== undefined) {
      this.#outputs.push(endedLost(asked))
      return
    }
    const reason = whyRefused(call, this.#pending.size, this.#limits)
    if (reason !== undefined) {
      this.#outputs.push(endedRefused(asked, reason))
      return
    }
    this.#pending.set(call.call, asked)
    this.#completions.onCall(call)
    if (call.kind === 'save') this.#continuation.saved.onAsked(call.call, now)
    if (this.#continuation.holdsBack(asked)) return
    this.#send(call)
    if (this.#outgoing.wantsPing) this.#ping(now)
  }

  #send(call: SentCall): void {
    this.#continuation.doubts.onSent(call)
    if (this.#outgoing.take(call)) this.#outputs.push({ kind: 'send', call })
  }

  #sendWaiting(now: Instant): void {
    for (const call of this.#outgoing.next()) this.#outputs.push({ kind: 'send', call })
    if (this.#outgoing.wantsPing) this.#ping(now)
    if (!this.#outgoing.isCrowded) this.#outputs.push({ kind: 'room' })
  }

  #onEvent(event: SessionEvent, now: Instant): void {
    switch (event.kind) {
      case 'opened':
        this.#onOpened(event, now)
        break
      case 'completion':
      case 'blocking':
      case 'lost':
      case 'inherited':
      case 'continued':
        this.#onLockEvent(event, now)
        break
      case 'queued':
        this.#continuation.backed?.onQueued(event, now)
        break
      case 'pong':
        this.#onPong(event, now)
        break
      case 'report':
      case 'purged':
      case 'ordered':
      case 'revoked':
      case 'saved':
      case 'space':
      case 'refused':
        this.#onAnswer(event, now)
        break
      case 'revoking':
        giveUp(this.#services, event)
        break
      case 'recovery':
        this.#outputs.push({ kind: 'recovery', recovery: event })
        break
      default:
        this.#continuation.onEvent(event, now)
    }
  }

  #onClockJumped(now: Instant): void {
    this.#trust.forget(now)
    if (this.#held.size > 0) this.#stop({ reason: 'stalled', detail: 'this machine was suspended' })
    else this.#ping(now)
  }

  #onOpened(event: Opened, now: Instant): void {
    if (this.#opened !== undefined) return
    this.#opened = event
    this.#trust.begin(event.leaseMs, now)
    this.#openedAt = now
    this.#continuation.onOpened(event)
    this.#ping(now)
  }

  #ping(now: Instant): void {
    if (this.#opened === undefined) return
    const call = this.nextNumber()
    // The instant is rounded down, because a later one would extend the trust.
    const sent = Math.floor(now)
    this.#trust.asked(call, { at: sent, after: this.#outgoing.ping() })
    this.#pingAt = now + pingPause(this.#opened.leaseMs, this.#limits)
    if (this.canGrant) this.#continuation.look(now)
    this.#outputs.push({ kind: 'send', call: { kind: 'ping', call, sent } })
  }

  #onPong(event: Event<'pong'>, now: Instant): void {
    const ping = this.#trust.answered(event.call, event.authorityMs, now)
    if (ping === undefined || this.#opened === undefined) return
    this.#unanswered = 0
    const wasCrowded = this.#outgoing.isCrowded
    this.#outgoing.read(ping.after)
    if (wasCrowded && !this.#continuation.isAdrift) this.#sendWaiting(now)
    const isTrusted = now < this.#trust.until
    if (isTrusted && !this.#continuation.isLeaving && !this.#hasAuthority) {
      this.#hasAuthority = true
      this.#outputs.push({ kind: 'authority' })
    }
    if (!this.#isReady) {
      this.#isReady = true
      this.#outputs.push({ kind: 'ready', opened: this.#opened })
    }
    if (!isTrusted) {
      this.#pingAt = Math.min(this.#pingAt, now + pauseWithoutTrust(now - this.#openedAt))
      return
    }
    this.#continuation.onTrusted(now)
    if (this.canGrant) this.#continuation.saved.renew(this.#limits.pingMsMax, now)
    this.#passParked(now)
  }

  #onLockEvent(event: Parked, now: Instant): void {
    if (this.#continuation.isSaved) return // V6 of `saved-locks.ts`
    if (this.#parked.length === 0 && !this.#mustWait(event, now)) this.#pass(event, now)
    else if (this.#parked.push(event) === 1) this.#ping(now)
  }

  #mustWait(event: Parked, now: Instant): boolean {
    return (isGranted(event) || event.kind === 'inherited') && now >= this.#trust.until
  }

  /** `older`: events that have waited for the end of a backup. */
  #passParked(now: Instant, older: readonly Parked[] = []): void {
    if (older.length > 0) this.#parked = [...older, ...this.#parked]
    if (this.#parked.length === 0 || now >= this.#trust.until) return
    for (const waited of this.#parked.splice(0)) this.#pass(waited, now)
  }

  #pass(event: Parked, now: Instant): void {
    const { backed } = this.#continuation
    if (event.kind === 'inherited') this.#continuation.onInherited(event, now)
    else if (event.kind === 'continued') this.#continuation.onEvent(event, now)
    else if (backed?.holdsBackEvent(event) === true) return
    else if (event.kind === 'completion') this.#completions.take(event)
    else this.#tellHolder(event)
    if (isGranted(event)) backed?.young.onGranted(event.lock, now)
  }

  #tellHolder(event: Event<'lost' | 'blocking'>): void {
    const { lock } = event
    if (!this.#held.has(lock)) return
    if (event.kind === 'lost') this.#lose(lock, { reason: 'lockspace-left' })
    else {
      const { mode } = event
      this.#continuation.backups.onBlocking(lock, mode)
      this.#outputs.push({ kind: 'blocking', lock, mode, listener: this.#held.get(lock) })
    }
  }

  #lose(lock: number, end: LockEnd): void {
    const listener = this.#held.get(lock)
    this.#held.delete(lock)
    this.#continuation.left(lock)
    this.#outputs.push({ kind: 'lost', lock, end, listener })
  }

  #onAnswer(answer: Answer, now: Instant): void {
    const asked = this.#pending.get(answer.call)
    // Only a `continue` is refused without being pending. No lock comes then.
    if (asked === undefined && answer.kind === 'refused') {
      this.#onLockEvent({ kind: 'continued', call: answer.call, isKnown: false }, now)
    }
    if (asked === undefined || isOfLock(asked) || !answersTo(asked.call, answer)) return
    this.#pending.delete(answer.call)
    this.#continuation.saved.onAnswer(answer)
    this.#outputs.push({ kind: 'answered', asked, answer })
  }

  #stop(end: SessionEnd): void {
    // A persistent lock whose unlock was not sent would stay as an orphan.
    for (const call of this.#outgoing.last()) this.#outputs.push({ kind: 'send', call })
    this.#outputs.push({ kind: 'send', call: { kind: 'close', call: this.nextNumber() } })
    this.#end(end)
  }

  #end(end: SessionEnd): void {
    if (this.#ended !== undefined) return
    this.#ended = end
    this.#continuation.end(end)
    for (const lock of this.#held.keys()) this.#lose(lock, end)
    for (const asked of this.#pending.values())
      this.#outputs.push(this.#continuation.doubts.ended(asked))
    this.#pending.clear()
    this.#parked = []
    this.#outputs.push({ kind: 'ended', end })
  }
}

const NOTHING: readonly SessionOutput[] = []
