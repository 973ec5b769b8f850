/**
 * Which connections a node accepts. Its limits refuse only new sessions. Above them lies a reserve, up to the
 * connections that the process can bear:
 *
 *     new sessions │ links, side connections, failovers without locks │ failovers with locks │ administrators
 *
 * Each may use the room to its left. So whatever fills one part leaves the parts to its right free.
 */
import type { Instant } from '@holdfast/primitives'
import type { SessionCall } from '@holdfast/session'
import { isAdminHandshake } from '@holdfast/session/internal'
import type { NodeInput, SessionNumber } from '../model/inputs.ts'
import type { Lifetimes } from './lifetimes.ts'
import type { SessionManagerContext } from './manager-context.ts'
import type { OpenSession, Sessions } from './sessions.ts'

export type Opening = Extract<NodeInput, { readonly kind: 'session-opened' }>
/** Tells the client that its session is open. */
type Welcome = (session: SessionNumber, now: Instant) => void

/** The part of all connections that only administrators get. Connections that are being refused use it, too. */
const ADMIN_SHARE = 1 / 16

export class Admission {
  readonly #context: SessionManagerContext
  readonly #sessions: Sessions
  readonly #lifetimes: Lifetimes
  readonly #welcome: Welcome

  constructor(
    context: SessionManagerContext,
    sessions: Sessions,
    lifetimes: Lifetimes,
    welcome: Welcome,
  ) {
    this.#context = context
    this.#sessions = sessions
    this.#lifetimes = lifetimes
    this.#welcome = welcome
  }

  /** A full node stays silent until the first call shows what the connection is for. */
  open(opening: Opening, now: Instant): void {
    const {
      session,
      label,
      from,
      login,
      ofMember,
      isEmbedded = false,
      mayAdminister = true,
    } = opening
    const { self, limits, engine } = this.#context
    const full = `node ${self} serves ${limits.sessionsMax} sessions already`
    const refusal = this.#count >= limits.sessionsMax ? full : engine.memoryFault
    // The client chooses the label, and other nodes accept only 64 characters of it.
    const program = { name: label.slice(0, 64), ...(from === undefined ? {} : { from }), ...login }
    this.#sessions.open({ session, program, isEmbedded, refusal, mayAdminister, ofMember }, now)
    engine.handle({ kind: 'session-opened', session, label }, now)
    if (refusal === undefined) this.#welcome(session, now)
    else if (isEmbedded) this.#lifetimes.endByNode(session, 'refused', now, refusal)
  }

  /** Call this before each call of a session. Returns false if the node has ended the session instead. */
  admits(open: OpenSession, call: SessionCall, now: Instant): boolean {
    const { session, refusal } = open
    open.isAdmin ||= open.mayAdminister && isAdminHandshake(call)
    if (refusal === undefined || call.kind === 'introduce') return true
    open.refusal = undefined
    const fits = this.#count <= this.#reserveEnd(open, call)
    if (fits) this.#welcome(session, now)
    else this.#lifetimes.endByNode(session, 'refused', now, refusal)
    return fits
  }

  get #count(): number {
    return this.#sessions.size + this.#lifetimes.endingCount
  }

  #reserveEnd({ isAdmin }: OpenSession, call: SessionCall): number {
    const { sessionsMax, channelsMax = Math.max(30_000, 3 * sessionsMax) } = this.#context.limits
    if (isAdmin === true) return Number.POSITIVE_INFINITY
    const forFailovers = channelsMax * (1 - ADMIN_SHARE)
    if (call.kind === 'attach' && call.locks > 0) return forFailovers
    return ['attach', 'link', 'spare'].includes(call.kind) ? (sessionsMax + forFailovers) / 2 : 0
  }
}
