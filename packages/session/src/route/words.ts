/** The inputs and outputs of the connections of a session, and of a lasting session. */
import type { Instant, Machine, Millis } from '@holdfast/primitives'
import type { SessionOutput } from '../contract/inputs-outputs.ts'
import type { StandInNews } from '../contract/session-words.ts'
import type { LedgerContext } from '../ledger/ledger.ts'
import type { ClientLimits } from '../model/limits.ts'
import type { SessionCall, SessionEvent } from '../model/messages.ts'
import type { Offer } from '../model/ticket.ts'

/** A connection to a node. The caller numbers its connections. The other fields are those of its `SessionPort`. */
export interface Connection {
  readonly connection: number
  readonly outliveMs: Millis
  readonly mayBreak: boolean
}

export interface LastingOptions {
  /** 16 to 48 random letters and digits. Whoever knows them can take the session. */
  readonly secret: string
  readonly limits: ClientLimits
  readonly first: Connection
  /** With false the session ends with its first connection. Default true. */
  readonly lasts?: boolean
}

/** What the session machine and the connections tell a lasting session. */
export type LastingInput =
  | { readonly kind: 'tick' }
  /** From the session machine. */
  | { readonly kind: 'call'; readonly call: SessionCall }
  | { readonly kind: 'event'; readonly connection: number; readonly event: SessionEvent }
  /** `isOwn`: the program's side has ended the connection, so the node may live on. */
  | {
      readonly kind: 'disconnected'
      readonly connection: number
      readonly reason: string
      readonly isOwn: boolean
    }
  | ({ readonly kind: 'dialed' } & Connection)
  /** No node has answered. With `goesOn` the caller tries again by itself. */
  | { readonly kind: 'not-dialed'; readonly goesOn: boolean }
  /** After a suspend or a forward step of the wall clock, leases end `lostMs` earlier. Default: at once. */
  | { readonly kind: 'clock-jumped'; readonly lostMs?: Millis }
  /** The session machine has ended. */
  | { readonly kind: 'close' }

/** What the caller has to do for a lasting session. */
export type LastingOutput =
  | { readonly kind: 'send'; readonly connection: number; readonly call: SessionCall }
  /** Close this connection, after the calls that were sent. */
  | { readonly kind: 'hang-up'; readonly connection: number }
  /** Open a connection to the next node. Answer with `dialed` or `not-dialed`. */
  | { readonly kind: 'dial' }
  /** For the session machine. */
  | { readonly kind: 'event'; readonly event: SessionEvent }
  /** For the session machine, before any later event. All its trust comes from these. */
  | { readonly kind: 'news'; readonly news: StandInNews }
  /** The session machine must hear `disconnected`. No output follows. */
  | { readonly kind: 'ended'; readonly reason: string }

/** Moves one session from connection to connection. To its session machine it is a port that does not break. */
export type LastingSession = Machine<LastingInput, LastingOutput>

/** What the connections and the clock tell a session. */
export type LineInput = Exclude<LastingInput, { readonly kind: 'call' | 'close' }>
/** What a session wants of its connections. */
export type LineOutput = Extract<LastingOutput, { readonly kind: 'send' | 'hang-up' | 'dial' }>
export type Put = (output: LineOutput) => void

export interface MoverOptions extends Pick<LastingOptions, 'limits' | 'first'> {
  /** Absent when the port makes the offer, and moves the session by itself. */
  readonly offer?: Offer | undefined
  /** True while the locks of other sessions would end with this one. It then looks for a node even without locks. */
  readonly isRelied?: (() => boolean) | undefined
  /** True for a session that wants a spare connection before its first lock. */
  readonly keepsSpare?: boolean
}

/** The machine that has a mover. */
export interface Owner {
  readonly put: Put
  /** Takes what the ledger has for the program. */
  readonly tell: (output: SessionOutput) => void
  readonly onQueued?: LedgerContext['onQueued']
  /** Takes an event of the session. Gives it to the ledger as soon as the program may hear it. */
  hear(event: SessionEvent, now: Instant): void
  /** Many calls have been sent, so a ping is due. */
  ping(now: Instant): void
  onNews?(news: StandInNews): void
  /** The session can go on at no node. The owner ends the mover. */
  onBroken(reason: string): void
}

/** The numbers of the calls that a mover makes by itself. No session machine counts so far. */
export const OWN_CALL: number = Number.MAX_SAFE_INTEGER
export const OWN_SAVE: number = OWN_CALL - 1
