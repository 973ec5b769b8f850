/**
 * Runs the state transfer at the start of one view, on the primary and on the other members (V4). Each step is bounded, so
 * that no heartbeat waits for a backlog.
 */
import type { View } from '@holdfast/membership'
import {
  type AttachedItem,
  type AttachmentChange,
  sendsOnlyDifferences,
} from '@holdfast/membership/internal'
import type { Instant, NodeId } from '@holdfast/primitives'
import { nameOf } from '../model/engine-view.ts'
import type { ReservationMessage, Row, Rows } from './messages.ts'
import type { OwnRoom } from './own-room.ts'
import type { Replica } from './replica.ts'
import { Intake, rowsFor } from './state-transfer.ts'

/** How many stored items the primary takes in one step, and how many messages it sends to each member. */
const STEP = { items: 500, messages: 4 }

interface Context {
  readonly view: View
  readonly self: NodeId
  readonly primaryId: NodeId
  readonly replica: Replica
  readonly room: OwnRoom
  /** True if this node has never had the whole list. */
  readonly isJoining: boolean
  send(to: NodeId, message: ReservationMessage, now: Instant): void
  takesRows(to: NodeId): boolean
  isActive(): boolean
  onChanged(changes: readonly AttachmentChange[], now: Instant): void
  onCaughtUp(now: Instant): void
}

export class CatchUp {
  isCaughtUp = false
  readonly #round: Context
  readonly #intake: Intake
  /** On a primary without a list: the items of the store that it has yet to take. */
  #stored: IteratorObject<AttachedItem> | undefined
  /** On the primary: the members that lack rows. Each has its messages once its digests have come. */
  readonly #lacking = new Map<NodeId, Iterator<Rows> | undefined>()
  /** How many messages the primary has sent to each member. */
  readonly #sent = new Map<NodeId, number>()
  /** How many buckets this member lacked at first. */
  #buckets: number | undefined
  #now: Instant = 0

  constructor(round: Context) {
    this.#round = round
    this.#intake = new Intake(round.replica)
  }

  /** `stored`: the list, for a primary that has none. */
  begin(stored: Iterable<AttachedItem> | undefined, now: Instant): void {
    const { view, self, primaryId, replica, send } = this.#round
    const isWhole = !sendsOnlyDifferences(view)
    if (self !== primaryId) {
      const digests = replica.entries.digests()
      if (!isWhole) send(primaryId, { kind: 'reservation-digests', digests }, now)
      return
    }
    for (const { id } of view.members) if (id !== self) this.#lacking.set(id, undefined)
    if (stored === undefined) this.#finish(now)
    else this.#stored = Iterator.from(stored)
    this.load(now)
    if (isWhole) this.#sendWhole(now)
  }

  /** As long as the cluster may have a member of 0.5.0, all rows must precede the primary's `transfers-done`. */
  #sendWhole(now: Instant): void {
    const { replica, send } = this.#round
    while (this.#stored !== undefined) this.load(now)
    for (const { kind, rows } of rowsFor(replica, [], () => now))
      for (const to of rows.length > 0 ? this.#lacking.keys() : []) send(to, { kind, rows }, now)
    this.#lacking.clear()
  }

  onTransfersDone(from: NodeId, now: Instant): void {
    const { view, primaryId, room, onChanged } = this.#round
    if (from !== primaryId || sendsOnlyDifferences(view) || room.refusal !== undefined) return
    onChanged(this.#intake.completeAll(now), now)
    this.#finish(now)
  }

  #finish(now: Instant): void {
    this.isCaughtUp = true
    this.#round.onCaughtUp(now)
  }

  // --- the primary ------------------------------------------------------------------------------

  /** Takes the next part of the store's list. */
  load(now: Instant): void {
    const { replica, room } = this.#round
    if (this.#stored === undefined) return
    const rows: Row[] = []
    for (let next = this.#stored.next(); next.done !== true; next = this.#stored.next())
      if (rows.push({ item: next.value }) === STEP.items) break
    this.#intake.add(rows, now)
    const fits = room.takes(replica.quota.memory)
    if (fits && rows.length === STEP.items) return
    this.#stored = undefined
    if (!fits) return
    this.#intake.completeAll(now)
    this.#finish(now)
  }

  onDigests(from: NodeId, digests: readonly number[]): void {
    const messages = rowsFor(this.#round.replica, digests, () => this.#now)
    if (this.#lacking.has(from)) this.#lacking.set(from, messages)
  }

  /** Call this once the primary is caught up itself. */
  sendRows(now: Instant): void {
    const { send } = this.#round
    this.#now = now
    for (const [to, messages] of this.#lacking) {
      for (let sent = 0; messages && sent < STEP.messages && this.#takesRows(to); sent += 1) {
        const message: Rows = messages.next().value
        send(to, message, now)
        this.#sent.set(to, (this.#sent.get(to) ?? 0) + 1)
        if (message.left === 0 && this.#lacking.delete(to)) break
      }
    }
  }

  /** A long transfer waits for the view to be active. It could keep a slow member from storing the view, which gets it evicted. */
  #takesRows(to: NodeId): boolean {
    const { isActive, takesRows } = this.#round
    return ((this.#sent.get(to) ?? 0) < STEP.messages || isActive()) && takesRows(to)
  }

  /** True on the primary, once it may change the list. */
  get hasSentAll(): boolean {
    return this.#round.self === this.#round.primaryId && this.#lacking.size === 0
  }

  get hasWork(): boolean {
    if (!this.isCaughtUp) return this.#stored !== undefined
    if (this.#lacking.size === 0) return false
    return this.#lacking.entries().some(([to, messages]) => messages && this.#takesRows(to))
  }

  // --- the other members ------------------------------------------------------------------------

  onRows({ rows, buckets = [], left, memory = 0 }: Rows, now: Instant): void {
    const { view, primaryId, replica, room, isJoining, onChanged } = this.#round
    if (isJoining && !room.takes(Math.max(memory, replica.quota.memory))) return
    onChanged(this.#intake.add(rows, now), now)
    onChanged(this.#intake.complete(buckets, now), now)
    if (left === undefined) return
    this.#buckets ??= left + buckets.length
    room.onProgress([nameOf(view, primaryId)], left === 0 ? 1 : 1 - left / this.#buckets, now)
    if (left === 0) this.#finish(now)
  }
}
