/**
 * Graceful shutdown of a node. `shutdown-deadlines.ts` limits how long each step may take.
 *
 * 1. Send `leaving` to the node's sessions, and hand its trees over to other masters. A backlog of orphans first gives way to
 *    its reservations, which need no handover.
 * 2. When the drain period ends, close the remaining sessions. A single-node cluster saves them
 *    (`../restart/`).
 * 3. Wait, with a timeout, until only orphans remain and their masters know of them.
 * 4. Pass `handed-over` to the membership, which sends the leave message.
 */

import type { Membership } from '@holdfast/membership'
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import type { Route, Routes } from '@holdfast/recovery/internal'
import { TIMEOUT_MS_MAX } from '@holdfast/session/internal'
import type { LockLayer } from '../locks/lock-layer.ts'
import { isAlone, othersStay } from '../model/engine-view.ts'
import type { NodeInput, SessionNumber } from '../model/inputs.ts'
import type { AdminHandler } from '../operators/admin-handler.ts'
import type { Outbox } from '../peers/outbox.ts'
import type { Saving } from '../restart/saving.ts'
import type { SessionManager } from '../sessions/session-manager.ts'
import { longestSessionLeaseMs, ShutdownDeadlines } from './shutdown-deadlines.ts'

/** The node components that shutdown depends on. */
export interface ShutdownContext {
  readonly self: NodeName
  readonly membership: Membership
  readonly locks: LockLayer
  readonly sessionManager: SessionManager
  readonly routes: Routes
  readonly operators: AdminHandler
  readonly saving: Saving
  readonly outbox: Outbox
  isActing(): boolean
}

/** The node stops waiting for its old orphans when none has gone for so long. */
const STALL_MS: Millis = 2_000

type Leave = Extract<NodeInput, { readonly kind: 'leave' }>

interface AwaitedRoute {
  readonly route: Route
  readonly until: Instant
}

export class GracefulShutdown {
  readonly times: ShutdownDeadlines
  readonly #node: ShutdownContext
  /** The session that was last waited for. It saves a search at each input. */
  #awaited: SessionNumber | undefined
  #withPersistentLocks: readonly AwaitedRoute[] = []
  /** The input that the membership has yet to get. */
  #unannounced: Leave | undefined
  #progress = { locks: Infinity, at: 0 }

  constructor(node: ShutdownContext, drainMs: Millis | undefined) {
    this.#node = node
    this.times = new ShutdownDeadlines(
      drainMs,
      () => node.membership.timing.promiseMs,
      () => longestSessionLeaseMs(node.membership.view ?? node.membership),
    )
  }

  /** True if the node is shutting down and will save its sessions for its next incarnation. */
  get willSave(): boolean {
    const { self, membership, saving } = this.#node
    return this.times.underWay && saving.isPossible && isAlone(membership.view, self)
  }

  begin(input: Leave, now: Instant): void {
    const { locks, sessionManager, operators, saving } = this.#node
    saving.onLeave(input, now)
    if (this.times.start(locks.engine.lockCount, now, input.withinMs)) {
      sessionManager.leave(now)
      operators.announcePrograms(now)
    }
    this.#unannounced = input
    this.#announce(now)
  }

  get #handsOver(): boolean {
    const { self, membership } = this.#node
    return this.#unannounced !== undefined || othersStay(membership.view, self)
  }

  /** Returns false while it waits for old orphans. */
  #announce(now: Instant): boolean {
    const input = this.#unannounced
    if (input === undefined) return true
    const { self, membership, locks, isActing } = this.#node
    const { lockCount, reserved } = locks.engine
    if (lockCount < this.#progress.locks) this.#progress = { locks: lockCount, at: now }
    const mayWait = now < this.#progress.at + STALL_MS && isActing() && !this.times.isOutOfTime(now)
    if (mayWait && !isAlone(membership.view, self) && reserved.expectsOldOrphans) return false
    this.#unannounced = undefined
    membership.handle(input, now)
    return true
  }

  /**
   * True when sessions should fail over. A replay before the trees have new masters would keep those trees
   * closed.
   */
  mayFailOver(now: Instant): boolean {
    const { self, membership } = this.#node
    return (
      !this.times.underWay ||
      this.times.isHandedOver ||
      this.times.isLate(now, this.#node.isActing() && this.#handsOver) ||
      isAlone(membership.view, self)
    )
  }

  /** The longest session lease that may be granted now, in ms. */
  maxLeaseMs(now: Instant): Millis {
    // A client's lease must still be valid when it learns that its session is saved.
    return this.times.maxLeaseMs(now, this.willSave)
  }

  /** Takes the steps that are due. Call this after each input. */
  watch(now: Instant): void {
    const { times } = this
    if (!times.underWay) return
    const { membership, locks, sessionManager, routes, outbox, isActing } = this.#node
    // A session must receive the response to its last unlock before it is closed.
    locks.routeOutputs(now)
    const isAnnounced = this.#announce(now)
    const movesResources = !times.isHandedOver && this.#handsOver
    // In a single-node cluster the node takes over its own resources, and can save them only afterwards.
    const awaitsSave = this.willSave && !locks.isRecovered
    if (
      times.prolong(isActing() && (movesResources || awaitsSave || routes.limit.hasUnfinished), now)
    ) {
      outbox.observe({ kind: 'handing-over', locks: locks.engine.lockCount })
    }
    times.waitForPrograms(() => this.#expectsFailover(now), now)
    if (times.endsDrainTime(now)) this.#endSessions(now)
    // `#isQuiet` reads every orphan, so it is asked only when all else allows the node to go.
    if (!isAnnounced || this.#awaitsOrphans(now) || times.isGone) return
    // The members would wait for a session whose `route-unregister` was not sent.
    if (routes.hasWork && locks.takesCalls && now < (times.deadline() ?? now)) return
    if (!times.mayGo(this.#isDone(now), now)) return
    sessionManager.lifetimes.closeAll('node-stopped', now)
    membership.handle({ kind: 'handed-over', noExtensions: routes.registry.isEmpty }, now)
  }

  #isDone(now: Instant): boolean {
    const { self, membership, sessionManager, routes } = this.#node
    if (this.times.isHandedOver && (this.#isQuiet || this.#hasOnlyExtensions(now))) return true
    // The others recover an unfinished handover as after a crash, but without waiting for this node's lease.
    if (!this.times.isOutOfTime(now) || isAlone(membership.view, self)) return false
    return sessionManager.isDeserted && routes.links.homes.size === 0 && !routes.isEnding
  }

  /** True while another member takes sessions, and a session with locks or requests could go there. */
  #expectsFailover(now: Instant): boolean {
    const { self, membership, locks, sessionManager, routes } = this.#node
    const others = membership.view?.members.filter(({ node }) => node !== self) ?? []
    if (others.every(({ leaving, drained }) => leaving || drained)) return false
    // Early in the drain period, an idle session may still get a lock.
    const isEarly = this.times.leavesIn(now) !== 0
    const isAwaited = (session: SessionNumber): boolean =>
      sessionManager.isRemote(session) &&
      (isEarly ||
        locks.engine.holds(session) ||
        locks.engine.countsOf(session).waiting > 0 ||
        Boolean(routes.table.get(session)?.links.length))
    if (this.#awaited !== undefined && isAwaited(this.#awaited)) return true
    for (const { session } of routes.table.all()) {
      this.#awaited = session
      if (isAwaited(session)) return true
    }
    return false
  }

  #endSessions(now: Instant): void {
    const { sessionManager, locks, saving } = this.#node
    if (this.willSave && locks.isRecovered) saving.begin(now)
    else sessionManager.lifetimes.closeAll('node-stopped', now)
    // Only its home knows the lease of a link.
    this.#withPersistentLocks = [...this.#node.routes.table.all()]
      .map((route) => ({ route, until: route.home ? now + TIMEOUT_MS_MAX : route.extendedUntil }))
      .filter(({ route, until }) => until > now && locks.engine.hasPersistentLocks?.(route.session))
  }

  /** Only its own node turns a session's persistent locks into orphans. So it stays for the extension, and the poll. */
  #awaitsOrphans(now: Instant): boolean {
    const { self, membership, locks, outbox } = this.#node
    const { promiseMs } = membership.timing
    if (!othersStay(membership.view, self)) return false
    const isAwaited = ({ route, until }: AwaitedRoute): boolean =>
      route.phase !== 'replaced' && now < until + promiseMs
    if (!this.#withPersistentLocks.some(isAwaited) || this.#isQuiet) return false
    if (this.times.postpone(now))
      outbox.observe({ kind: 'handing-over', locks: locks.engine.lockCount })
    return true
  }

  /** True when only extensions keep the last sessions. The members wait for those, so this node need not (T4). */
  #hasOnlyExtensions(now: Instant): boolean {
    const { self, membership, sessionManager, routes, saving } = this.#node
    if (saving.phase === 'writing') return false
    if (!this.times.isDrainTimeOver || now < sessionManager.lifetimes.baseUntil) return false
    if (!sessionManager.isBacklogEmpty(now) || !this.#doMastersKnowOrphans) return false
    // The last members would keep the locks of those who left before. Their successors wait instead (T7).
    if (!othersStay(membership.view, self) && !routes.registry.pending.isEmpty) return true
    // The home of a link waits for it (Z5).
    return routes.registrations.entries().length + routes.links.links.size > 0
  }

  /** In a single-node cluster the node remains the master of its orphans, even after saving them. */
  get #isQuiet(): boolean {
    const { sessionManager, locks, saving, routes } = this.#node
    // The locks of links depend on the leases that this node has granted.
    if (routes.links.homes.size > 0) return false
    // The reservation of an unlocked persistent lock would return as an orphan.
    if (!sessionManager.isQuiet || locks.engine.reserved.unwanted.size > 0) return false
    if (this.#endsOrphans) return locks.engine.hasOnlyOrphans === true
    return saving.phase === 'over' || (this.#doMastersKnowOrphans && locks.engine.quiet)
  }

  /** True when all members on a store leave. No node can then take over an orphan, or save it. */
  get #endsOrphans(): boolean {
    const { view } = this.#node.membership
    if (view?.store === undefined || this.#node.saving.isPossible) return false
    return this.times.handedOverIn === view.epoch && view.members.every(({ leaving }) => leaving)
  }

  /**
   * True when the masters of this node's orphans have their last state, and have opened their trees. No master confirms a
   * down-conversion or the end of a session, so the node waits until its links are empty.
   */
  get #doMastersKnowOrphans(): boolean {
    const { membership, locks } = this.#node
    if (!locks.engine.hasOrphans) return true
    return this.times.handedOverIn === membership.view?.epoch && locks.links.pending === 0
  }
}
