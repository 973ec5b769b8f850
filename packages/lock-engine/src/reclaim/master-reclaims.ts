/**
 * Locates or creates the tree for a reclaim, as directory node and as master. Unlike a request, a reclaim is
 * served while the directory and the tree are closed for recovery, because both stay closed until the
 * reclaims have finished.
 *
 * Invariants:
 * - E1: A reclaim waits until every member has sent its transfers. So the directory knows every surviving
 *   master, and no record from the session's previous node arrives after the reclaim. Otherwise a reclaim
 *   could overtake a directory entry, and create a second master.
 * - E2: A reclaim creates a tree only within a takeover that has not opened. Otherwise a late reclaim could
 *   resurrect a lock that has since been granted to someone else.
 * - E3: Such a tree starts above the token counters of all nodes that the reclaim visited; each redirect
 *   carries its sender's counter. A surviving master may have served and retired the name in this view, and
 *   starting lower would reissue its fencing tokens.
 */
import type { Epoch, NodeId } from '@holdfast/primitives'
import type { Tree } from '../master/resource.ts'
import { type ResourceKey, rootOf } from '../model/resource-key.ts'
import type { Reclaim, ReclaimAnswer, ReclaimBatch } from '../protocol/route-messages.ts'
import type { Job } from '../services/long-work.ts'
import { verdictsFor } from './batch-verdicts.ts'
import { reclaimInClosedTree } from './closed-tree.ts'
import { reclaimInOpenTree } from './open-tree.ts'
import type { ReclaimTables } from './tables.ts'

type Waiting = readonly [from: NodeId, reclaim: Reclaim | ReclaimBatch]

export class MasterReclaims {
  readonly #tables: ReclaimTables
  /** The reclaims that wait because of E1, or behind such ones. `undefined` when none has to wait. */
  #waiting: Waiting[] | undefined = []
  #hasTransfers = false

  constructor(tables: ReclaimTables) {
    this.#tables = tables
  }

  install(): void {
    this.#waiting = []
    this.#hasTransfers = false
  }

  /** Every member has sent its transfers for the installed view. */
  onTransfersDone(): void {
    if (this.#hasTransfers) return
    this.#hasTransfers = true
    const waiting = this.#waiting ?? []
    if (waiting.length === 0) this.#waiting = undefined
    else this.#tables.later(this.#answerAll(waiting))
  }

  /** The array grows during this loop. */
  *#answerAll(waiting: readonly Waiting[]): Job {
    for (const [from, reclaim] of waiting) {
      if (this.#waiting !== waiting) return
      this.#answer(from, reclaim)
      yield
    }
    if (this.#waiting === waiting) this.#waiting = undefined
  }

  onReclaim(from: NodeId, reclaim: Reclaim | ReclaimBatch): void {
    const { route, session } = reclaim.kind === 'reclaim' ? reclaim.record : reclaim
    if (route !== undefined) this.#tables.masters.copies.routes.learn(from, session, route)
    if (this.#waiting === undefined) this.#answer(from, reclaim)
    else this.#waiting.push([from, reclaim]) // E1
  }

  #answer(from: NodeId, reclaim: Reclaim | ReclaimBatch): void {
    if (reclaim.kind === 'reclaim') this.#answerOne(from, reclaim)
    else this.#tables.send(from, verdictsFor(this.#tables, from, reclaim))
  }

  #answerOne(from: NodeId, reclaim: Reclaim): void {
    const { masters, compact } = this.#tables
    const { key, lock, route, session } = reclaim.record
    // The session ended or migrated again while its reclaim waited.
    if (route !== undefined && masters.copies.routes.of(from, session)?.isOutdated !== false) return
    const root = rootOf(key)
    compact.expandKey(root)
    const found = masters.trees.treeOf(root) ?? this.#find(root, reclaim)
    if ('kind' in found) this.#tables.send(from, found)
    else if (found.state === 'retiring') this.#tables.send(from, { kind: 'reclaim-gone', lock })
    else if (found.state === 'open') reclaimInOpenTree(this.#tables, from, reclaim)
    else reclaimInClosedTree(this.#tables, found, from, reclaim)
  }

  /** For a name that this node does not master. */
  #find(root: ResourceKey, reclaim: Reclaim): Tree | ReclaimAnswer {
    const { directory, view } = this.#tables
    const { record, takenOver, isRefuted } = reclaim
    const { lock } = record
    directory.noteCounter(reclaim.counter ?? 0) // E3
    const { counter } = directory
    const gone = { kind: 'reclaim-gone', lock } as const
    if (this.#tables.directoryOf(root) !== view.self) {
      return this.#takeOver(root, takenOver ?? 0) ?? { kind: 'reclaim-not-here', lock, counter }
    }
    const entry = directory.entries.get(root)
    if (entry !== undefined && entry.master !== view.self && isRefuted !== true) {
      return { kind: 'reclaim-at', lock, master: entry.master, takenOver: entry.takenOver, counter }
    }
    if ((record.granted ?? record.queued) === undefined) return gone
    const own = entry?.master === view.self ? this.#takeOver(root, entry.takenOver) : undefined
    // While the name is closed, a failed node may have been its master, and an entry may be a stale report
    // (D2).
    return own ?? (directory.isOpen(root) ? undefined : this.#takeOver(root, view.epoch)) ?? gone
  }

  #takeOver(root: ResourceKey, takenOver: Epoch): Tree | undefined {
    const { masters, directory, takeover, view } = this.#tables
    if (!takeover.current.isAwaited(root, takenOver)) return undefined // E2
    directory.index(root, { master: view.self, takenOver })
    return masters.trees.takeOver(root, takenOver, directory.counter) // E3
  }
}
