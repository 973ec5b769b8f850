/**
 * One link of a session: a connection to a node other than its home, over which it takes locks that this node masters.
 *
 *     dial ──► idle ── link, ping ──► opening ── the home records it ──► serving
 *               ▲                                                           │
 *               └─────────────────────── any failover ──────────────────────┘
 *
 * A link belongs to one route, and has no lease of its own. Its locks stay for as long as the home's lease does.
 */
import type { Instant, NodeName } from '@holdfast/primitives'
import type { NodeConnection } from '../connection/node-connection.ts'
import type { CompletionEvent } from '../contract/session-types.ts'
import type { Ledger, OpenCall } from '../ledger/ledger.ts'
import { type CallSink, Sender } from '../ledger/trees.ts'
import type { SessionCall } from '../model/messages.ts'

/** What a link needs of its session. */
export interface LinkOwner {
  readonly ledger: Ledger
  /** These two are of the home. */
  readonly sender: Sender
  readonly conn: NodeConnection
  /** True while the keepalive thread has the session. */
  readonly isTaken: boolean
  sendOn(conn: NodeConnection, open: OpenCall, now: Instant): void
  complete(completion: CompletionEvent, now: Instant): void
  run(sender: Sender, now: Instant): void
  pingHome(now: Instant): void
}

export class Link implements CallSink {
  readonly node: NodeName
  readonly conn: NodeConnection
  readonly sender: Sender = new Sender(this)
  readonly canFailOver = true
  /**
   * - `dialed`: waits for the node's `opened`.
   * - `idle`: belongs to no route.
   * - `opening`: waits for the pong that follows `link`.
   * - `recording`: waits for the home's pong.
   */
  phase: 'dialed' | 'idle' | 'opening' | 'recording' | 'serving'
  /** The incarnation of the node, from `opening` on. */
  host = ''
  /** Since when the node owes an answer, or the connection is lost. */
  silentSince: Instant | undefined
  /** True if an event has come since the home's last ping. */
  isHeard = false
  /** True once the node has ended the link, or the connection has ended. */
  isLost = false
  readonly #owner: LinkOwner

  constructor(node: NodeName, conn: NodeConnection, phase: Link['phase'], owner: LinkOwner) {
    this.node = node
    this.conn = conn
    this.phase = phase
    this.#owner = owner
  }

  get isServing(): boolean {
    return this.phase === 'serving' && !this.isLost && !this.#owner.isTaken
  }

  /** True if the connection can take another route, or another link. */
  get isConnected(): boolean {
    return this.phase !== 'dialed' && this.conn.end === undefined && !this.conn.isLeaving
  }

  get isOpen(): boolean {
    return this.isServing && this.conn.unread < this.conn.window
  }

  get isCrowded(): boolean {
    return this.conn.unread + this.sender.arrivals.length >= this.conn.window / 2 && this.isServing
  }

  send(open: OpenCall, now: Instant): void {
    this.#owner.sendOn(this.conn, open, now)
    if (this.conn.count(1)) this.conn.ping(now)
  }

  post(call: SessionCall): void {
    this.conn.send(call)
  }

  flush(now: Instant): void {
    this.#owner.run(this.sender, now)
  }

  complete(completion: CompletionEvent, now: Instant): void {
    this.#owner.complete(completion, now)
  }

  /** Asks the node for a sign of life. */
  probe(now: Instant): void {
    this.silentSince ??= now
    this.conn.ping(now)
  }

  lose(now: Instant): void {
    if (!this.isLost) this.silentSince = now
    this.isLost = true
  }
}
