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
import {
  answersTo,
  endedLost,
  endedRefused,
  endedWithSession,
  isGranted,
  isOfLock,
  toEnd,
  whyRefused,
} from './call-ends.ts'
import { Completions } from './completions.ts'
import { DeprecatedMembers } from './deprecated.ts'
import type { SessionInput, SessionOutput } from './inputs-outputs.ts'
import type { SessionMachine, SessionMachineOptions } from './machine-face.ts'
import { Outgoing } from './outgoing.ts'
import { giveUp } from './revocation.ts'
import type { SessionLocks } from './session-locks.ts'
import type {
  Answer,
  AskedOfLock,
  AskedOfNode,
  Event,
  LockListener,
  Opened,
} from './session-words.ts'
import { Trust } from './trust.ts'

/** Events that keep their order behind a grant that waits for trust. */
type Parked = Event<'completion' | 'blocking' | 'lost'>

/** Creates a session that waits for the event `opened` of its node. */
export function createSessionMachine(
  limits: ClientLimits = CLIENT_LIMITS,
  options: SessionMachineOptions = {},
): SessionMachine {
  return new OwnedSession(limits, options)
}

class OwnedSession extends DeprecatedMembers implements SessionMachine {
  readonly #limits: ClientLimits
  readonly #pending = new NumberMap<AskedOfLock | AskedOfNode>()
  readonly #held = new NumberMap<LockListener | undefined>()
  readonly #outgoing = new Outgoing()
  readonly #locks: SessionLocks = {
    held: this.#held,
    pending: this.#pending,
    put: (output) => void this.#outputs.push(output),
    lose: (lock, end) => this.#lose(lock, end),
  }
  readonly #completions = new Completions(this.#locks)
  readonly #numbers: { last: number }
  readonly #survival: SessionMachineOptions['survival']
  readonly #trust: Trust
  #outputs: SessionOutput[] = []
  #parked: Parked[] = []
  #opened: Opened | undefined
  #isReady = false
  /** True when the node had the right to act as it read a ping. It ends the session when it loses that. */
  #hasAuthority = false
  #ended: SessionEnd | undefined
  #lasts = false
  #isLeaving = false
  #isMoving = false
  #pingAt: Instant = 0
  #openedAt: Instant = 0

  constructor(limits: ClientLimits, { survival, numbers = { last: 0 } }: SessionMachineOptions) {
    super()
    this.#limits = limits
    this.#trust = new Trust(limits.guardMs)
    this.#numbers = numbers
    this.#survival = survival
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
    else if (input.kind === 'disconnected')
      this.#end({ reason: 'connection-lost', detail: input.reason })
  }

  drain(): readonly SessionOutput[] {
    if (this.#outputs.length === 0) return NOTHING
    const taken = this.#outputs
    this.#outputs = []
    return taken
  }

  deadline(): Instant | undefined {
    if (this.#ended !== undefined || this.#opened === undefined) return undefined
    const next = Math.min(this.#trust.leaseUntil, this.#pingAt)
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
    return this.#hasAuthority && !this.#isLeaving && !this.#isMoving && this.#ended === undefined
  }

  get isMoving(): boolean {
    return this.#lasts && (this.#isMoving || this.#isLeaving) && this.#ended === undefined
  }

  get isIdle(): boolean {
    return this.#held.size + this.#pending.size === 0
  }

  get isCrowded(): boolean {
    return this.#outgoing.isCrowded && this.#ended === undefined
  }

  hold(lock: number, listener: LockListener): void {
    this.#held.set(lock, listener)
  }

  letGo(lock: number): void {
    this.#held.delete(lock)
  }

  #judge(now: Instant): void {
    if (this.#ended !== undefined || this.#opened === undefined) return
    const isTooLate = this.#held.size > 0 && now >= this.#trust.until
    if (isTooLate || now >= this.#trust.leaseUntil) {
      this.#stop(this.#trust.whyOver(now, pingPause(this.#opened.leaseMs, this.#limits)))
    } else if (now >= this.#pingAt) this.#ping(now)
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
    if (this.#outgoing.take(call)) this.#outputs.push({ kind: 'send', call })
    if (this.#outgoing.wantsPing) this.#ping(now)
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
        this.#onLockEvent(event, now)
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
        this.#onAnswer(event)
        break
      case 'revoking':
        giveUp(this.#locks, event, this.nextNumber())
        break
      case 'recovery':
        this.#outputs.push({ kind: 'recovery', recovery: event })
        break
      default:
        this.#onNews(event, now)
    }
  }

  /** Takes an event about the session as a whole. */
  #onNews(event: SessionEvent, now: Instant): void {
    if (event.kind === 'leaving') {
      this.#isLeaving = true
      this.#outputs.push({ kind: 'leaving', forMs: event.forMs })
    } else if (event.kind === 'attached') this.#lasts = true
    else if (event.kind === 'moving') this.#onMoving(event)
    else if (event.kind === 'moved') this.#onMoved({ ...event, kind: 'opened' }, now)
    else if (event.kind === 'closed' && event.reason === 'revoked') this.#stop(toEnd(event))
    else if (event.kind === 'closed') this.#end(toEnd(event))
  }

  #onMoving({ doubts = [] }: Event<'moving'>): void {
    this.#isMoving = true
    this.#isLeaving = false
    for (const call of doubts) {
      const asked = this.#pending.get(call)
      if (asked !== undefined && this.#pending.delete(call)) this.#outputs.push(endedLost(asked))
    }
  }

  #onMoved(opened: Opened, now: Instant): void {
    this.#isMoving = false
    this.#hasAuthority = true
    this.#opened = opened
    this.#trust.begin(opened.leaseMs, now)
    this.#outputs.push({ kind: 'rerouted', opened })
    if (this.canGrant) this.#outputs.push({ kind: 'authority' })
    this.#ping(now)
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
    if (this.#survival !== undefined) {
      this.#outputs.push({
        kind: 'send',
        call: { kind: 'ticket', call: this.nextNumber(), ...this.#survival },
      })
    }
    this.#ping(now)
  }

  #ping(now: Instant): void {
    if (this.#opened === undefined) return
    const call = this.nextNumber()
    // The instant is rounded down, because a later one would extend the trust.
    const sent = Math.floor(now)
    this.#trust.asked(call, { at: sent, after: this.#outgoing.ping() })
    this.#pingAt = now + pingPause(this.#opened.leaseMs, this.#limits)

    this.#outputs.push({ kind: 'send', call: { kind: 'ping', call, sent } })
  }

  #onPong(event: Event<'pong'>, now: Instant): void {
    const ping = this.#trust.answered(event.call, event.authorityMs, now)
    if (ping === undefined || this.#opened === undefined) return
    const wasCrowded = this.#outgoing.isCrowded
    this.#outgoing.read(ping.after)
    if (wasCrowded) this.#sendWaiting(now)
    const isTrusted = now < this.#trust.until
    if (isTrusted && !this.#isLeaving && !this.#hasAuthority) {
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
    for (const waited of this.#parked.splice(0)) this.#pass(waited)
  }

  #onLockEvent(event: Parked, now: Instant): void {
    const mustWait = isGranted(event) && now >= this.#trust.until
    if (this.#parked.length === 0 && !mustWait) this.#pass(event)
    else if (this.#parked.push(event) === 1) this.#ping(now)
  }

  #pass(event: Parked): void {
    if (event.kind === 'completion') this.#completions.take(event)
    else this.#tellHolder(event)
  }

  #tellHolder(event: Event<'lost' | 'blocking'>): void {
    const { lock } = event
    if (!this.#held.has(lock)) return
    if (event.kind === 'lost') this.#lose(lock, { reason: 'lockspace-left' })
    else {
      const { mode } = event

      this.#outputs.push({ kind: 'blocking', lock, mode, listener: this.#held.get(lock) })
    }
  }

  #lose(lock: number, end: LockEnd): void {
    const listener = this.#held.get(lock)
    this.#held.delete(lock)

    this.#outputs.push({ kind: 'lost', lock, end, listener })
  }

  #onAnswer(answer: Answer): void {
    const asked = this.#pending.get(answer.call)
    if (asked === undefined || isOfLock(asked) || !answersTo(asked.call, answer)) return
    this.#pending.delete(answer.call)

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
    this.#trust.forget(Number.POSITIVE_INFINITY)
    for (const lock of this.#held.keys()) this.#lose(lock, end)
    for (const asked of this.#pending.values()) this.#outputs.push(endedWithSession(asked))
    this.#pending.clear()
    this.#parked = []
    this.#outputs.push({ kind: 'ended', end })
  }
}

const NOTHING: readonly SessionOutput[] = []
