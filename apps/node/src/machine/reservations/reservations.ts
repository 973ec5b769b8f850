/** A member's part in the primary-backup replication of reservations. The README has the rules and the proof. */
import type { LockEngine } from '@holdfast/lock-engine'
import type { Membership, View } from '@holdfast/membership'
import type { AttachedItem, AttachmentPort, ViewMember } from '@holdfast/membership/internal'
import type { Epoch, Instant, NodeId, NodeName } from '@holdfast/primitives'
import { CatchUp } from './catch-up.ts'
import type { VoterLog } from './log/voter-log.ts'
import {
  ABANDONED,
  type Ack,
  type Change,
  type Outcome,
  type Request,
  type ReservationMessage,
} from './messages.ts'
import type { OwnRoom } from './own-room.ts'
import { Primary } from './primary.ts'
import { memoryOf, NO_DISK, noRoom, type Room } from './quota.ts'
import { Replica } from './replica.ts'

/** How many reservations of a purge a member asks to end at once. */
const ENDING_MAX = 256
/** The memory of a member that has not named any. */
const UNLIMITED = Number.MAX_SAFE_INTEGER

interface Context {
  readonly self: NodeName
  readonly membership: Membership
  readonly engine: LockEngine
  readonly log: VoterLog
  readonly room: OwnRoom
  readonly isDiskless: boolean
  send(to: NodeId, message: ReservationMessage, now: Instant): void
  /** False while the link to that member has a full window of rows. */
  takesRows(to: NodeId): boolean
}

type OnOutcome = (outcome: Outcome, now: Instant) => void

/** The state that ends with a view. */
interface Round {
  readonly view: View
  readonly self: NodeId
  readonly primaryId: NodeId
  readonly catchUp: CatchUp
  isOpen: boolean
  /** Present on the primary, once it has recovered and has sent all rows. */
  primary?: Primary
  /** The requests that the primary has yet to serve. */
  readonly inbox: [NodeId, Request][]
  acked: Omit<Ack, 'kind'>
  /** The store's capacity for each member, because any of them may come to write it. */
  readonly capacities: Map<NodeId, number>
  /** The memory of each member that has said so, this one included. */
  readonly rooms: Map<NodeId, Omit<Room, 'capacity'>>
  readonly asked: Map<number, OnOutcome>
  /** Those of the engine's `unwanted` that the primary has been asked to end. */
  readonly ending: Set<string>
}

export class Reservations {
  /** False until this incarnation has had the whole list once (V5). */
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
    const { count = 0, length = 0 } = store?.loaded?.() ?? {}
    if (!this.#node.room.takes(memoryOf(count, length))) return false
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
    const store = this.#storeOf(view)
    const replica = this.#replica
    const catchUp = new CatchUp({
      ...{ view, self, primaryId, replica, room: this.#node.room, isJoining: !this.isSynced },
      send: this.#node.send,
      takesRows: this.#node.takesRows,
      isActive: () => this.#node.membership.activeEpoch >= view.epoch,
      onChanged: (changes, at) => this.isSynced && store?.update(replica, at, changes),
      onCaughtUp: (at) => this.#onCaughtUp(view, at),
    })
    this.#store = store
    this.#round = {
      ...{ view, self, primaryId, catchUp },
      isOpen: false,
      inbox: [],
      acked: { applied: 0, stored: 0 },
      capacities: new Map(),
      rooms: new Map(),
      asked: new Map(),
      ending: new Set(),
    }
    this.#announceRoom(this.#round, now)
    const isLoading = self === primaryId && !this.isSynced
    catchUp.begin(isLoading ? store?.load(view.epoch, now) : undefined, now)
  }

  #onCaughtUp({ founded, epoch }: View, now: Instant): void {
    this.#replica.era = founded + epoch
    this.#replica.serial = 0
    this.#store?.update(this.#replica, now, this.isSynced ? [] : undefined)
    this.isSynced = true
  }

  /** True when this member's list is that of the installed view's primary. */
  get isCurrent(): boolean {
    return this.#round?.catchUp.isCaughtUp === true
  }

  /** True on a member that gets the list from another. */
  get isBackup(): boolean {
    const { view } = this.#node.membership
    const isMember = view?.members.some(({ node }) => node === this.#node.self) === true
    return isMember && primaryOf(view)?.node !== this.#node.self
  }

  onRecoveryMessage(from: NodeId, message: unknown, now: Instant): void {
    const { kind, epoch } = message as Record<string, unknown>
    const round = this.#round
    if (kind === 'transfers-done' && epoch === round?.view.epoch)
      round?.catchUp.onTransfersDone(from, now)
  }

  /** No master outside the view acts any more. */
  onRecovered(epoch: Epoch): void {
    if (this.#round?.view.epoch === epoch) this.#round.isOpen = true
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

  // --- room -------------------------------------------------------------------------------------

  /** Whether `put` would find room now. */
  hasRoomFor(item: AttachedItem): boolean {
    return this.#replica.quota.refusal(item, this.#room) === undefined
  }

  /** The message for a reservation that finds no room. */
  whyFull(item: AttachedItem): string {
    if (this.#node.isDiskless) return NO_DISK
    // Only the primary knows what the store takes from each member.
    return this.#replica.quota.refusal(item, this.#room) ?? noRoom('the limit was reached')
  }

  get #room(): Room {
    const { self, isDiskless } = this.#node
    const { rooms = [], capacities = [] } = this.#round ?? {}
    const own = isDiskless ? 0 : (this.#store?.capacity?.() ?? Infinity)
    const least = smallest([{ memory: UNLIMITED, node: self }, ...rooms.values()])
    return { ...least, capacity: Math.min(own, ...capacities.values()) }
  }

  /** Only the primary hears from witnesses, so it speaks for them. */
  #announceRoom(round: Round, now: Instant): void {
    const { self, room, log } = this.#node
    const least = smallest([
      { memory: Math.min(room.memory, UNLIMITED), node: self },
      ...log.rooms(round.view),
    ])
    if (least.memory === (round.rooms.get(round.self)?.memory ?? UNLIMITED)) return
    round.rooms.set(round.self, least)
    this.#sendToOthers(round, { kind: 'reservation-room', ...least }, now)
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
        round.capacities.set(from, message.capacity ?? Infinity)
        round.primary?.onAck(from, message, now)
        break
      case 'reservation-answer':
        round.asked.get(message.ask)?.(message.outcome, now)
        round.asked.delete(message.ask)
        break
      case 'reservation-room':
        round.rooms.set(from, { memory: message.memory, node: message.node })
        break
      case 'reservation-digests':
        round.catchUp.onDigests(from, message.digests)
        break
      case 'reservation-rows':
        round.catchUp.onRows(message, now)
        break
      default:
        // A member that is too small has refused the rows.
        if (round.catchUp.isCaughtUp) this.#apply(message, now)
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
    if (round?.catchUp.hasWork) return 0
    const hasUnwanted =
      round?.isOpen && round.ending.size === 0 && this.#node.engine.reserved.unwanted.size > 0
    return hasUnwanted ? 0 : round?.primary?.deadline()
  }

  /** Call this once in each turn, while the engine takes messages. */
  load(now: Instant): void {
    this.#round?.catchUp.load(now)
  }

  /** Call this after each batch of inputs, while the engine takes messages. */
  work(now: Instant): void {
    const round = this.#round
    if (round === undefined) return
    this.#announceRoom(round, now)
    if (round.isOpen) this.#endUnwanted(round, now)
    if (!round.catchUp.isCaughtUp) return
    round.catchUp.sendRows(now)
    if (round.isOpen && round.catchUp.hasSentAll) this.#serve(round, now)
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

  #serve(round: Round, now: Instant): void {
    round.primary ??= this.#createPrimary(round)
    for (const [from, request] of round.inbox.splice(0)) {
      const answer: OnOutcome = (outcome, at) =>
        this.#send(round, from, { kind: 'reservation-answer', ask: request.ask, outcome }, at)
      round.primary.serve(request, this.#room, answer, now)
    }
    round.primary.expire(now)
  }

  #createPrimary(round: Round): Primary {
    const broadcast = (change: Change, now: Instant): void => {
      this.#sendToOthers(round, change, now)
      this.#apply(change, now)
    }
    return new Primary(round.view, this.#replica, broadcast, this.#store)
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

function smallest(rooms: readonly Omit<Room, 'capacity'>[]): Omit<Room, 'capacity'> {
  return rooms.reduce((least, one) => (one.memory < least.memory ? one : least))
}
