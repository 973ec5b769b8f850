/**
 * Finds the node to fail over to. A standby connection (`spare` on the wire) waits at another node without a
 * session, because a failover leaves too little time for thousands of handshakes.
 *
 *     dial ──► standby ──► attach, ping ──► pong: the session may confirm
 *       └───────────────────────┘
 */
import { earliestOf, type Instant, type Millis } from '@holdfast/primitives'
import type { ClientLimits } from '../model/limits.ts'
import type { SessionEvent } from '../model/messages.ts'
import { Line } from './line.ts'
import { type Connection, OWN_CALL, type Put } from './words.ts'

/**
 * `move`: fail over now, because the current node is failing or leaving. `spare`: keep a standby connection.
 */
export type Wish = 'move' | 'spare' | undefined

export interface NextNodeContext {
  readonly limits: ClientLimits
  readonly put: Put
  present(): Line
  /** Sends `attach` with the next number. */
  attach(line: Line, now: Instant): void
}

/** One address may lead to any node, so the first attempts follow each other at once. */
const QUICK_TRIES = 3
const MOVE_PAUSE_MS = { first: 10, most: 100 }
/** A drained node may keep its sessions for days. */
const LEAVE_PAUSE_MS = { first: 10, most: 2_000 }
const SPARE_PAUSE_MS = { first: 500, most: 30_000 }
/** An attachment that ends sooner counts as a failure: a replayed call may end the next one, too. */
const SHORT_ROUTE_MS: Millis = 1_000
/**
 * The first candidate's timeout, as a fraction of the lease. Each further one gets longer, because the
 * program itself may be slow.
 */
const ANSWER_PART = 1 / 10

export class NextNode {
  line: Line | undefined
  /** Consecutive failed attempts for the current goal. */
  failures = 0
  readonly #context: NextNodeContext
  #wish: Wish
  #state: 'new' | 'spare' | 'attaching' = 'new'
  #isDialing = false
  #dialAt: Instant = Number.NEGATIVE_INFINITY
  /** The deadline for the candidate's answer. */
  #answerAt: Instant | undefined
  #timeOuts = 0
  #takenAt: Instant = Number.NEGATIVE_INFINITY
  /** How many routes in a row were short. */
  #shortRoutes = 0

  constructor(context: NextNodeContext) {
    this.#context = context
  }

  get hasSpare(): boolean {
    return this.#state === 'spare' && this.line?.trust.promise !== undefined
  }

  /** True when a further attempt would follow this one at once. */
  get hasQuickTry(): boolean {
    return this.failures < QUICK_TRIES
  }

  /** True when the quick attempts are over. */
  get isInVain(): boolean {
    return this.failures > QUICK_TRIES
  }

  /** Takes the step that is due. */
  watch(wish: Wish, now: Instant): void {
    if (wish !== this.#wish) this.#begin(wish)
    if (now >= (this.#answerAt ?? Number.POSITIVE_INFINITY)) {
      this.#timeOuts += 1
      this.drop(now)
    }
    const { line } = this
    if (line === undefined) this.#dialIfDue(now)
    else if (wish === 'move' && this.#state !== 'attaching') this.#attach(line, now)
    else if (wish === 'spare' && this.#state === 'new') this.#keepAsSpare(line, now)
    else if (wish === undefined || (wish === 'spare' && this.#state === 'attaching')) this.drop(now)
  }

  #begin(wish: Wish): void {
    this.#wish = wish
    this.failures = 0
    this.#timeOuts = 0
    const isHasty = this.#shortRoutes > QUICK_TRIES
    this.#dialAt = this.#takenAt + (isHasty ? MOVE_PAUSE_MS.most : 0)
  }

  #dialIfDue(now: Instant): void {
    if (this.#wish === undefined || this.#isDialing || now < this.#dialAt) return
    this.#isDialing = true
    this.#context.put({ kind: 'dial' })
  }

  #attach(line: Line, now: Instant): void {
    const { promise, roundTripMs } = this.#context.present().trust
    const answerMs = Math.max(
      (promise?.authorityMs ?? 0) * ANSWER_PART,
      3 * Math.max(roundTripMs, line.trust.roundTripMs),
    )
    // Only a standby connection can have died unnoticed. A node that has just been dialed gets longer.
    const factor = 2 ** this.#timeOuts * (this.#state === 'spare' ? 1 : 3)
    this.#state = 'attaching'
    this.#answerAt = now + Math.min(this.#context.limits.openMs, 1 + answerMs * factor)
    this.#context.attach(line, now)
  }

  #keepAsSpare(line: Line, now: Instant): void {
    this.#state = 'spare'
    line.send({ kind: 'spare', call: OWN_CALL })
    this.#pingSpare(line, now)
  }

  #pingSpare(line: Line, now: Instant): void {
    this.#answerAt = now + this.#context.limits.openMs
    line.ping(now)
  }

  /**
   * Call this with each ping of the program. The standby connection must be pinged within its `leaseMs`, too.
   */
  onPing(now: Instant): void {
    const { line } = this
    if (line === undefined || !this.hasSpare || this.#answerAt !== undefined) return
    if (now >= line.trust.heardAt + (line.opened?.leaseMs ?? 0) / 3) this.#pingSpare(line, now)
  }

  onDialed(connection: Connection): void {
    const { limits, put } = this.#context
    this.#isDialing = false
    this.#state = 'new'
    this.line = new Line(connection, limits.guardMs, put)
  }

  onNotDialed(goesOn: boolean, now: Instant): void {
    this.#isDialing = goesOn
    this.failures = Math.max(this.failures, QUICK_TRIES)
    this.#pause(now)
  }

  /** Returns true when the node has granted a lease for the newest `attach`. */
  onEvent(line: Line, event: SessionEvent, now: Instant): boolean {
    if (event.kind === 'opened') line.open(event, now)
    else if (event.kind === 'attached') {
      line.attached = event
      line.trust.withdraw()
    } else if (event.kind === 'leaving' || event.kind === 'closed') this.drop(now)
    if (event.kind !== 'pong') return false

    if (line.onPong(event, now) === undefined) return false
    const isUseless =
      this.#state === 'spare' && line.opened?.node === this.#context.present().opened?.node
    if (event.authorityMs === 0 || isUseless) this.drop(now)
    else if (this.#state === 'spare') {
      this.#answerAt = undefined
      this.failures = 0
    }
    return this.line?.attached !== undefined
  }

  /** Hands the connection over to the session. */
  take(now: Instant): void {
    this.#shortRoutes = now - this.#takenAt < SHORT_ROUTE_MS ? this.#shortRoutes + 1 : 0
    this.#takenAt = now
    this.line = undefined
    this.#answerAt = undefined
    this.#begin(undefined)
  }

  drop(now: Instant): void {
    this.line?.hangUp({ close: true })
    this.line = undefined
    this.#answerAt = undefined
    this.#pause(now)
  }

  #pause(now: Instant): void {
    const { isLeaving, end } = this.#context.present()
    const moveMs = isLeaving && end === undefined ? LEAVE_PAUSE_MS : MOVE_PAUSE_MS
    const { first, most } = this.#wish === 'move' ? moveMs : SPARE_PAUSE_MS
    this.failures += 1
    const pauseMs: Millis = this.isInVain
      ? Math.min(most, first * 2 ** (this.failures - QUICK_TRIES))
      : 0
    this.#dialAt = now + pauseMs
  }

  deadline(): Instant | undefined {
    const isPaused = this.#wish !== undefined && this.line === undefined && !this.#isDialing
    return earliestOf(this.#answerAt, isPaused ? this.#dialAt : undefined)
  }
}
