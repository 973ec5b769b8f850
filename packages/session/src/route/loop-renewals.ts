/**
 * Renews the lease of one route over a side connection, while the program is in a long loop of calls (C9 in
 * `moves.md`). The route's own connection may not do: Node.js sends one TLS write per turn of the event loop, and
 * pongs queue behind unread answers.
 *
 * Invariant: a renewal extends only the lease of the route that it names, and counts from before its ping.
 */
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import type { NodeConnection } from './node-connection.ts'

/** The route whose lease a side connection renews. */
export interface SideTarget {
  readonly node: NodeName
  /** The name of the session at that node. */
  readonly session: string
  readonly secret: string
}

/** A lease that the node has granted after `at`, on the program's clock. */
export interface Renewal {
  readonly at: Instant
  readonly authorityMs: Millis
}

/** No method needs a turn of the event loop. */
export interface SideConnection {
  ping(now: Instant): void
  /** The next unread answer. */
  read(): Renewal | undefined
  close(): void
}

interface LoopHost {
  readonly secret: string | undefined
  openSide(target: SideTarget): SideConnection | undefined
  /** Runs the action when the loop has ended, and the program has read its sockets. */
  afterRead(action: () => void): void
}

/** The interval of pings as a fraction of the lease. A shorter loop starts no thread. */
const PING_PART = 1 / 10
/** After so many loops without a pong on the route's own connection, renewals would only hide its failure. */
const SILENT_LOOPS_MAX = 3

/** The side pings of one route. */
export class LoopRenewals {
  readonly conn: NodeConnection
  readonly #host: LoopHost
  #side: SideConnection | undefined
  #pingedAt: Instant = -Infinity
  /** The newest loop, and the last ping that the route's own connection had answered before it. */
  #loop: { readonly since: Instant; readonly ackedPingAt: Instant } | undefined
  #silentLoops = 0

  constructor(conn: NodeConnection, host: LoopHost) {
    this.conn = conn
    this.#host = host
  }

  /** Only the loop itself causes pings, so a program that hangs loses its locks in the usual time. */
  onLoop(since: Instant, now: Instant): void {
    const intervalMs = (this.conn.lease.lastGrant?.authorityMs ?? Infinity) * PING_PART
    if (now - Math.max(since, this.#pingedAt) < intervalMs) return
    if (since !== this.#loop?.since) this.#beginLoop(since)
    this.#pingedAt = now
    if (this.#silentLoops < SILENT_LOOPS_MAX) this.#side?.ping(now)
  }

  read(): void {
    for (let next = this.#side?.read(); next !== undefined; next = this.#side?.read())
      if (next.authorityMs > 0) this.conn.lease.applyUpdate({ kind: 'answered', ...next })
  }

  #beginLoop(since: Instant): void {
    const { opened, lease } = this.conn
    const [secret, loop] = [this.#host.secret, { since, ackedPingAt: lease.ackedPingAt }]
    this.#silentLoops = loop.ackedPingAt === this.#loop?.ackedPingAt ? this.#silentLoops + 1 : 0
    this.#loop = loop
    if (opened === undefined || secret === undefined) return
    this.#side ??= this.#host.openSide({ node: opened.node, session: opened.session, secret })
    // A loop in the next turn takes the connection over.
    this.#host.afterRead(() => this.#loop === loop && this.#close())
  }

  #close(): void {
    this.read()
    this.#side?.close()
    this.#side = undefined
  }
}
