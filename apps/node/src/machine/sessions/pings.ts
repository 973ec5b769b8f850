/** Answers pings. Each renews the session's lease, and may tell the deadlock search about its program. */
import type { Instant, Millis } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import { KEEPALIVE_CALL, LONG_BLOCK_MS, wordsOfProgram } from '@holdfast/session/internal'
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
  isPlain(open: OpenSession, ping: Ping, now: Instant): boolean {
    const { isJoint, tasks, links, timeoutMs = 0 } = ping
    if (isJoint || tasks || links || isOfThread(ping)) return false
    if (this.#context.routes.table.get(open.session)?.home !== undefined) return true
    if (!this.#lifetimes.hasLease(open.session)) return false
    return this.#lifetimes.extensions.isSteady(open, timeoutMs, now)
  }

  answer(open: OpenSession, ping: Ping, now: Instant): SessionEvent {
    const { session } = open
    const { call, sent, links, renews, timeoutMs = 0 } = ping
    const [lifetimes, { routes, outbox }] = [this.#lifetimes, this.#context]
    this.#tellDeadlockSearch(open, ping, now)
    const { open: renewed, isLost } = renews ? lifetimes.renewedBy(renews, now) : { open }
    if (isLost) outbox.notify(session, { kind: 'route-lost' })
    const grantedMs = renewed ? lifetimes.grantLease(renewed.session, now) : 0
    const extension = renewed && grantedMs > 0 && lifetimes.extend(renewed.session, timeoutMs, now)
    const route = links && routes.table.get(session)
    if (route && grantedMs > 0) routes.links.record(route, links, call, now) // Z1
    if (renewed && renews) renewed.side = session
    if (renewed) this.#watchBlock(renewed, isOfThread(ping), now)
    // The session lease expires before the node's lease does, so the client must learn the cause in advance.
    const threat = this.#context.threat(now)
    const authorityMs = lifetimes.forClients(grantedMs)
    const pong = {
      kind: 'pong',
      call,
      sent,
      authorityMs,
      ...(threat !== undefined && { threat }),
      ...(this.#isRecovering(now) && { isRecovering: true }),
      ...this.#viewFor(ping, grantedMs),
    } as const
    if (!extension) return pong
    const forMs = lifetimes.forClients(extension.forMs)
    return extension.isRegistered ? { ...pong, extendedMs: forMs } : { ...pong, offeredMs: forMs }
  }

  #tellDeadlockSearch({ session, id: program }: OpenSession, ping: Ping, now: Instant): void {
    const { engine } = this.#context
    if (program === undefined) return
    if (ping.tasks)
      engine.handle({ kind: 'session-tasks', session, program, waits: ping.tasks }, now)
    if (ping.isJoint) engine.handle({ kind: 'session-joint', session, program }, now)
  }

  /** True while the names of silent or lost nodes are closed. A member that joins or leaves in order closes none for long. */
  #isRecovering(now: Instant): boolean {
    const { membership, routes } = this.#context
    if (membership.view && !membership.hearsAll(now)) return true
    const { epoch = 0, ghosts } = membership.view ?? {}
    if (routes.barrier.hasGraceElapsed && routes.barrier.areAllDone(epoch)) return false
    const isInGrace = !routes.barrier.hasGraceElapsed && membership.mayTakeOver(now)
    return isInGrace || Boolean(ghosts?.length) || !routes.registry.isSettled
  }

  /** Without a lease the view may be old. And only a cluster that grants leases can be a second one beside another. */
  #viewFor({ version }: Ping, grantedMs: Millis): { epoch?: number; clusterId?: string } {
    const { view } = this.#context.membership
    if (view === undefined || grantedMs <= 0) return {}
    const { epoch, clusterId } = view
    return version === undefined ? { epoch } : { epoch, clusterId }
  }

  #watchBlock(open: OpenSession, isBlocked: boolean, now: Instant): void {
    open.block = isBlocked ? (open.block ?? 'short') : undefined
    if (!isBlocked) open.pingedAt = now
    if (open.block !== 'short' || now - open.pingedAt < LONG_BLOCK_MS) return
    open.block = 'logged'
    const [program, forMs] = [wordsOfProgram(open.program), Math.floor(now - open.pingedAt)]
    this.#context.outbox.observe({ kind: 'program-blocked', program, forMs })
  }
}

/** A keepalive thread pings only while its program blocks. */
function isOfThread({ call, renews }: Ping): boolean {
  return call === KEEPALIVE_CALL || renews !== undefined
}
