import type { Name } from '../base/name.ts'
import { offAbort, onAbort } from '../base/waiting.ts'
import type { Cluster } from '../cluster/cluster.ts'
import type { Lock } from '../lock/lock.ts'
import { NamedLockspace } from '../lockspace/lockspace.ts'
import { runThrottled } from '../lockspace/throttled-call.ts'
import { watchCall } from '../session/running-tasks.ts'
import { type LockRequest, readRequest } from './arguments.ts'
import { LockTree } from './lock-tree.ts'
import { joinPieces } from './long-names.ts'
import { nameOf, reportedName } from './resource-name.ts'
import { runCallback, runUnderLock } from './run-under-lock.ts'
import { asInterface } from './web-idl.ts'
import type { LockManagerSnapshot } from './web-locks-api.ts'

/** Implements `LockManager`. As in Web IDL, its methods accept any arguments and check them. */
export class ClusterLocks {
  readonly #tree: LockTree
  /** Requests that have not ended. */
  readonly #open = new Set<LockRequest>()
  /**
   * The names that this program is stealing. A lock of this program is stolen within the call, as in a browser.
   * A lock of another program is stolen when that program has been notified.
   */
  readonly #namesBeingStolen: string[] = []

  constructor(cluster: Cluster, lockspace: Name) {
    this.#tree = new LockTree(cluster, lockspace)
  }

  request(name: unknown, callback: unknown, ...others: readonly unknown[]): Promise<unknown> {
    return watchCall(() => this.#inTurn(readRequest(name, [callback, ...others])))
  }

  #inTurn(request: LockRequest): Promise<unknown> {
    const limits = request.signal ? { signal: request.signal } : {}
    return runThrottled(this.#tree.lockspace, '-', limits, () => this.#run(request))
  }

  async #run(request: LockRequest): Promise<unknown> {
    request.signal?.throwIfAborted()
    this.#open.add(request)
    try {
      const lock = await this.#take(request)
      if (lock === undefined) return await runCallback(request, null)
      const earlier = {
        thief: () => (this.#namesBeingStolen.includes(request.name) ? this.#tree.turn : undefined),
        query: () => this.#tree.lastQuery,
      }
      const drain = NamedLockspace.contextOf(this.#tree.lockspace)?.manager.drain
      return await runUnderLock(lock, request, earlier, drain)
    } finally {
      this.#open.delete(request)
      this.#tree.end(request)
    }
  }

  /**
   * Takes the lock. Rejects as soon as the signal aborts, even without a session. Requests of all kinds use
   * this method, so that callbacks begin in the order in which the locks are granted.
   */
  #take(request: LockRequest): Promise<Lock | undefined> {
    const { name, signal, steal } = request
    if (steal) this.#namesBeingStolen.push(name)
    return new Promise((resolve, reject) => {
      const abort = (): void => reject(signal?.reason)
      onAbort(signal, abort)
      const end = (): void => {
        offAbort(signal, abort)
        if (steal) this.#namesBeingStolen.splice(this.#namesBeingStolen.indexOf(name), 1)
      }
      const take = (lock: Lock | undefined): Lock | undefined => {
        end()
        if (signal?.aborted === true) lock?.release()
        return lock
      }
      // An async stack trace follows `resolve` only where it is the handler itself.
      this.#tree
        .take(request)
        .then(take)
        .then(resolve, (error: unknown) => {
          end()
          reject(error)
        })
    })
  }

  async query(): Promise<LockManagerSnapshot> {
    const { reports, session } = await runThrottled(this.#tree.lockspace, '-', {}, () =>
      this.#tree.report(),
    )
    const names = new Map([...this.#open].map(({ name }) => [reportedName(name), name]))
    const long = joinPieces(reports.map(({ resource }) => resource.name))
    const snapshot: LockManagerSnapshot = { held: [], pending: [] }
    for (const { resource, node, session, queue, granted, wanted } of reports) {
      const mode = queue === 'granted' ? granted : wanted
      // A `steal` request holds NL briefly before it converts. The pieces of long names are NL, too.
      if (mode === 'NL') continue
      snapshot[queue === 'granted' ? 'held' : 'pending'].push({
        name: names.get(resource.name) ?? nameOf(long.get(resource.name) ?? resource.name),
        mode: mode === 'PR' ? 'shared' : 'exclusive',
        clientId: `${node}/${session}`,
      })
    }
    const rank = ({ clientId }: { clientId: string }): number => (clientId === session ? 0 : 1)
    snapshot.held.sort((a, b) => rank(a) - rank(b))
    return snapshot
  }
}
asInterface(ClusterLocks, 'LockManager')
