/**
 * The resources of web locks. All of one lockspace are below one root:
 *
 *     web-locks ── all ─┬─ jobs        PW: exclusive   PR: shared   EX: stolen
 *                       └─ invoices
 *
 * A tree has one master. So one node grants all these locks in the order of their requests, whatever their
 * names. The queue of that node is the "lock task queue" of the specification.
 *
 * Only a thief asks for EX. So a holder that blocks a request for EX knows that its lock is being stolen.
 *
 * Requests and queries are sent in the order of the calls. Each waits for its turn, and for nothing else.
 */

import { recipeLabels } from '@holdfast/lock-engine/internal'
import type { LockReport } from '@holdfast/session/internal'
import { clearInterval, delay, setInterval } from '@holdfast/transport/timers'
import {
  CallRefusedError,
  ForbiddenError,
  LockDeniedError,
  LockQuotaError,
  LockTimeoutError,
  SessionClosedError,
} from '../base/errors.ts'
import { type Name, nameOf } from '../base/name.ts'
import { isNoNodeUp, SEARCH_PAUSE_MS } from '../base/retry.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { Lock } from '../lock/lock.ts'
import type { AcquireOptions } from '../lock/request-options.ts'
import { AT_HOME } from '../lockspace/acquire.ts'
import { type Lockspace, NamedLockspace } from '../lockspace/lockspace.ts'
import { incompleteError } from '../session/lists.ts'
import { WITHOUT_HOLDER } from '../session/verdict.ts'
import type { LockRequest } from './arguments.ts'
import { LongNames } from './long-names.ts'
import { resourceOf } from './resource-name.ts'

const rootName = 'all'
const label = recipeLabels.web
/** How long later calls wait for a steal, in ms. The holder may hang. */
const THEFT_MS = 250
/**
 * Retry count and delay, in ms, for a query that fails or is partial because the cluster changed meanwhile.
 */
const QUERY_TRIES_MAX = 100
const QUERY_PAUSE_MS = 100

/** After this time a call that must not wait gives up on a cluster that cannot grant, in ms. */
const STUCK_MS = 5_000

interface TreeReport {
  readonly reports: readonly LockReport[]
  /** The session of this program. `undefined` when it has no root. */
  readonly session: string | undefined
}

export class LockTree {
  readonly #cluster: Cluster
  readonly #space: Name
  readonly lockspace: Lockspace
  /** The lock on the root, in the current session. */
  #root: Promise<Lock> | undefined
  #turn: Promise<unknown> = Promise.resolve()
  /** The end of the last query, while one runs. A lock is given back after that, so that the query shows it. */
  lastQuery: Promise<unknown> | undefined
  /** How many roots were lost with their session, or are on a node that leaves. */
  #rootsLeft = 0
  /** True from a refusal of the root until the next request. Queries then go without it, so that the node logs one refusal. */
  #onlyReads = false
  readonly #longNames: LongNames

  constructor(cluster: Cluster, space: Name) {
    this.#cluster = cluster
    this.#space = space
    this.lockspace = cluster.lockspace(space)
    this.#longNames = new LongNames(this.lockspace)
    cluster.onLeaving(() => this.#leaveRoot())
  }

  /** Resolves when the next request may be sent: all `steal` requests are queued. Never rejects. */
  get turn(): Promise<unknown> {
    return this.#turn
  }

  /**
   * Waits for the lock. `undefined` when it is busy and the request must not wait. When the session ends first,
   * the next session repeats the request.
   */
  async take(request: LockRequest): Promise<Lock | undefined> {
    this.#onlyReads = false
    for (;;) {
      const before = this.#rootsLeft
      try {
        return await (request.steal ? this.#steal(request) : this.#ask(request))
      } catch (error) {
        if (LockDeniedError.is(error)) return undefined
        // A `steal` request waits for a node here, outside its turn, so that it does not hold up queries.
        const isAgain = this.#rootsLeft !== before || (request.steal && isTransient(error))
        if (!isAgain || request.signal?.aborted === true) throw error
      }
    }
  }

  async #ask(request: LockRequest): Promise<Lock> {
    const { mode, ifAvailable, signal } = request
    const parent = await this.#rootInTurn(() => !ifAvailable && signal?.aborted !== true)
    signal?.throwIfAborted()
    return await this.#acquire(request, {
      parent,
      mode: mode === 'shared' ? 'PR' : 'PW',
      noQueue: ifAvailable,
      ...(request.noDeadlockWait && { noDeadlockWait: true }),
      ...{ [WITHOUT_HOLDER]: true },
      ...(signal === undefined ? {} : { signal }),
    })
  }

  /**
   * Steals the lock. A thief takes NL, which is granted at once, and converts it. Conversions are served before
   * all requests, in their order. So the last thief has the lock in the end.
   */
  async #steal(request: LockRequest): Promise<Lock> {
    const stealing = this.#rootInTurn(() => false).then(async (parent) => {
      const options = { parent, mode: 'NL', anyOrder: true } as const
      const lock = await this.#acquire(request, options)
      return { lock, converted: lock.convert('EX', { noDeadlockWait: true }) }
    })
    this.#turn = stealing
      .then(({ converted }) => Promise.race([converted, delay(THEFT_MS, 0, { ref: false })]))
      .catch(() => undefined)
    const { lock, converted } = await stealing
    await converted
    return lock
  }

  /** The pieces of a long name go first, so that a query finds them with the lock. */
  #acquire(request: LockRequest, options: AcquireOptions & { parent: Lock }): Promise<Lock> {
    this.#longNames.spell(request, options.parent)
    return this.lockspace.acquire(resourceOf(request.name), { ...options, label })
  }

  /** Call this when a request has ended. */
  end(request: LockRequest): void {
    this.#longNames.end(request)
  }

  /** While no node is up, searches again for as long as the caller waits. All callers share each search. */
  async #rootInTurn(isWaiting: () => boolean): Promise<Lock> {
    await this.#turn
    for (;;) {
      this.#root ??= this.#lockRoot()
      try {
        return await this.#unlessStuck(this.#root, isWaiting())
      } catch (error) {
        if (!(isTransient(error) && isWaiting())) throw error
      }
    }
  }

  /**
   * Rejects a non-blocking call while nodes answer but none can grant. All calls take the same number of
   * microtasks here, so that they keep their order.
   */
  #unlessStuck<Result>(answer: Promise<Result>, mayWait: boolean): Promise<Result> {
    const cluster = this.#cluster
    return new Promise((resolve, reject) => {
      const look = (): void => {
        // A recovery ends by itself, so only the lack of a session counts.
        const hasSession = NamedLockspace.contextOf(this.lockspace)?.manager.machine.current
        if (hasSession || cluster.canGrant || cluster.node === undefined) return
        clearInterval(watch)
        const resource = { space: nameOf(this.#space), name: rootName }
        reject(new LockTimeoutError({ resource, mode: 'NL' }, 'no node can grant locks'))
      }
      const watch = mayWait ? undefined : setInterval(look, STUCK_MS).unref()
      answer.then(resolve, reject).finally(() => clearInterval(watch))
    })
  }

  /**
   * Lets the next requests take a root in the next session. The locks below the old root stay, and move to the
   * next session, too, unless they are lost.
   */
  #leaveRoot(): void {
    this.#rootsLeft += 1
    this.#root = undefined
  }

  async #lockRoot(): Promise<Lock> {
    try {
      // This is never denied. `noQueue` ends the wait when no node is up, so that each caller can decide.
      const root = await this.lockspace.acquire(rootName, {
        mode: 'NL',
        anyOrder: true,
        noQueue: true,
        label,
        // A `clientId` names the session that operators see.
        ...{ [AT_HOME]: true },
      })
      root.signal.addEventListener('abort', () => this.#leaveRoot())
      return root
    } catch (error) {
      if (isTransient(error)) await delay(SEARCH_PAUSE_MS)
      this.#root = undefined
      throw error
    }
  }

  /** The locks and requests of all programs. Earlier requests of this program are included, and later ones are not. */
  report(): Promise<TreeReport> {
    const withoutRoot = (): Promise<TreeReport> => this.#unlessStuck(this.#readWithRetries(), false)
    const ifRefused = (error: unknown): Promise<TreeReport> => {
      this.#onlyReads = ForbiddenError.is(error)
      if (!ForbiddenError.is(error) && !LockQuotaError.is(error)) throw error
      return withoutRoot()
    }
    const report = this.#onlyReads
      ? this.#turn.then(withoutRoot)
      : this.#rootInTurn(() => false).then((root) => this.#readWithRetries(root), ifRefused)
    const end = (): void => {
      if (this.lastQuery === over) this.lastQuery = undefined
    }
    const over = report.then(end, end)
    this.lastQuery = over
    this.#turn = over
    return report
  }

  async #readWithRetries(root?: Lock): Promise<TreeReport> {
    for (let tries = 1; tries <= QUERY_TRIES_MAX; tries += 1) {
      try {
        const { isPartial, ...report } = await this.#read(root)
        if (!isPartial) return report
      } catch (error) {
        const isMoved = SessionClosedError.is(error) && error.reason !== 'asked'
        if (!(isMoved || CallRefusedError.is(error)) || tries === QUERY_TRIES_MAX) throw error
      }
      await delay(QUERY_PAUSE_MS)
    }
    throw incompleteError('locks')
  }

  async #read(root?: Lock): Promise<TreeReport & { readonly isPartial: boolean }> {
    const resource = { space: this.#space, name: rootName }
    const reports: LockReport[] = []
    let isPartial = false
    const onPartial = (): void => {
      isPartial = true
    }
    const filter = { resource, below: true }
    for await (const report of this.#cluster.locks({ filter, onPartial })) {
      if (report.resource.path !== undefined) reports.push(report)
    }
    return { reports, session: root?.handle.session, isPartial }
  }
}

/** True when no node is up or none can grant, and that may change. */
function isTransient(error: unknown): boolean {
  return LockTimeoutError.is(error) || isNoNodeUp(error)
}
