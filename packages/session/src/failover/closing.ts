/**
 * Delivers the `close` of a registered session (T3 in `failover.md`). If its node hangs or has died, recovery would wait
 * for the session timeout. So an unacknowledged close fails over, without locks, which removes the session's entries.
 *
 *     close ── no answer ──► attach, confirm, close at another node ──► closed
 *
 * The program has been notified of the end before (C3). A session with persistent locks never takes this way, because
 * its old node would forget them instead of keeping their orphans.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { NodeConnection } from '../connection/node-connection.ts'
import { QUICK_TRIES } from '../connection/node-search.ts'
import { type ConnectionInput, OWN_CALL, type Put } from '../connection/types.ts'

/** How long a node may be silent. A failover would discard the last unlocks that it has not read, and their values. */
const ANSWER_MS: Millis = 500
/** The process may be waiting to exit. */
const CLOSING_MS_MAX: Millis = 2_000

interface ClosingContext {
  readonly put: Put
  /** Sends `attach` with the next number. */
  attach(conn: NodeConnection): void
}

/** A node removes an entry within this time after the client has seen its extension expire. */
const UNREGISTER_MS: Millis = 3_000

/** True if other members may have an entry for the session. If its lease has run out, that is about to expire. */
function mayBeAwaited({ attached, lease }: NodeConnection, now: Instant): boolean {
  const extendedUntil = Math.max(lease.offer.until, lease.extendedUntil)
  return attached?.hasOthers === true && now < Math.min(lease.until, extendedUntil + UNREGISTER_MS)
}

export class Closing {
  readonly #context: ClosingContext
  #endsAt: Instant = Infinity
  /** The connection that has been sent `close`. Absent during a dial. */
  #conn: NodeConnection | undefined
  #dialed: NodeConnection | undefined
  #answerAt: Instant = Infinity
  #tries = 0
  #isOver = false

  constructor(context: ClosingContext) {
    this.#context = context
  }

  /** A session ends without a reading of the clock. So a tick is due at `recently`, and starts the timers. */
  begin(
    conn: NodeConnection,
    how: Readonly<Record<'close' | 'isLoss' | 'leavesOrphans', boolean>>,
    recently: Instant,
  ): void {
    this.#isOver = !how.close || how.leavesOrphans || !mayBeAwaited(conn, recently)
    this.#conn = conn
    this.#answerAt = recently
    if (this.#isOver) conn.hangUp(how)
    else conn.sendClose(how.isLoss)
  }

  /** `undefined` once all connections are closed. */
  deadline(): Instant | undefined {
    return this.#isOver ? undefined : Math.min(this.#answerAt, this.#endsAt)
  }

  take(input: ConnectionInput, now: Instant): void {
    if (this.#endsAt === Infinity) this.#start(now)
    if (input.kind === 'dialed') {
      this.#dialed?.hangUp({ close: false })
      this.#dialed = new NodeConnection(input.connection, 0, this.#context.put)
      if (this.#conn === undefined) this.#answerAt = now
    } else if (input.kind === 'not-dialed') this.#isOver ||= this.#conn === undefined
    else if (
      (input.kind === 'event' || input.kind === 'disconnected') &&
      input.connection === this.#conn?.number
    )
      this.#onAnswer(input, now)
    if (this.#isOver || now >= this.#endsAt) this.#end()
    else if (now >= this.#answerAt) this.#tryNext(now)
  }

  #start(now: Instant): void {
    this.#endsAt = now + CLOSING_MS_MAX
    if (this.#conn?.end === undefined) this.#answerAt = now + ANSWER_MS
  }

  #onAnswer(input: ConnectionInput, now: Instant): void {
    if (input.kind !== 'event') this.#answerAt = now
    else if (input.event.kind !== 'closed') this.#answerAt = now + ANSWER_MS
    else if (input.event.reason === 'asked') this.#isOver = true
    else this.#answerAt = now
  }

  #tryNext(now: Instant): void {
    const next = this.#dialed
    this.#conn?.hangUp({ close: false })
    this.#conn = next
    this.#dialed = undefined
    this.#answerAt = next === undefined ? Infinity : now + ANSWER_MS
    if (this.#tries === QUICK_TRIES) this.#end()
    else if (next === undefined) this.#context.put({ kind: 'dial' })
    else {
      this.#tries += 1
      this.#context.attach(next)
      next.send({ kind: 'confirm', call: OWN_CALL })
      next.sendClose()
    }
  }

  #end(): void {
    this.#isOver = true
    this.#conn?.hangUp({ close: false })
    this.#dialed?.hangUp({ close: false })
  }
}
