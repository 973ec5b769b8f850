/** A member's part in the primary-backup replication of reservations. The README has the rules and the proof. */
import type { LockEngine } from '@holdfast/lock-engine'
import type { Membership, View } from '@holdfast/membership'
import type { AttachedItem, AttachmentPort, ViewMember } from '@holdfast/membership/internal'
import type { Epoch, Instant, NodeId, NodeName } from '@holdfast/primitives'
import type { VoterLog } from './log/voter-log.ts'
import {
  ABANDONED,
  type Ack,
  type Change,
  type Outcome,
  type Request,
  type ReservationMessage,
  type Row,
} from './messages.ts'
import { Primary } from './primary.ts'
import { FULL, NO_DISK } from './quota.ts'
import { Replica } from './replica.ts'
import { snapshotMessages } from './snapshot.ts'

/** How many reservations of a purge a member asks to end at once. */
const ENDING_MAX = 256

interface Context {
  readonly self: NodeName
  readonly membership: Membership
  readonly engine: LockEngine
  readonly log: VoterLog
  readonly isDiskless: boolean
  send(to: NodeId, message: ReservationMessage, now: Instant): void
}

type OnOutcome = (outcome: Outcome, now: Instant) => void

/** The state that ends with a view. */
interface Round {
  readonly view: View
  readonly self: NodeId
  readonly primaryId: NodeId
  /** The rows so far, until the snapshot is complete. */
  snapshot: Row[] | undefined
  isOpen: boolean
  /** Present on the primary, once it has recovered. */
  primary?: Primary
  /** The requests that the primary has yet to serve. */
  readonly inbox: [NodeId, Request][]
  acked: Omit<Ack, 'kind'>
  /** The store's capacity for each member, because any of them may come to write it. */
  readonly capacities: Map<NodeId, number>
  readonly asked: Map<number, OnOutcome>
  /** Those of the engine's `unwanted` that the primary has been asked to end. */
  readonly ending: Set<string>
}

export class Reservations {
  /** False until this incarnation has its first snapshot (V5). */
  isSynced = false
  readonly #node: Context
  readonly #replica: Replica
  #store: AttachmentPort | undefined
  #round: Round | undefined
  #asks = 0

  constructor(node: Context) {
    this.#node = node
    this.#replica = new Replica(node.engine.reserved)
  }

  // --- views ------------------------------------------------------------------------------------

  /** False while this node would be the primary, and must first read the store. */
  mayInstall(view: View, now: Instant): boolean {
    if (this.isSynced || primaryOf(view)?.node !== this.#node.self) return true
    const store = this.#storeOf(view)
    return store === undefined || store.load(view.epoch, now) !== undefined
  }

  #storeOf(view: View): AttachmentPort | undefined {
    const { membership, log, self } = this.#node
    return membership.attachment?.() ?? log.portFor(view, primaryOf(view)?.node === self)
  }

  /** Call this before recovery sends anything in the view. */
  install(view: View, now: Instant): void {
    const self = view.members.find(({ node }) => node === this.#node.self)?.id
    const primaryId = primaryOf(view)?.id
    if (self === undefined || primaryId === undefined) return
    for (const onOutcome of this.#round?.asked.values() ?? []) onOutcome('retry', now)
    const round: Round = {
      view,
      self,
      primaryId,
      snapshot: [],
      isOpen: false,
      inbox: [],
      acked: { applied: 0, stored: 0 },
      capacities: new Map(),
      asked: new Map(),
      ending: new Set(),
    }
    this.#round = round
    this.#store = this.#storeOf(view)
    if (self !== primaryId) return
    const stored = this.isSynced ? undefined : this.#store?.load(view.epoch, now)
    const rows = stored?.map((item) => ({ item })) ?? this.#replica.rows(now)
    this.#reset(round, rows, now)
    for (const part of snapshotMessages(rows)) this.#sendToOthers(round, part, now) // V4
  }

  /** The primary's `transfers-done` ends its snapshot. */
  onRecoveryMessage(from: NodeId, message: unknown, now: Instant): void {
    const { kind, epoch } = message as Record<string, unknown>
    const round = this.#round
    if (round === undefined || kind !== 'transfers-done' || epoch !== round.view.epoch) return
    if (from === round.primaryId && round.snapshot) this.#reset(round, round.snapshot, now)
  }

  #reset(round: Round, rows: readonly Row[], now: Instant): void {
    round.snapshot = undefined
    this.isSynced = true
    this.#replica.reset(round.view.founded + round.view.epoch, rows, now)
    this.#store?.update(this.#replica, now)
  }

  /** No master outside the view acts any more. */
  onRecovered(epoch: Epoch): void {
    const round = this.#round
    if (round?.view.epoch !== epoch) return
    round.isOpen = true
    if (round.self !== round.primaryId) return
    round.primary = new Primary(
      round.view,
      this.#replica,
      (change, now) => {
        this.#sendToOthers(round, change, now)
        this.#apply(change, now)
      },
      this.#store,
    )
  }

  // --- requests ---------------------------------------------------------------------------------

  put(item: AttachedItem, onOutcome: OnOutcome, now: Instant): void {
    this.#ask({ kind: 'reservation-ask-put', ask: ++this.#asks, item }, onOutcome, now)
  }

  end(id: string, nonce: string, onOutcome: OnOutcome, now: Instant): void {
    this.#ask({ kind: 'reservation-ask-end', ask: ++this.#asks, id, nonce }, onOutcome, now)
  }

  get count(): number {
    return this.#replica.entries.size
  }

  /** Whether `put` would find room now. */
  hasRoomFor(item: AttachedItem): boolean {
    return this.#replica.quota.admits(item, this.#capacity)
  }

  /** The message for a reservation that finds no room. */
  get whyFull(): string {
    return this.#node.isDiskless ? NO_DISK : FULL
  }

  get #capacity(): number {
    return this.#node.isDiskless ? 0 : (this.#store?.capacity?.() ?? Number.POSITIVE_INFINITY)
  }

  /** The number of this member's requests without an answer. */
  get pending(): number {
    return this.#round?.asked.size ?? 0
  }

  #ask(request: Request, onOutcome: OnOutcome, now: Instant): void {
    const round = this.#round
    if (round?.isOpen !== true) {
      onOutcome('retry', now)
      return
    }
    round.asked.set(request.ask, onOutcome)
    this.#send(round, round.primaryId, request, now)
  }

  // --- messages ---------------------------------------------------------------------------------

  receive(from: NodeId, epoch: Epoch, message: ReservationMessage, now: Instant): void {
    const round = this.#round
    if (round?.view.epoch !== epoch) return
    switch (message.kind) {
      case 'reservation-ask-put':
      case 'reservation-ask-end':
        round.inbox.push([from, message])
        break
      case 'reservation-ack':
        round.capacities.set(from, message.capacity ?? Number.POSITIVE_INFINITY)
        round.primary?.onAck(from, message, now)
        break
      case 'reservation-answer':
        round.asked.get(message.ask)?.(message.outcome, now)
        round.asked.delete(message.ask)
        break
      case 'reservation-rows':
        round.snapshot?.push(...message.rows)
        // A joining node has all to learn, which would take too long for one turn.
        if (!this.isSynced) this.#replica.add(message.rows, now)
        break
      default:
        this.#apply(message, now)
    }
  }

  #apply(change: Change, now: Instant): void {
    this.#replica.apply(change, now)
    this.#store?.update(this.#replica, now, this.#replica.toStore(change, now))
  }

  #send(round: Round, to: NodeId, message: ReservationMessage, now: Instant): void {
    if (to === round.self) this.receive(to, round.view.epoch, message, now)
    else this.#node.send(to, message, now)
  }

  #sendToOthers({ view, self }: Round, message: ReservationMessage, now: Instant): void {
    for (const { id } of view.members) if (id !== self) this.#node.send(id, message, now)
  }

  // --- work -------------------------------------------------------------------------------------

  deadline(): Instant | undefined {
    const round = this.#round
    const hasUnwanted =
      round?.isOpen && round.ending.size === 0 && this.#node.engine.reserved.unwanted.size > 0
    return hasUnwanted ? 0 : round?.primary?.deadline()
  }

  /** Call this after each batch of inputs, while the engine takes messages. */
  work(now: Instant): void {
    const round = this.#round
    if (round === undefined || round.snapshot !== undefined) return
    if (round.isOpen) this.#endUnwanted(round, now)
    if (round.primary !== undefined) this.#serve(round, round.primary, now)
    // The primary's own acknowledgement may commit a change, and cause the next one.
    while (this.#acknowledge(round, now));
  }

  #endUnwanted({ ending }: Round, now: Instant): void {
    for (const id of this.#node.engine.reserved.unwanted) {
      if (ending.size >= ENDING_MAX) return
      if (ending.has(id)) continue
      ending.add(id)
      this.end(id, ABANDONED, () => ending.delete(id), now)
    }
  }

  #serve(round: Round, primary: Primary, now: Instant): void {
    for (const [from, request] of round.inbox.splice(0)) {
      const answer: OnOutcome = (outcome, at) =>
        this.#send(round, from, { kind: 'reservation-answer', ask: request.ask, outcome }, at)
      primary.serve(request, Math.min(this.#capacity, ...round.capacities.values()), answer, now)
    }
    primary.expire(now)
  }

  #acknowledge(round: Round, now: Instant): boolean {
    const { era, serial: applied } = this.#replica
    const version = this.#store?.stored()
    const stored = version?.era === era ? version.serial : 0
    const [capacity, last] = [this.#store?.capacity?.(), round.acked]
    if (applied === last.applied && stored === last.stored && capacity === last.capacity)
      return false
    round.acked = { applied, stored, ...(capacity !== undefined && { capacity }) }
    this.#send(round, round.primaryId, { kind: 'reservation-ack', ...round.acked }, now)
    return true
  }
}

/** The longest-standing member. */
function primaryOf({ members }: View): ViewMember | undefined {
  return members.toSorted((a, b) => a.joined - b.joined || a.id - b.id)[0]
}
