/** Derives `session-opened` and `session-ended` events from the traffic on a client connection. */
import type { Instant, Millis } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import { offerIn, visible, wordsOfProgram } from '@holdfast/session/internal'
import type { Channel } from '@holdfast/transport'
import { performance } from '@holdfast/transport/timers'
import { idOfSecret } from './session-id.ts'

export type SessionLifecycleEvent =
  | ({
      readonly kind: 'session-opened'
      /** Set when the session fails over from another connection, with its locks. */
      readonly isFailover?: true
    } & SessionProgram)
  | ({
      readonly kind: 'session-ended'
      readonly forMs: Millis
      /**
       * `asked`: the client has closed it. `gone`: its connection has ended. `continued`: it has failed over to
       * another connection. Any other value is the node's reason for ending it.
       */
      readonly reason: string
      /** Human-readable details of the reason. */
      readonly detail?: string
    } & SessionProgram)

interface SessionProgram {
  /** The name of the session at this node: `n1/3`. */
  readonly session: string
  /**
   * Stable for the session's lifetime. Commands show its first 8 digits. Absent until the handshake.
   */
  readonly id?: string
  /** A description of the client: `billing-7 on host-3 (pid 412)`. */
  readonly client: string
  /** The address of its connection. Absent when the transport does not know it. */
  readonly from?: string
  /** With an access file: the user, and the id of the token that the client presented. */
  readonly user?: string
  readonly tokenId?: string
}

/** Reports the opening of a channel's session, and its end, once each. */
export class SessionWatch {
  readonly #channel: Channel
  readonly #notify: (news: SessionLifecycleEvent) => void
  #client: string
  #opened: { readonly session: string; readonly since: Instant } | undefined
  /** The opening is reported with the first call after `introduce`, which has the secret of the session. */
  #isAnnounced = false
  /** True for a link, a side connection or an `attach`. None has a session of its own until the client confirms. */
  #isFailover = false
  #ids: Pick<SessionProgram, 'id'> = {}

  constructor(channel: Channel, notify: (news: SessionLifecycleEvent) => void) {
    this.#channel = channel
    this.#client = visible(channel.remote.node)
    this.#notify = notify
  }

  onCall(call: SessionCall): void {
    if (this.#isAnnounced) return
    const offer = call.kind === 'ticket' ? offerIn(call.ticket) : undefined
    const secret = call.kind === 'attach' ? call.secret : offer?.secret
    if (secret !== undefined) this.#ids = { id: idOfSecret(secret) }
    if (call.kind === 'introduce') this.#client = wordsOfProgram(call)
    else if (['spare', 'link', 'attach'].includes(call.kind)) this.#isFailover = true
    else if (call.kind === 'confirm' || !this.#isFailover) this.#announce()
  }

  onEvent(event: SessionEvent): void {
    if (event.kind === 'opened') {
      this.#opened = { session: event.session, since: performance.now() }
      if (this.#isAnnounced) this.#announce()
    }
    if (event.kind === 'closed') this.onEnd(event.reason, event.detail)
  }

  #announce(): void {
    this.#isAnnounced = true
    const program = this.#program()
    if (program === undefined) return
    this.#notify({
      kind: 'session-opened',
      ...program,
      ...(this.#isFailover && { isFailover: true }),
    })
  }

  onEnd(reason: string, detail?: string): void {
    if (this.#isFailover && !this.#isAnnounced) return
    if (!this.#isAnnounced) this.#announce()
    const program = this.#program()
    if (program === undefined || this.#opened === undefined) return
    const forMs = Math.round(performance.now() - this.#opened.since)
    this.#opened = undefined
    const more = detail === undefined ? {} : { detail: visible(detail) }
    this.#notify({ kind: 'session-ended', ...program, forMs, reason, ...more })
  }

  #program(): SessionProgram | undefined {
    const { from } = this.#channel
    if (this.#opened === undefined) return undefined
    const { session } = this.#opened
    return defined<SessionProgram>({ session, ...this.#ids, client: this.#client, from })
  }
}
