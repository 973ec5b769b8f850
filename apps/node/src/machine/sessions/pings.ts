/** Answers pings. Each renews the session's lease, and may tell the deadlock search about its program. */
import type { Instant } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import type { Lifetimes } from './lifetimes.ts'
import type { SessionManagerContext } from './manager-context.ts'
import type { OpenSession } from './sessions.ts'

type Ping = Extract<SessionCall, { readonly kind: 'ping' }>

export class Pings {
  readonly #context: SessionManagerContext
  readonly #lifetimes: Lifetimes

  constructor(context: SessionManagerContext, lifetimes: Lifetimes) {
    this.#context = context
    this.#lifetimes = lifetimes
  }

  /** True for a ping that only renews a running lease, and so fits a short turn. */
  isPlain(open: OpenSession, { isJoint, tasks, timeoutMs = 0 }: Ping, now: Instant): boolean {
    if (isJoint || tasks || !this.#lifetimes.hasLease(open.session)) return false
    return this.#lifetimes.extensions.isSteady(open, timeoutMs, now)
  }

  answer({ session, branchOf, id }: OpenSession, ping: Ping, now: Instant): SessionEvent {
    const { call, sent, isJoint, tasks, renews, timeoutMs = 0 } = ping
    const [lifetimes, program] = [this.#lifetimes, branchOf ?? id]
    if (program !== undefined && tasks)
      this.#context.engine.handle({ kind: 'session-tasks', session, program, waits: tasks }, now)
    if (program !== undefined && isJoint)
      this.#context.engine.handle({ kind: 'session-joint', session, program }, now)
    const grantedMs = renews ? lifetimes.renew(renews, now) : lifetimes.grantLease(session, now)
    const extension = grantedMs > 0 && !renews && lifetimes.extend(session, timeoutMs, now)
    // The session lease expires before the node's lease does, so the client must learn the cause in advance.
    const threat = this.#context.threat(now)
    const authorityMs = lifetimes.forClients(grantedMs)
    const pong = {
      kind: 'pong',
      call,
      sent,
      authorityMs,
      ...(threat !== undefined && { threat }),
    } as const
    if (!extension) return pong
    const forMs = lifetimes.forClients(extension.forMs)
    return extension.isRegistered ? { ...pong, extendedMs: forMs } : { ...pong, offeredMs: forMs }
  }
}
