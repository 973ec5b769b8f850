/** Creates the node's components and wires them together. `node-machine.ts` feeds them inputs. */
import type { LockEngine } from '@holdfast/lock-engine'
import type { Membership } from '@holdfast/membership'
import { createMembership, ORDERED_PROMISE_MAX } from '@holdfast/membership'
import type { Instant, Millis } from '@holdfast/primitives'
import type { NodeStatus } from '@holdfast/session'
import { Departure } from './departure/departure.ts'
import { LockLayer, type SessionOutput } from './locks/lock-layer.ts'
import { directoryOf, isAlone } from './model/engine-view.ts'
import type { PacketSource } from './model/inputs.ts'
import {
  engineLimitsOf,
  keptMsOf,
  limitsOf,
  type NodeLimits,
  type NodeMachineOptions,
} from './model/options.ts'
import { ClusterOrders } from './operators/cluster-orders.ts'
import { OperatorDesk } from './operators/operator-desk.ts'
import type { Outbox } from './peers/outbox.ts'
import { createOutbox } from './peers/outbox.ts'
import { Restart } from './restart/restart.ts'
import { SavedRecord } from './restart/saved-record.ts'
import { Routes } from './routes/routes.ts'
import { clockDriftOf } from './sessions/client-clocks.ts'
import { SessionDesk } from './sessions/session-desk.ts'
import { roleOf } from './status/reports.ts'
import { lossThroughStore } from './status/trouble.ts'

export class NodeParts {
  readonly self: PacketSource
  readonly outbox: Outbox = createOutbox()
  readonly record: SavedRecord
  readonly membership: Membership
  readonly orders: ClusterOrders
  readonly routes: Routes
  readonly locks: LockLayer
  readonly engine: LockEngine
  readonly desk: SessionDesk
  readonly restart: Restart
  readonly operators: OperatorDesk
  readonly departure: Departure
  /** See `lossThroughStore`. */
  readonly threat: (now: Instant) => string | undefined
  /** True while the node's lease is valid. Set only by `node-machine.ts`. */
  isActing = false

  constructor(options: NodeMachineOptions, status: (now: Instant) => NodeStatus) {
    const limits = limitsOf(options)
    this.self = options.membership.self
    const record = new SavedRecord(options.membership.record, this.outbox)
    this.record = record
    this.membership = createMembership({ ...options.membership, record: record.membership })
    const { storeName } = roleOf(options)
    this.threat = (now) => lossThroughStore(this.membership, storeName(), now)
    this.orders = new ClusterOrders(this.membership, this.outbox)
    this.routes = this.#createRoutes()
    this.locks = this.#createLockLayer(options)
    this.engine = this.locks.engine
    const keptMs = keptMsOf(options)
    this.desk = this.#createDesk(limits, keptMs > 0, options.idOf)
    const parts = { engine: this.engine, record, desk: this.desk, routes: this.routes, keptMs }
    const stays = (): boolean => this.isActing && !this.departure.times.underWay
    this.restart = new Restart(
      { ...parts, stays, isAlone: () => isAlone(this.membership.view, this.self.node) },
      options,
    )
    this.operators = new OperatorDesk({
      self: this.self.node,
      release: options.release,
      desk: this.desk,
      routes: this.routes.table,
      directory: () => this.#directory(options),
      outbox: this.outbox,
      orders: this.orders,
      view: () => this.membership.view,
      isActing: () => this.isActing,
      status,
      engine: this.engine,
      locksMax: limits.reportedLocksMax,
      send: (to, message, now) => this.locks.send(to, message, now),
    })
    this.departure = this.#createDeparture(limits.drainMs)
  }

  /**
   * The directory that clients use to open direct sessions (branches). Empty under a per-session lock limit,
   * which branches would multiply.
   */
  #directory({ engineLimits }: NodeMachineOptions): ReturnType<typeof directoryOf> {
    const isFit = engineLimits?.locksPerSessionMax === undefined && this.desk.hasRoomForBranches
    const { view } = this.membership
    if (this.operators.releases.splitsPrograms(view)) return undefined
    return (isFit ? directoryOf(view, this.self.node) : undefined) ?? []
  }

  #createRoutes(): Routes {
    return new Routes({
      self: this.self.node,
      membership: this.membership,
      awaitsClients: () => !this.restart.restoring.isOver,
      send: (to, message, now) => this.locks.send(to, message, now),
      replace: (session) => this.desk.lifetimes.replace(session),
      free: (session) => this.desk.free(session),
      revoke: (session, detail, now) => this.desk.lifetimes.revoke(session, detail, now),
    })
  }

  #createDesk(limits: NodeLimits, saves: boolean, idOf: NodeMachineOptions['idOf']): SessionDesk {
    return new SessionDesk({
      self: this.self.node,
      limits,
      engine: this.engine,
      outbox: this.outbox,
      takesCalls: () => this.takesCalls,
      authorityMs: (now) => this.#authorityMs(now),
      threat: this.threat,
      saves,
      save: (id, onEnd, now) => this.restart.list.ask(id, onEnd, now),
      idOf,
      routes: this.routes,
      membership: this.membership,
      promiseTo: (id, now) => this.#promiseTo(id, now),
      mayMove: (now) => this.departure.mayMove(now),
      awaitsSessions: () => this.restart.restoring.awaited.size > 0,
      onServing: (id) => this.restart.restoring.awaited.delete(id),
      onGivenUp: (id) => this.restart.list.strike(id),
      isSaving: () => this.restart.saving.phase === 'writing',
      hasSaved: () => this.restart.saving.phase === 'over',
      leavesIn: (now) => this.departure.times.leavesIn(now),
      answer: (session, query, now) => this.operators.query(session, query, now),
      order: (session, order, now) => this.operators.order(session, order, now),
      rho: () => clockDriftOf(this.membership),
    })
  }

  #createDeparture(drainMs: Millis | undefined): Departure {
    return new Departure(
      {
        self: this.self.node,
        membership: this.membership,
        locks: this.locks,
        desk: this.desk,
        routes: this.routes,
        operators: this.operators,
        saving: this.restart.saving,
        outbox: this.outbox,
        isActing: () => this.isActing,
      },
      drainMs,
    )
  }

  #createLockLayer(options: NodeMachineOptions): LockLayer {
    return new LockLayer(
      {
        self: this.self.node,
        membership: this.membership,
        outbox: this.outbox,
        routes: this.routes,
        isActing: () => this.isActing && this.restart.saving.phase !== 'writing',
        giveCall: (now) => this.#giveCall(now),
        takeQuestion: (from, message, now) => this.operators.questions.receive(from, message, now),
        onSession: (output, now) => this.#onSession(output, now),
        onRecovered: (view, now) => this.operators.releases.tell(view, now),
        onHandedOver: (epoch) => {
          this.departure.times.handedOverIn = epoch
        },
      },
      engineLimitsOf(options),
    )
  }

  get takesCalls(): boolean {
    return this.locks.takesCalls && !this.restart.restoring.holdsCalls
  }

  #giveCall(now: Instant): boolean {
    const { restoring } = this.restart
    if (!restoring.holdsCalls) return this.desk.giveNext(now)
    const mayRestore =
      this.routes.calm.isEstablished && isAlone(this.membership.view, this.self.node)
    if (mayRestore) restoring.restoreNext(now)
    return mayRestore
  }

  /**
   * The longest lease available to this session. The grace period never extends it past
   * `ORDERED_PROMISE_MAX`, which is all that a newly bootstrapped cluster waits.
   */
  #promiseTo(id: string, now: Instant): Millis {
    if (this.#authorityMs(now) === 0) return 0
    const { timing } = this.membership
    const leaseMs = this.membership.leaseRemaining(now)
    const withGraceMs = Math.min(
      leaseMs + (timing.graceMs ?? 0),
      Math.max(leaseMs, ORDERED_PROMISE_MAX),
    )
    const listedMs = this.restart.list.promiseMs(id, now)
    return Math.min(Math.max(withGraceMs, listedMs), this.departure.mayPromiseFor(now))
  }

  #authorityMs(now: Instant): Millis {
    if (!this.isActing || this.restart.saving.phase === 'over') return 0
    const staysMs = this.departure.mayPromiseFor(now)
    return Math.min(this.membership.leaseRemaining(now), staysMs)
  }

  #onSession(output: SessionOutput, now: Instant): void {
    const { session } = output
    if (output.kind === 'route')
      this.desk.routeCalls.onStep(output, this.desk.get(session) !== undefined, now)
    else if (output.kind === 'orphans-taken') this.operators.onOrphansTaken(output)
    else if (output.kind !== 'event') return
    else if (output.event.kind === 'report') this.operators.locks(session, output.event, now)
    else this.desk.tell(session, output.event, now)
  }
}
