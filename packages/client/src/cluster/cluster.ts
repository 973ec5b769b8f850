import { inspect } from 'node:util'
import type { Instant, NodeName } from '@holdfast/primitives'
import {
  checkNodeVersion,
  isShape,
  knownOptions,
  option,
  optionNames,
  plainOptions,
} from '@holdfast/primitives/internal'
import type { LockReport, NodeStatus, SessionEnd, SessionReport } from '@holdfast/session/internal'
import { inContext } from '../base/callbacks.ts'
import { assertSignal, checkedOptions } from '../base/check-options.ts'
import { type Name, nameOf } from '../base/name.ts'
import { deferStopSignals } from '../base/stop-signals.ts'
import { timeoutClock } from '../base/waiting.ts'
import type { DialLink } from '../connection/driver.ts'
import type { LockspaceDefaults } from '../lock/defaults.ts'
import { OF_PURGE } from '../lock/option-names.ts'
import { checkedDefaults } from '../lockspace/check-defaults.ts'
import { type Lockspace, NamedLockspace, type PurgeOptions } from '../lockspace/lockspace.ts'
import {
  type OpenLockspace,
  type OpenLockspaceOptions,
  openLockspace,
} from '../lockspace/open-lockspace.ts'
import type { DrainRules } from '../manager/drain.ts'
import { type Callbacks, SessionManager } from '../manager/session-manager.ts'
import type { ClusterOptions, LeavingNode } from '../session/cluster-options.ts'
import { pagesOf } from '../session/lists.ts'
import { repeatInAnySession } from '../session/queries.ts'
import { enclosingTasks } from '../session/running-tasks.ts'
import { type LockQuery, listLocks } from './lock-list.ts'

/** How to close a cluster. */
export interface CloseOptions {
  /**
   * Lets running work go on without a signal for this many ms, also under locks from `acquire`. Then its locks are
   * freed, even if it still runs. Default: the work is signalled at once, and has no limit.
   */
  readonly drainMs?: number
}

const isCloseOptions = isShape<CloseOptions>({}, { drainMs: option.millis })

const OF_STATUS = optionNames('counts')
const OF_SESSIONS = optionNames('onPartial')
const OF_CLUSTER = optionNames(`openPort others name portsMax reconnect detectDeadlocks
  trackWork onCallbackError limits clock keepalive`)

/**
 * A program's handle to the cluster. It keeps a session on one node, and opens a new one when that is lost.
 */
export interface Cluster extends AsyncDisposable {
  /**
   * The lockspace of that name. The same name gives the same lockspace on every node, and needs no agreement.
   * `defaults` apply only to calls on the returned object. Throws `TypeError` for a wrong name or option.
   */
  lockspace(name: Name, defaults?: LockspaceDefaults): Lockspace
  /**
   * Opens a lockspace whose attributes are the same for all programs that have it open. Rejects with
   * `CallRefusedError` when the attributes differ, or when `create` does not allow it.
   */
  openLockspace(name: Name, options?: OpenLockspaceOptions): Promise<OpenLockspace>
  /** The node of the current session; `undefined` while there is none. */
  readonly node: NodeName | undefined
  /**
   * True when that node can grant locks, by its last answer. False without a quorum, while it leaves or is late with
   * its answers, and from a member's second missed heartbeat until its return or the recovery. Calls may wait then, and `status` tells why.
   */
  readonly canGrant: boolean
  /**
   * Resolves when there is a session on a node that takes calls. Opens one when the last was lost. Rejects like
   * `connect`. A cluster from `createClient` waits while no node is up.
   */
  ready(signal?: AbortSignal): Promise<void>
  /** The state of that node and of its cluster, as the node sees it. With `counts` the node also asks each member for its counts. */
  status(options?: { readonly counts?: boolean }): Promise<NodeStatus>
  /**
   * All locks that this node masters. (The locks of a cluster are spread over its members.) Rejects with
   * `CallRefusedError` when the members of the cluster change meanwhile, or when the node has only a partial list for 10 s.
   */
  locks(): Promise<readonly LockReport[]>
  /** The locks of the whole cluster, page by page: `for await (const lock of cluster.locks({}))`. */
  locks(query: LockQuery): AsyncIterable<LockReport>
  /**
   * Lists the sessions of the whole cluster with their programs. If a member is unreachable, waits for 10 s
   * and then rejects with `CallRefusedError`. With `onPartial` it calls that instead, and continues with
   * partial results.
   */
  sessions(options?: { readonly onPartial?: () => void }): AsyncIterable<SessionReport>
  /**
   * Revokes a session, given by its `id` or as `n1/3`. With `#5` it revokes only that lock. Rejects with
   * `CallRefusedError`.
   *
   * The program is notified at once through `lock.signal`. The locks are granted to others only when it can
   * no longer rely on them. The node logs your program's name and `why`.
   *
   * A session's persistent locks remain as orphans. To free one orphan and the orphans below it, name that
   * lock.
   */
  revoke(target: string, why?: string): Promise<void>
  /** Frees the orphans of all lockspaces. See `Lockspace.purge`. */
  purge(options?: PurgeOptions): Promise<number>
  /**
   * Runs an admin command that changes the cluster, such as `remove n3`, as the `holdfast` command does.
   * Resolves when the nodes have agreed on it. Rejects with `CallRefusedError`, which gives the reason.
   */
  order(order: string): Promise<void>
  /**
   * Registers a callback for the graceful shutdown of the session's node. Calls and locks fail over to another
   * node automatically. If none is reachable, the locks may be lost after `forMs`. Returns a function that
   * removes the callback.
   */
  onLeaving(callback: (leaving: LeavingNode) => unknown): () => void
  /**
   * Registers a callback for the end of a session, whose locks are lost by then. A failover to another node
   * does not trigger it. Returns a function that removes the callback.
   */
  onClosed(callback: (end: SessionEnd) => unknown): () => void
  /** The same with a time limit: see `drainMs`. */
  close(options: CloseOptions | undefined): Promise<void>
  /**
   * Aborts the signal of each running callback, waits until all have returned, and then ends the session. That frees
   * the locks from `acquire`, too. New and waiting calls reject with `SessionClosedError`, unless a callback needs
   * them: see `asRunningWork`. A callback may await `close`: the session then ends after it. Idempotent.
   *
   * After a stop signal it also aborts the signals of locks from `acquire`, and waits for their unlock. It waits at
   * most 5 s for those, and for Web Locks. They then stay until their unlock, but do not keep the process alive.
   */
  close(): Promise<void>
}

/**
 * Opens the first session. Resolves with the cluster. Rejects with the error of `openPort` or of the session.
 */
export async function createCluster(
  options: ClusterOptions,
  signal?: AbortSignal,
): Promise<Cluster> {
  return await openCluster(knownOptions(options, OF_CLUSTER, 'createCluster'), signal, undefined)
}

/** Like `createCluster`, but only the first call opens a port. */
export function createLazyCluster(options: ClusterOptions): Cluster {
  return clusterOf(createManager(options))
}

/** With `dialLink`, a busy program opens links to the masters of its resources. */
export async function openCluster(
  options: ClusterOptions,
  signal: AbortSignal | undefined,
  dialLink: DialLink | undefined,
): Promise<Cluster> {
  const manager = createManager(options, dialLink)
  await manager.openFirst(signal)
  return clusterOf(manager)
}

export function createManager(given: ClusterOptions, dialLink?: DialLink): SessionManager {
  checkNodeVersion(process.versions)
  const options = plainOptions(given, OF_CLUSTER)
  const { onCallbackError } = options
  const bound = onCallbackError === undefined ? {} : { onCallbackError: inContext(onCallbackError) }
  return new SessionManager({ ...options, ...bound }, dialLink)
}

export function clusterOf(manager: SessionManager): Cluster {
  return new ConnectedCluster(manager)
}

/** What the owner of an embedded node adds to each close of the cluster. */
interface Shutdown {
  /** Runs when the session has ended. */
  after(): Promise<void>
  /** Runs again and again while only locks that may be held for life keep the session open. */
  unref(): void
}

/** See `Shutdown`. */
export function ownShutdown(cluster: Cluster, shutdown: Shutdown): void {
  ConnectedCluster.ownShutdown(cluster, shutdown)
}

/** The callbacks of a cluster, for the owner of the node that it runs on. */
export interface Work {
  readonly isOver: boolean
  /** Like `close`, but leaves the session open. */
  stop(): Promise<unknown>
}

/** See `Work`. */
export function workOf(cluster: Cluster): Work {
  return ConnectedCluster.workOf(cluster)
}

function rulesOf(drainMs: number | undefined): DrainRules {
  if (drainMs !== undefined) return { limitMs: drainMs, signalsWork: false }
  return { limitMs: Infinity, signalsWork: true }
}

class ConnectedCluster implements Cluster {
  readonly #manager: SessionManager
  #shutdown: Shutdown | undefined

  constructor(manager: SessionManager) {
    this.#manager = manager
  }

  get node(): NodeName | undefined {
    const { session, observer } = this.#manager.machine.sessions
    return (session ?? observer)?.opened?.node
  }

  get canGrant(): boolean {
    return this.#manager.present?.grantsNow() === true
  }

  lockspace(name: Name, given?: LockspaceDefaults): Lockspace {
    const defaults = checkedDefaults(given)
    return new NamedLockspace({ manager: this.#manager, space: nameOf(name), defaults })
  }

  async openLockspace(name: Name, options: OpenLockspaceOptions = {}): Promise<OpenLockspace> {
    return openLockspace(this.#manager, nameOf(name), options)
  }

  async ready(signal?: AbortSignal): Promise<void> {
    assertSignal(signal)
    await this.#manager.next(signal)
  }

  async status(options: { readonly counts?: boolean } = {}): Promise<NodeStatus> {
    const { counts } = knownOptions(options, OF_STATUS, 'status')
    const scope = counts ? ({ scope: 'cluster' } as const) : undefined
    return await repeatInAnySession(this.#manager.any, (session) => session.status(scope))
  }

  locks(): Promise<readonly LockReport[]>
  locks(query: LockQuery): AsyncIterable<LockReport>
  locks(query?: LockQuery): Promise<readonly LockReport[]> | AsyncIterable<LockReport> {
    const any = this.#manager.any
    return query === undefined ? allOf(listLocks(any, { scope: 'node' })) : listLocks(any, query)
  }

  async *sessions(
    options: Pick<LockQuery, 'onPartial'> = {},
  ): AsyncGenerator<SessionReport, void, undefined> {
    knownOptions(options, OF_SESSIONS, 'sessions')
    const query = { kind: 'query', what: 'sessions' } as const
    for await (const page of pagesOf(this.#manager.any, query, options.onPartial?.bind(options)))
      yield* page
  }

  async revoke(target: string, why?: string): Promise<void> {
    const session = await this.#manager.any()
    await session.ask({ kind: 'revoke', target, ...(why === undefined ? {} : { why }) })
  }

  async purge(given: PurgeOptions = {}): Promise<number> {
    const options = knownOptions(given, OF_PURGE, 'purge')
    const session = await this.#manager.next(undefined)
    const { count } = await session.ask({ ...options, kind: 'purge' })
    return count
  }

  async order(order: string): Promise<void> {
    const session = await this.#manager.any()
    await session.ask({ kind: 'order', order })
  }

  onLeaving(callback: (leaving: LeavingNode) => unknown): () => void {
    return listen(this.#manager.leavingCallbacks, callback)
  }

  onClosed(callback: (end: SessionEnd) => void): () => void {
    return listen(this.#manager.closedCallbacks, callback)
  }

  async close(given?: CloseOptions): Promise<void> {
    const { drainMs } = checkedOptions(isCloseOptions, closeOptionsIn(given), '`close`')
    await this.#close(rulesOf(drainMs))
  }

  /** See `ownShutdown`. */
  static ownShutdown(cluster: Cluster, shutdown: Shutdown): void {
    const own = cluster as ConnectedCluster
    own.#shutdown = shutdown
  }

  static workOf(cluster: Cluster): Work {
    const { drain } = (cluster as ConnectedCluster).#manager
    // No lock outlasts its node.
    const rules: DrainRules = { ...rulesOf(undefined), awaitsWebLocks: true }
    return {
      get isOver(): boolean {
        return drain.isOver
      },
      stop: () => drain.wait(rules, timeoutClock.now(), enclosingTasks()),
    }
  }

  async #close(rules: DrainRules): Promise<void> {
    const { drain, tasks } = this.#manager
    const mayHaveWork = drain.awaitsAcquired(rules) || tasks.size > 0 || drain.hasBegun
    const waits = rules.limitMs > 0 && mayHaveWork
    if (!waits && this.#shutdown === undefined) return await this.#endSession()
    const [since, onEnd] = [timeoutClock.now(), deferStopSignals()]
    if (!waits || (await drain.wait(rules, since, enclosingTasks())))
      await this.#endSession().finally(onEnd)
    else void this.#endAfterWork(rules, since, onEnd)
  }

  /** Goes on after `close` has returned. `onEnd` lets a stop signal end the process, which lifelong locks do not delay. */
  async #endAfterWork(rules: DrainRules, since: Instant, onEnd: () => void): Promise<void> {
    const { drain } = this.#manager
    // The program may exit as soon as `close` has returned. A node on another machine would then keep the locks for their lease.
    const atExit = (): void => void this.#manager.close()
    process.once('exit', atExit)
    using cleanUp = new DisposableStack()
    cleanUp.defer(() => process.off('exit', atExit))
    if (await drain.wait(rules, since)) return await this.#endSession().finally(onEnd)
    onEnd()
    await drain.linger(rules, since, {
      unref: () => {
        this.#manager.unref()
        this.#shutdown?.unref()
      },
      end: () => this.#endSession(),
    })
  }

  async #endSession(): Promise<void> {
    this.#manager.drain.isOver = true
    await this.#manager.close()
    await this.#shutdown?.after()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  /** For `console.log`. */
  [inspect.custom](): object {
    const { node, canGrant } = this
    return { node, canGrant }
  }
}

/** As an event listener, `close` gets arguments such as a signal's name or an error. Only a literal has no other fields. */
function closeOptionsIn(given: CloseOptions | undefined): CloseOptions {
  if (typeof given !== 'object' || given === null) return {}
  const isLiteral = Object.getPrototypeOf(Object.getPrototypeOf(given) ?? given) === null
  const { drainMs } = given
  return isLiteral ? given : { ...(drainMs !== undefined && { drainMs }) }
}

/** Registers a callback, bound to the current async context. A callback registered twice runs once. */
function listen<Event>(all: Callbacks<Event>, callback: (event: Event) => unknown): () => void {
  if (!all.has(callback)) all.set(callback, inContext(callback))
  return () => void all.delete(callback)
}

async function allOf<Item>(items: AsyncIterable<Item>): Promise<readonly Item[]> {
  const all: Item[] = []
  for await (const item of items) all.push(item)
  return all
}
