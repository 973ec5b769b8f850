import type { Instant, Millis } from '@holdfast/primitives'
import { type SessionCall, type SessionEvent, visible, wordsOfProgram } from '@holdfast/session'
import type { Channel } from '@holdfast/transport'
import { performance } from '@holdfast/transport/timers'

export type SessionNews =
  | ({ readonly kind: 'session-opened' } & SessionProgram)
  | ({
      readonly kind: 'session-ended'
      readonly forMs: Millis
      /**
       * `asked`: the client has closed it. `gone`: its connection has ended. Any other value is the node's
       * reason for ending it.
       */
      readonly reason: string
      /** Details of the reason, for people. */
      readonly detail?: string
    } & SessionProgram)

interface SessionProgram {
  /** The name of the session in `holdfast locks`: `n1/3`. */
  readonly session: string
  /** The program that has the session, in words: `billing-7 on host-3 (pid 412)`. */
  readonly client: string
  /** The address of its connection. Absent when the transport does not know it. */
  readonly from?: string
  /** With an access file: the user, and the id of the token that the client has shown. */
  readonly user?: string
  readonly tokenId?: string
}

/** Reports the opening of a channel's session, and its end, once each. */
export class SessionWatch {
  readonly #channel: Channel
  readonly #tell: (news: SessionNews) => void
  #client: string
  #opened: { readonly session: string; readonly since: Instant } | undefined
  /** The opening is reported with the first call, which names the program. */
  #isAnnounced = false

  constructor(channel: Channel, tell: (news: SessionNews) => void) {
    this.#channel = channel
    this.#client = visible(channel.remote.node)
    this.#tell = tell
  }

  onCall(call: SessionCall): void {
    if (this.#isAnnounced) return
    if (call.kind === 'introduce') this.#client = wordsOfProgram(call)
    this.#announce()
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
    if (program !== undefined) this.#tell({ kind: 'session-opened', ...program })
  }

  onEnd(reason: string, detail?: string): void {
    if (!this.#isAnnounced) this.#announce()
    const program = this.#program()
    if (program === undefined || this.#opened === undefined) return
    const forMs = Math.round(performance.now() - this.#opened.since)
    this.#opened = undefined
    const more = detail === undefined ? {} : { detail: visible(detail) }
    this.#tell({ kind: 'session-ended', ...program, forMs, reason, ...more })
  }

  #program(): SessionProgram | undefined {
    const { from } = this.#channel
    if (this.#opened === undefined) return undefined
    const { session } = this.#opened
    return { session, client: this.#client, ...(from === undefined ? {} : { from }) }
  }
}
