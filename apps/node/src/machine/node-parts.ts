/** Creates the node's components and wires them together. `node-machine.ts` feeds them inputs. */
import type { LockEngine } from '@holdfast/lock-engine'
import { defaultLimits } from '@holdfast/lock-engine'
import { createMembership, type Membership } from '@holdfast/membership'
import { allowsLinks, NO_EXTENSIONS } from '@holdfast/membership/internal'
import type { Instant, Millis } from '@holdfast/primitives'
import { ExtensionNote, Routes } from '@holdfast/recovery/internal'
import type { LinkTarget, NodeStatus } from '@holdfast/session/internal'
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
import { AdminCommands } from './operators/admin-commands.ts'
import { AdminHandler } from './operators/admin-handler.ts'
import { createOutbox, type Outbox } from './peers/outbox.ts'
import { VoterLog } from './reservations/log/voter-log.ts'
import { OwnRoom } from './reservations/own-room.ts'
import { PersistentLocks } from './reservations/persistent-locks.ts'
import { takeReservationCall } from './reservations/reservation-calls.ts'
import { Restart } from './restart/restart.ts'
import { SavedRecord } from './restart/saved-record.ts'
import { clockDriftOf } from './sessions/client-clocks.ts'
import { SessionManager } from './sessions/session-manager.ts'
import { GracefulShutdown } from './shutdown/graceful-shutdown.ts'
import { SessionWaitWatch } from './status/awaited-sessions.ts'
import { roleOf } from './status/reports.ts'
import { storeOutageReason } from './status/trouble.ts'

export class NodeParts {
  readonly self: PacketSource
  readonly outbox: Outbox = createOutbox()
  readonly record: SavedRecord
  readonly membership: Membership
  readonly adminCommands: AdminCommands
  readonly note: ExtensionNote
  readonly routes: Routes
  readonly room: OwnRoom
  readonly log: VoterLog
  readonly locks: LockLayer
  readonly engine: LockEngine
  readonly persistentLocks: PersistentLocks
  readonly sessionManager: SessionManager
  readonly restart: Restart
  readonly operators: AdminHandler
  readonly shutdown: GracefulShutdown
  /** See `storeOutageReason`. */
  readonly threat: (now: Instant) => string | undefined
  /** True while the node's lease is valid. Set only by `node-machine.ts`. */
  isActing = false

  constructor(options: NodeMachineOptions, status: (now: Instant) => NodeStatus) {
    const limits = limitsOf(options)
    this.self = options.membership.self
    const record = new SavedRecord(options.membership.record, this.outbox)
    this.record = record
    this.membership = createMembership({
      ...options.membership,
      self: {
        ...options.membership.self,
        ...(options.membership.store && { data: NO_EXTENSIONS }),
      },
      record: record.membership,
    })
    const { storeName } = roleOf(options)
    this.threat = (now) => storeOutageReason(this.membership, storeName(), now)
    this.adminCommands = new AdminCommands(this.membership, this.outbox)
    this.note = new ExtensionNote(this.membership, record)
    this.routes = this.#createRoutes()
    this.routes.registry.wasClean = record.hasNote
    this.room = new OwnRoom(limits.backlogBytes ?? Infinity, this.outbox)
    this.log = new VoterLog({
      room: this.room,
      self: options.membership.self,
      membership: this.membership,
      outbox: this.outbox,
      disk: record,
      withSaved: (logged) => record.carried.reservationsWith(logged),
    })
    this.locks = this.#createLockLayer(options)
    this.engine = this.locks.engine
    this.persistentLocks = this.#createPersistentLocks()
    const keptMs = keptMsOf(options)
    this.sessionManager = this.#createSessionManager(limits, keptMs > 0, options.idOf)
    const parts = {
      engine: this.engine,
      reservations: this.locks.reservations,
      record,
      sessionManager: this.sessionManager,
      routes: this.routes,
      note: this.note,
      keptMs,
    }
    const stays = (): boolean => this.isActing && !this.shutdown.times.underWay
    this.restart = new Restart(
      { ...parts, stays, isAlone: () => isAlone(this.membership.view, this.self.node) },
      options,
    )
    this.operators = new AdminHandler({
      self: this.self.node,
      release: options.release,
      sessionManager: this.sessionManager,
      routes: this.routes.table,
      linkTargets: () => this.#linkTargets(options),
      outbox: this.outbox,
      adminCommands: this.adminCommands,
      view: () => this.membership.view,
      isActing: () => this.isActing,
      status,
      engine: this.engine,
      locksMax: limits.reportedLocksMax,
      send: (to, message, now) => this.locks.send(to, message, now),
    })
    this.shutdown = this.#createShutdown(limits.drainMs)
  }

  /** Empty under a per-session lock limit, which links would multiply. */
  #linkTargets({ engineLimits }: NodeMachineOptions): readonly LinkTarget[] {
    const { view } = this.membership
    const isFit =
      engineLimits?.locksPerSessionMax === undefined &&
      allowsLinks(view) &&
      this.sessionManager.hasRoomForLinks &&
      this.routes.barrier.hasOpened
    const incarnations = new Map(view?.members.map(({ id, incarnation }) => [id, incarnation]))
    const shares = (isFit ? directoryOf(view, this.self.node) : undefined) ?? []
    return shares.map(({ id, weight }) => ({ id, weight, incarnation: incarnations.get(id) ?? '' }))
  }

  #callerOf(session: number): Parameters<typeof takeReservationCall>[1] {
    const { phase = 'serving' } = this.routes.table.get(session) ?? {}
    return {
      session,
      isReady: this.takesCalls && phase === 'serving',
      notify: (event, now) => this.sessionManager.notify(session, event, now),
    }
  }

  #createPersistentLocks(): PersistentLocks {
    const savedIn = this.record.saved && this.record.view
    return new PersistentLocks(
      {
        self: this.self.node,
        engine: this.engine,
        reservations: this.locks.reservations,
        view: () => this.membership.view,
        isRestored: () => this.restart.restoring.isOver,
        session: (session) => this.sessionManager.get(session),
        programOf: (session) => this.sessionManager.programOf(session),
        isFailingOver: (session) =>
          (this.routes.table.get(session)?.phase ?? 'serving') !== 'serving',
        notify: (session, event, now) => this.sessionManager.notify(session, event, now),
      },
      savedIn,
    )
  }

  #createRoutes(): Routes {
    const waitWatch = new SessionWaitWatch()
    return new Routes({
      self: this.self.node,
      membership: this.membership,
      note: this.note,
      awaitsClients: () => !this.restart.restoring.isOver,
      send: (to, message, now) => this.locks.send(to, message, now),
      locksPerSessionMax: defaultLimits.locksPerSessionMax,
      watchPending: (pending, now) => {
        const wait = waitWatch.check(pending, now)
        if (wait !== undefined) this.outbox.observe(wait)
      },
      replace: (session) => this.sessionManager.lifetimes.replace(session),
      free: (session) => this.sessionManager.free(session),
      revoke: (session, detail, now) => this.sessionManager.lifetimes.revoke(session, detail, now),
      endLink: (session, now) => this.sessionManager.lifetimes.endLink(session, now),
      onRouteLost: (session) => this.sessionManager.onRouteLost(session),
    })
  }

  #createSessionManager(
    limits: NodeLimits,
    saves: boolean,
    idOf: NodeMachineOptions['idOf'],
  ): SessionManager {
    return new SessionManager({
      self: this.self.node,
      limits,
      engine: this.engine,
      outbox: this.outbox,
      takesCalls: () => this.takesCalls,
      authorityMs: (now) => this.#authorityMs(now),
      threat: this.threat,
      saves,
      isSaved: (id) => this.restart.list.has(id),
      note: this.note,
      maxExtendedMs: (now) => this.shutdown.maxLeaseMs(now),
      extendOnDisk: (route, forMs, onSaved, now) =>
        this.restart.list.extend(route, forMs, onSaved, now),
      execute: (session, call, now) => this.persistentLocks.call(session, call, now),
      reserve: (session, call, now) =>
        takeReservationCall(this.locks, this.#callerOf(session), call, now),
      idOf,
      routes: this.routes,
      membership: this.membership,
      mayFailOver: (now) => this.shutdown.mayFailOver(now),
      awaitsSessions: () =>
        this.restart.restoring.awaited.size > 0 && !this.shutdown.times.isDrainTimeOver,
      onServing: (id) => this.restart.restoring.awaited.delete(id),
      onGivenUp: (id) => this.restart.list.remove(id),
      isSaving: () => this.restart.saving.phase === 'writing',
      hasSaved: () => this.restart.saving.phase === 'over',
      leavesIn: (now) => this.shutdown.times.leavesIn(now),
      answer: (session, query, now) => this.operators.query(session, query, now),
      order: (session, order, now) => this.operators.order(session, order, now),
      rho: () => clockDriftOf(this.membership),
    })
  }

  #createShutdown(drainMs: Millis | undefined): GracefulShutdown {
    return new GracefulShutdown(
      {
        self: this.self.node,
        membership: this.membership,
        locks: this.locks,
        sessionManager: this.sessionManager,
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
        log: this.log,
        room: this.room,
        isDiskless: options.isDiskless === true,
        isActing: () => this.isActing && this.restart.saving.phase !== 'writing',
        persistentLocks: () => this.persistentLocks,
        giveCall: (now) => this.#giveCall(now),
        handleAdminMessage: (from, message, now) => this.operators.rpc.receive(from, message, now),
        onSession: (output, now) => this.#onSession(output, now),
        onRecovered: (view, now) => this.operators.releases.notify(view, now),
        onHandedOver: (epoch) => {
          this.shutdown.times.handedOverIn = epoch
        },
      },
      engineLimitsOf(options),
      options.hashSeed,
    )
  }

  get takesCalls(): boolean {
    return this.locks.takesCalls && !this.restart.restoring.holdsCalls
  }

  #giveCall(now: Instant): boolean {
    const { restoring } = this.restart
    if (!restoring.holdsCalls) return this.sessionManager.giveNext(now)
    const mayRestore =
      this.routes.barrier.isEstablished && isAlone(this.membership.view, this.self.node)
    if (mayRestore) restoring.restoreNext(now)
    return mayRestore
  }

  #authorityMs(now: Instant): Millis {
    if (!this.isActing || this.restart.saving.phase === 'over') return 0
    const staysMs = this.shutdown.maxLeaseMs(now)
    return Math.min(this.membership.leaseRemaining(now), staysMs)
  }

  #onSession(output: SessionOutput, now: Instant): void {
    const { session } = output
    if (output.kind === 'route')
      this.sessionManager.routeCalls.onStep(
        output,
        this.sessionManager.get(session) !== undefined,
        now,
      )
    else if (output.kind === 'orphans-taken') this.operators.onOrphansTaken(output)
    else if (output.kind !== 'event') return
    else if (output.event.kind === 'report') this.operators.locks(session, output.event, now)
    else this.persistentLocks.onEvent(session, output.event, now)
  }
}
