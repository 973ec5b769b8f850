/**
 * Reliable, ordered links to the other members of the view, one per incarnation.
 *
 * - A link connects two incarnations in the installed view. A restarted node gets a new link, so it receives
 *   no message meant for its previous incarnation.
 * - The cluster may evict an incarnation that has not heard of its admission, and admit it again. A link of
 *   each admission counts from 1, so no link takes a message from before the admission of either end.
 * - A message from a newer epoch waits, with all messages behind it, because it may depend on a view that is
 *   not installed yet. It stays unacknowledged, so the peer's send window bounds the backlog.
 * - Messages also wait while the node has no lease, because it must not act on them.
 */
import type { Epoch, Incarnation, Instant, NodeId, NodeName } from '@holdfast/primitives'
import { Fifo } from '@holdfast/primitives/internal'
import type { Link, LinkSegment } from '@holdfast/transport/link'
import { createLink, LINK_LIMITS } from '@holdfast/transport/link'
import type { PacketSource } from '../model/inputs.ts'

export interface LinkPeer {
  readonly node: NodeName
  readonly id: NodeId
  readonly incarnation: Incarnation
  readonly joined: Epoch
  readonly address: string
}

export interface Arrival {
  readonly from: NodeId
  readonly epoch: Epoch
  readonly message: unknown
}

/** A link with this many pending messages is congested. */
export const CONGESTION_THRESHOLD: number = 8 * LINK_LIMITS.windowMax
const BULK_WINDOW = 32

interface Entry {
  readonly peer: LinkPeer
  readonly link: Link
  /** Total messages queued on the link so far. */
  pushed: number
  /** The value of `pushed` after each of the last transfers, as many as fit into a window. */
  readonly transfers: Fifo<number>
  /** The same for its last `BULK_WINDOW` bulk messages. */
  readonly bulk: Fifo<number>
}

export class PeerLinks {
  readonly #byId = new Map<NodeId, Entry>()
  readonly #byIncarnation = new Map<Incarnation, Entry>()
  /** Links that may have something to send, and links that may have arrived messages. */
  readonly #touched = new Set<Entry>()
  readonly #arrived = new Set<Entry>()
  readonly #congested = new Set<Entry>()
  #installed: Epoch = 0
  /** The epoch of this node's admission. */
  #joined: Epoch = 0
  /** The earliest deadline of any link. */
  #earliest: Instant | undefined

  readonly #outboxMax: number

  /** A link with more than `outboxMax` pending messages breaks. */
  constructor(outboxMax: number = LINK_LIMITS.outboxMax) {
    this.#outboxMax = outboxMax
  }

  /** Installs the peers of a new view, and drops the links to all other incarnations. */
  install(peers: readonly LinkPeer[], epoch: Epoch, joined: Epoch): void {
    this.#installed = epoch
    this.#joined = joined
    const staying = new Set(peers.map((peer) => peer.incarnation))
    for (const entry of [...this.#byIncarnation.values()]) {
      if (!staying.has(entry.peer.incarnation)) this.#forget(entry)
    }
    for (const peer of peers) {
      if (this.#byIncarnation.has(peer.incarnation)) continue
      const link = createLink({ outboxMax: this.#outboxMax })
      this.#remember({ peer, link, pushed: 0, transfers: new Fifo(), bulk: new Fifo() })
    }
    for (const entry of this.#byIncarnation.values()) this.#arrived.add(entry)
  }

  /** Queues a message. Returns false if the link has overflowed and is broken. */
  push(to: NodeId, message: unknown, isBulk = false): boolean {
    const entry = this.#byId.get(to)
    if (entry === undefined) return true
    this.#touched.add(entry)
    if (entry.link.pending >= CONGESTION_THRESHOLD) this.#congested.add(entry)
    entry.pushed += 1
    if (isBulk) entry.bulk.push(entry.pushed)
    if (entry.bulk.length > BULK_WINDOW) entry.bulk.drop(1)
    return entry.link.push(this.#installed, message, isBulk)
  }

  /** False while the peer has a window of unread bulk messages. A further one would only delay the messages behind it. */
  takesBulk(to: NodeId): boolean {
    const entry = this.#byId.get(to)
    if (entry === undefined || entry.bulk.length < BULK_WINDOW) return true
    return (entry.bulk.first ?? 0) <= entry.pushed - entry.link.pending
  }

  /** Counts the last message to this peer as a transfer. */
  noteTransfer(to: NodeId): void {
    const entry = this.#byId.get(to)
    entry?.transfers.push(entry.pushed)
    if (entry !== undefined && entry.transfers.length > LINK_LIMITS.windowMax)
      entry.transfers.drop(1)
  }

  /**
   * Returns false for a segment of this node's earlier admission, after which the node must stop (N5). To drop the
   * segment is not enough: a peer that has skipped the eviction still uses that link, and would resend it forever.
   */
  receive(from: PacketSource, segment: LinkSegment, now: Instant): boolean {
    const entry = this.#byIncarnation.get(from.incarnation)
    if (entry === undefined || entry.peer.node !== from.node) return true
    const oldest = segment.messages[0]?.epoch ?? Number.POSITIVE_INFINITY
    if (oldest < this.#joined) return false
    // That peer stops when it learns of its second admission.
    if (oldest < entry.peer.joined) return true
    entry.link.receive(segment, now)
    if (entry.link.pending < CONGESTION_THRESHOLD) this.#congested.delete(entry)
    this.#touched.add(entry)
    this.#arrived.add(entry)
    return true
  }

  reconnected(peer: PacketSource): void {
    const entry = this.#byIncarnation.get(peer.incarnation)
    if (entry === undefined) return
    entry.link.reconnected()
    this.#touched.add(entry)
  }

  /** Removes and returns the next message that may be handled. */
  next(): Arrival | undefined {
    for (const entry of this.#arrived) {
      const first = entry.link.peek()
      if (first !== undefined && first.epoch <= this.#installed) {
        entry.link.consume()
        this.#touched.add(entry)
        return { from: entry.peer.id, epoch: first.epoch, message: first.message }
      }
      this.#arrived.delete(entry)
    }
    return undefined
  }

  /** The segments to send now, by peer. */
  flush(now: Instant): readonly { readonly peer: LinkPeer; readonly segment: LinkSegment }[] {
    if (this.#earliest !== undefined && this.#earliest <= now) this.#touchDue(now)
    if (this.#touched.size + this.#arrived.size === 0) return []
    const sending: { peer: LinkPeer; segment: LinkSegment }[] = []
    for (const entry of this.#touched) {
      const segment = entry.link.flush(now)
      if (segment !== undefined) sending.push({ peer: entry.peer, segment })
      const at = entry.link.deadline()
      if (at !== undefined) this.#earliest = Math.min(at, this.#earliest ?? at)
    }
    this.#touched.clear()
    this.#passTurn()
    return sending
  }

  #touchDue(now: Instant): void {
    this.#earliest = undefined
    for (const entry of this.#byIncarnation.values()) {
      const at = entry.link.deadline()
      if (at === undefined) continue
      if (at <= now) this.#touched.add(entry)
      else this.#earliest = Math.min(at, this.#earliest ?? at)
    }
  }

  /** Rotates the peers, so that a busy one cannot starve the others. */
  #passTurn(): void {
    if (this.#arrived.size < 2) return
    const [first] = this.#arrived
    if (first !== undefined && this.#arrived.delete(first)) this.#arrived.add(first)
  }

  deadline(): Instant | undefined {
    return this.#earliest
  }

  /** The queue depth of the fullest link, or 0 if no link is congested. */
  get congestion(): number {
    if (this.#congested.size === 0) return 0
    return Math.max(...Array.from(this.#congested, ({ link }) => link.pending))
  }

  /**
   * True while a peer has a full window of unacknowledged transfers. Other messages do not count, so client
   * load cannot throttle recovery.
   */
  get hasBacklog(): boolean {
    for (const { link, pushed, transfers } of this.#byId.values()) {
      const isUnread = (transfers.first ?? 0) > pushed - link.pending
      if (isUnread && transfers.length === LINK_LIMITS.windowMax) return true
    }
    return false
  }

  get pending(): number {
    let sum = 0
    for (const entry of this.#byIncarnation.values()) sum += entry.link.pending
    return sum
  }

  #remember(entry: Entry): void {
    this.#byId.set(entry.peer.id, entry)
    this.#byIncarnation.set(entry.peer.incarnation, entry)
  }

  #forget(entry: Entry): void {
    this.#byId.delete(entry.peer.id)
    this.#byIncarnation.delete(entry.peer.incarnation)
    this.#touched.delete(entry)
    this.#congested.delete(entry)
    this.#arrived.delete(entry)
  }
}
