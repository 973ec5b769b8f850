/**
 * The lock layer: the lock engine and its recovery, between peer links and sessions. This file schedules
 * their work. Membership and pings never wait for it.
 *
 *     views ────────────► recovery ──► transfers ─────────┐
 *     link messages ──────┤                               ├──► links
 *     session calls ──────► lock engine ──► messages ─────┘
 *                                └────────► events ───────────► sessions
 *
 * Rules, in addition to N1 and N3 in `node-machine.ts`:
 *
 * - During a long recovery step, calls, messages and newer views wait (R6). No view is skipped.
 * - Calls also wait until this node has sent all its transfers, so load cannot delay them. Fencing tokens
 *   depend on this: if a resource issued a token and was released before its directory entry was sent, it
 *   would open at its new directory node without its counter.
 * - Each input to the node processes one batch of pending work.
 * - Links exert backpressure. As a queue grows, long-running work slows down, then calls pause, and then that work.
 *   So session cleanup and a flood of calls cannot starve each other. Recovery is throttled only by its own
 *   unacknowledged transfers.
 * - Answers get no backpressure, because two nodes would wait for each other. Their number is bounded by that of the
 *   locks, so a link has room for those of all locks. Its overflow would get a node evicted.
 */

import {
  createLockEngine,
  defaultLimits,
  type EngineOutput,
  type LockEngine,
} from '@holdfast/lock-engine'
import type { EngineLimits } from '@holdfast/lock-engine/internal'
import type { Membership, View } from '@holdfast/membership'
import {
  type Epoch,
  earliestOf,
  type Instant,
  type Millis,
  type NodeId,
  type NodeName,
} from '@holdfast/primitives'
import { unreachable } from '@holdfast/primitives/internal'
import {
  createRecovery,
  isForRecovery,
  type Recovery,
  type RecoveryMessage,
  type RecoveryOutput,
  transferRecordsMax,
} from '@holdfast/recovery'
import type { Routes } from '@holdfast/recovery/internal'
import { LINK_LIMITS } from '@holdfast/transport/link'
import { nameOf, othersStay, toRecoveryView } from '../model/engine-view.ts'
import type { Outbox } from '../peers/outbox.ts'
import { CONGESTION_THRESHOLD, PeerLinks } from '../peers/peer-links.ts'
import { isRouteMessage } from '../peers/route-checks.ts'
import type { VoterLog } from '../reservations/log/voter-log.ts'
import { isReservationMessage } from '../reservations/messages.ts'
import type { OwnRoom } from '../reservations/own-room.ts'
import type { PersistentLocks } from '../reservations/persistent-locks.ts'
import { Reservations } from '../reservations/reservations.ts'

/** A transferred record costs about as much as eight calls. */
const TRANSFER_COST = 8 * transferRecordsMax
/** The link queue depth at which each kind of work pauses. */
const BACKPRESSURE_THRESHOLDS = {
  calls: 4 * CONGESTION_THRESHOLD,
  longWork: 8 * CONGESTION_THRESHOLD,
}
/** While a link is congested, long-running work does one chunk in this time. */
const LONG_WORK_PAUSE_MS: Millis = 50
/** What a lock can get without a further call: `queued`, `granted`, `blocking` and `unlocked`. */
const ANSWERS_PER_LOCK = 4
/**
 * Recovery only delays each batch and never blocks, because the peer may read nothing until its own step
 * ends.
 */
const RECOVERY_PAUSE_MS: Millis = 50

/** The outputs of the engine for one session. */
export type SessionOutput = Extract<EngineOutput, { readonly session: number }>

/** The parts of the node that the layer uses. */
export interface LockLayerContext {
  readonly self: NodeName
  readonly membership: Membership
  readonly outbox: Outbox
  readonly routes: Routes
  readonly log: VoterLog
  readonly room: OwnRoom
  readonly isDiskless: boolean
  isActing(): boolean
  persistentLocks(): PersistentLocks
  /** Passes the next queued call to the engine. Returns false if there is none. */
  giveCall(now: Instant): boolean
  /** Handles an admin request or response from a peer. Returns false for a lock engine message. */
  handleAdminMessage(from: NodeId, message: unknown, now: Instant): boolean
  onSession(output: SessionOutput, now: Instant): void
  onHandedOver(epoch: Epoch): void
  /** Called when all trees are open in the membership's newest view, and links to its members exist. */
  onRecovered(view: View, now: Instant): void
}

export class LockLayer {
  readonly engine: LockEngine
  readonly recovery: Recovery
  readonly reservations: Reservations
  readonly links: PeerLinks
  readonly #node: LockLayerContext
  readonly #batchSize: number
  /** Views that the membership has installed, and this layer has not. */
  readonly #views: View[] = []
  /** The newest epoch that recovery knows to be active. */
  #activated: Epoch = 0
  /** The remaining budget of this batch. Each call, message, engine output and step of the engine costs one unit. */
  #budgetLeft = 0
  #tickedAt: Instant = 0
  /** True after a message with rows. A turn takes only one, or heartbeats and views would queue up behind them. */
  #awaitsTick = false

  constructor(node: LockLayerContext, limits: Partial<EngineLimits>, hashSeed?: number) {
    this.#node = node
    this.#batchSize = limits.portion ?? defaultLimits.portion
    const { locksMax = 0, locksInMemory = defaultLimits.locksMax } = limits
    const answersMax = ANSWERS_PER_LOCK * Math.max(locksMax, locksInMemory)
    this.links = new PeerLinks(Math.ceil(LINK_LIMITS.outboxMax + answersMax))
    this.engine = createLockEngine({ limits, hashSeed })
    this.recovery = createRecovery(this.engine)
    this.reservations = new Reservations({
      ...node,
      engine: this.engine,
      send: (to, message, now) => this.send(to, message, now, message.kind === 'reservation-rows'),
      takesRows: (to) => this.links.takesBulk(to),
    })
  }

  get #takesMessages(): boolean {
    return this.#node.isActing() && !this.recovery.isBusy() && this.#views.length === 0 // N1, R6
  }

  /** When the engine may get its next tick. */
  get #ticksFrom(): Instant | undefined {
    const { congestion } = this.links
    if (!this.#takesMessages || congestion >= BACKPRESSURE_THRESHOLDS.longWork) return undefined
    return congestion === 0 ? Number.NEGATIVE_INFINITY : this.#tickedAt + LONG_WORK_PAUSE_MS
  }

  /** True when the engine may get a call now. */
  get takesCalls(): boolean {
    if (!this.reservations.isSynced) return false // V5
    const hasTransfers = this.recovery.deadline() !== undefined
    return (
      this.#takesMessages && !hasTransfers && this.links.congestion < BACKPRESSURE_THRESHOLDS.calls
    )
  }

  /** Before the state transfer, this member may lack an uncommitted reservation that a persistent lock has to end. */
  get #backsLocks(): boolean {
    return this.takesCalls && this.reservations.isCurrent
  }

  /** True when the engine accepts calls and all its trees are open. */
  get isRecovered(): boolean {
    return this.takesCalls && this.recovery.describe() === undefined
  }

  // --- views ------------------------------------------------------------------------------------

  install(view: View, now: Instant): void {
    this.#views.push(view)
    this.#installViews(now)
  }

  #installViews(now: Instant): void {
    const { self } = this.#node
    // The outputs of a view enter the links before the next view is installed there.
    for (this.routeOutputs(now); !this.recovery.isBusy(); this.routeOutputs(now)) {
      const [view] = this.#views
      if (view === undefined || !this.reservations.mayInstall(view, now)) return
      this.#views.shift()
      const others = view.members.filter(({ node }) => node !== self)
      const joined = view.members.find(({ node }) => node === self)?.joined ?? 0
      this.links.install(others, view.epoch, joined)
      this.reservations.install(view, now)
      const forLocks = toRecoveryView(view, self)
      this.#node.routes.install(view, now)
      if (forLocks !== undefined)
        this.recovery.handle({ kind: 'view-installed', view: forLocks }, now)
    }
  }

  #activate(now: Instant): boolean {
    const { membership, routes } = this.#node
    const epoch = membership.view?.epoch ?? 0
    if (
      epoch === this.#activated ||
      !routes.barrier.areAllDone(epoch) ||
      !membership.mayTakeOver(now)
    )
      return false // N3
    // V5. A leaving member takes over nothing.
    if (!this.reservations.isSynced && !othersStay(membership.view, this.#node.self)) return false
    this.#activated = epoch
    this.recovery.handle({ kind: 'view-activated', epoch }, now)
    return true
  }

  // --- time -------------------------------------------------------------------------------------

  deadline(now: Instant): Instant | undefined {
    const { routes } = this.#node
    const hasWork = this.#budgetLeft <= 0 || this.#awaitsTick || routes.hasWork
    const takesMessages = this.#takesMessages
    if (hasWork && takesMessages) return now
    return earliestOf(
      routes.barrier.deadline(now),
      takesMessages ? routes.limit.deadline() : undefined,
      this.#engineDeadline(),
      takesMessages ? this.#reservationsDeadline(now) : undefined,
      this.#backsLocks ? this.#node.persistentLocks().deadline(now) : undefined,
      this.#recoveryDeadline(),
      this.links.deadline(),
    )
  }

  #engineDeadline(): Instant | undefined {
    const from = this.#ticksFrom
    if (from === undefined) return undefined
    const at = this.engine.deadline()
    return at === undefined ? undefined : Math.max(at, from)
  }

  #reservationsDeadline(now: Instant): Instant | undefined {
    const at = this.reservations.deadline()
    return at === undefined ? undefined : Math.max(at, now)
  }

  #recoveryDeadline(): Instant | undefined {
    if (!this.#node.isActing()) return undefined // N1
    const at = this.recovery.deadline()
    // Do not throttle while a view is pending: it may remove the very peer that is not reading.
    const isPaused = at !== undefined && this.#views.length === 0 && this.links.hasBacklog
    return isPaused ? at + RECOVERY_PAUSE_MS : at
  }

  tick(now: Instant): void {
    this.#awaitsTick = false
    if (!this.reservations.isSynced && this.#takesMessages) this.reservations.load(now)
    if (now >= (this.#ticksFrom ?? Number.POSITIVE_INFINITY)) {
      this.#tickedAt = now
      this.engine.handle({ kind: 'tick' }, now)
    }
    const at = this.#recoveryDeadline()
    if (at === undefined || at > now) return
    this.recovery.handle({ kind: 'tick' }, now)
    this.#installViews(now)
  }

  // --- waiting work -----------------------------------------------------------------------------

  /** Processes one batch of pending work, alternating between calls and messages. */
  work(now: Instant): void {
    // The first view may have waited for the store.
    if (!this.reservations.isSynced) this.#installViews(now)
    this.#workBatch(now)
    if (!this.#takesMessages) return
    if (this.#backsLocks) this.#node.persistentLocks().work(now)
    this.reservations.work(now)
    this.routeOutputs(now)
  }

  #workBatch(now: Instant): void {
    this.routeOutputs(now)
    this.#budgetLeft = this.#batchSize
    while (this.#budgetLeft > 0 && this.#takesMessages) {
      this.#budgetLeft -= this.#node.routes.work(now)
      if (this.#activate(now)) this.routeOutputs(now)
      if (!this.#takesMessages) return
      const hadCall = this.takesCalls && this.#node.giveCall(now)
      const hadMessage = this.#deliver(now)
      if (!hadCall && !hadMessage && !this.#node.routes.hasWork) return
      this.#budgetLeft -= 1 + this.engine.workDone
      this.routeOutputs(now)
    }
  }

  #deliver(now: Instant): boolean {
    const next = this.#awaitsTick ? undefined : this.links.next()
    if (next === undefined) return false
    const { from, epoch, message } = next
    if (isForRecovery(message)) {
      this.#budgetLeft -= TRANSFER_COST
      this.reservations.onRecoveryMessage(from, message, now)
      this.recovery.handle({ kind: 'received', from, message }, now)
    } else if (isRouteMessage(message)) this.#node.routes.receive(from, epoch, message, now)
    else if (isReservationMessage(message)) {
      this.#awaitsTick = message.kind === 'reservation-rows' && message.rows.length > 0
      this.reservations.receive(from, epoch, message, now)
    } else if (!this.#node.handleAdminMessage(from, message, now)) {
      this.engine.handle({ kind: 'received', from, epoch, message }, now)
    }
    return true
  }

  // --- outputs ----------------------------------------------------------------------------------

  /** Dispatches outputs. Recovery goes first, because its transfers must precede resent calls on the link. */
  routeOutputs(now: Instant): void {
    for (const output of this.recovery.drain()) this.#onRecovery(output, now)
    for (const output of this.engine.drain()) {
      this.#budgetLeft -= 1
      this.#onEngine(output, now)
    }
  }

  #onRecovery(output: RecoveryOutput, now: Instant): void {
    const { outbox, membership } = this.#node
    switch (output.kind) {
      case 'send':
        this.send(output.to, output.message, now, hasBatches(output.message))
        this.links.noteTransfer(output.to)
        break
      case 'recovered':
        outbox.observe(output)
        this.reservations.onRecovered(output.epoch)
        if (membership.view?.epoch === output.epoch) this.#node.onRecovered(membership.view, now)
        break
      case 'handed-over':
        this.#node.onHandedOver(output.epoch)
        break
      case 'rejected':
        outbox.observe({ ...output, from: nameOf(membership.view, output.from) })
        break
      default:
        unreachable(output)
    }
  }

  #onEngine(output: EngineOutput, now: Instant): void {
    if (output.kind === 'send') this.send(output.to, output.message, now)
    else if (output.kind === 'propose') this.#node.membership.handle(output, now)
    else if (output.kind === 'observed')
      this.#node.outbox.observe({ kind: 'locks', fact: output.fact })
    else this.#node.onSession(output, now)
  }

  /**
   * Sends a message. If the link overflows and drops it, the peer is reported as unreachable, and the cluster
   * evicts one of the two nodes.
   */
  send(to: NodeId, message: unknown, now: Instant, isBulk = false): void {
    // While a newer view is pending, the membership may know `to` as a different incarnation, so do not
    // report it.
    if (this.links.push(to, message, isBulk) || this.#views.length > 0) return
    const { membership } = this.#node
    membership.handle({ kind: 'unreachable', node: nameOf(membership.view, to) }, now)
  }
}

/** True for a transfer with batches of compact locks. */
function hasBatches(message: RecoveryMessage): boolean {
  return message.kind === 'transfer' && message.records.some((one) => Object(one).kind === 'lone')
}
