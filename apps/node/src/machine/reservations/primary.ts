/** Orders the changes of reservations in one view, and expires them. The README has the rules V1 to V3. */
import type { View } from '@holdfast/membership'
import type { AttachedItem, AttachmentPort } from '@holdfast/membership/internal'
import type { Instant, NodeId } from '@holdfast/primitives'
import { ABANDONED, type Ack, type Change, type Outcome, type Request } from './messages.ts'
import type { Room } from './quota.ts'
import type { Replica } from './replica.ts'

/** Expiry waits while so many changes are uncommitted, so that it bounds a turn and delays no client for long. */
const UNCOMMITTED_MAX = 256

type Then = (now: Instant) => void
type Answer = (outcome: Outcome, now: Instant) => void

export class Primary {
  readonly #replica: Replica
  readonly #broadcast: (change: Change, now: Instant) => void
  readonly #applied: Map<NodeId, number>
  #stored: number
  #uncommitted: { readonly serial: number; readonly needsStore: boolean; readonly next: Then }[] =
    []
  /** The ends that an earlier primary has begun. They are finished at once. */
  readonly #inherited: string[]

  /** `broadcast` also applies the change to `replica`. */
  constructor(
    view: View,
    replica: Replica,
    broadcast: (change: Change, now: Instant) => void,
    store?: AttachmentPort,
  ) {
    this.#replica = replica
    this.#broadcast = broadcast
    this.#applied = new Map(view.members.map(({ id }) => [id, 0]))
    this.#stored = (store ?? view.store) === undefined ? Number.POSITIVE_INFINITY : 0
    this.#inherited = [...replica.ending]
  }

  serve(request: Request, room: Room, answer: Answer, now: Instant): void {
    if (request.kind === 'reservation-ask-put') this.#put(request.item, room, answer, now)
    else this.#end(request.id, request.nonce, answer, now)
  }

  #put(item: AttachedItem, room: Room, answer: Answer, now: Instant): void {
    const { entries, quota } = this.#replica
    const isNew = entries.get(item.id) === undefined
    // A repeated call must not revive a reservation that has expired since.
    if (this.#replica.nonceOf(item.id) !== undefined) answer('done', now)
    else if (isNew && quota.refusal(item, room) !== undefined) answer('full', now)
    else this.#commit({ kind: 'reservation-put', item }, (at) => answer('done', at), now)
  }

  #end(id: string, given: string, answer: Answer, now: Instant): void {
    const nonce = this.#replica.nonceOf(id) ?? (this.#replica.entries.get(id) && given)
    const reply: Then = (at) => answer(nonce === given ? 'done' : 'gone', at) // V3
    const drop: Then = (at) => this.#commit({ kind: 'reservation-drop', id }, reply, at)
    // For an unknown id this commits a no-op, by which a client learns that changes can commit.
    if (nonce === undefined) this.#commit({ kind: 'reservation-end', id, nonce: given }, reply, now)
    else this.#commit({ kind: 'reservation-end', id, nonce }, drop, now) // V2
  }

  #commit(change: Change, next: Then, now: Instant): void {
    this.#broadcast(change, now)
    const needsStore = this.#replica.toStore(change, now).length > 0
    this.#uncommitted.push({ serial: this.#replica.serial, needsStore, next })
  }

  onAck(from: NodeId, { applied, stored }: Ack, now: Instant): void {
    this.#applied.set(from, applied)
    this.#stored = Math.max(this.#stored, stored)
    const everywhere = Math.min(...this.#applied.values())
    const { committed = [], waiting = [] } = Object.groupBy(
      this.#uncommitted,
      ({ serial, needsStore }) => {
        const isStored = !needsStore || serial <= this.#stored
        return serial <= everywhere && isStored ? 'committed' : 'waiting' // V1
      },
    )
    this.#uncommitted = waiting
    for (const { next } of committed) next(now)
  }

  deadline(): Instant | undefined {
    const dueAt = this.#inherited.length > 0 ? 0 : this.#replica.entries.dueAt
    return this.#uncommitted.length < UNCOMMITTED_MAX && dueAt < Infinity ? dueAt : undefined
  }

  expire(now: Instant): void {
    const count = UNCOMMITTED_MAX - this.#uncommitted.length
    if (count <= 0) return
    const inherited = this.#inherited.splice(0, count)
    const due = this.#replica.entries.takeDue(count - inherited.length, now)
    for (const id of [...inherited, ...due.map((entry) => entry.id)])
      this.#end(id, ABANDONED, () => undefined, now)
  }
}
