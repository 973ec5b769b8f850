/** The wait-for graph as the tables of one node know it. */
import { earliestOf, type Instant } from '@holdfast/primitives'
import { Schedule } from '@holdfast/primitives/internal'
import type { HeldLock } from '../holder/lock.ts'
import type { LockRegistry, SessionLocks } from '../holder/registry.ts'
import type { MasterTable } from '../master/master-table.ts'
import type { MasterCopy, Resource, WantingCopy } from '../master/resource.ts'
import { describeSelfDeadlock } from '../master/self-wait.ts'
import type { CycleStep } from '../model/events.ts'
import { flag, has } from '../model/flags.ts'
import { deadlockMsDefault } from '../model/limits.ts'
import type { LockId } from '../model/lock-id.ts'
import { showKey, spaceOf } from '../model/resource-key.ts'
import { partyLengthMax, unknownCycle, waitTextMax } from '../protocol/deadlock-messages.ts'
import { reasonLengthMax } from '../protocol/lock-messages.ts'
import type { LockVersion, Party, QueuedCall, Wait } from '../protocol/waits.ts'
import type { ClusterView, Services } from '../services/services.ts'
import { BlockerGroups } from './blocker-groups.ts'
import { countsAsWaiter, partyOf } from './edge-rules.ts'
import { cycleSeparator } from './format-cycle.ts'
import {
  type Incremental,
  isJoint,
  jointPrefix,
  nodeOfParty,
  type Suspect,
  taskPrefix,
  type WaitFound,
  type WaitGraph,
} from './graph.ts'
import { QueueOrder } from './queue-order.ts'
import { TaskTable } from './task-table.ts'

/** A lock at one end of a new edge. */
interface Watched extends Omit<Suspect, 'party'> {
  readonly copy: MasterCopy
  readonly wanted: MasterCopy['wanted']
}

export class TablesGraph implements WaitGraph {
  readonly tasks: TaskTable
  readonly #engine: Services & ClusterView
  readonly #masters: MasterTable
  readonly #registry: LockRegistry
  readonly #watched = new Schedule<Watched>(
    ({ copy, wanted }) => copy.placed && copy.wanted === wanted,
  )
  /** The joint parties that have got a further session, which may have closed a cycle. */
  readonly #joined = new Schedule<Suspect>(() => true)

  constructor(engine: Services & ClusterView, masters: MasterTable, registry: LockRegistry) {
    this.#engine = engine
    this.#masters = masters
    this.#registry = registry
    this.tasks = new TaskTable(engine, registry)
  }

  /**
   * Watches a lock that was queued, or that began to block queued calls, because it may have closed a cycle. A
   * new request of a party without other locks closes none.
   */
  watch(copy: MasterCopy): void {
    const { resource, queue, wanted, traits, behind, owner } = copy
    const waitMs = deadlockMsOf(copy)
    if (waitMs === undefined) return
    // A lock on a closed tree got its edges earlier, in an unknown order.
    const isNew = queue === 'waiting' && behind === undefined && resource.tree.state === 'open'
    if (isNew && (has(traits, flag.alone) || !countsAsWaiter(copy))) return
    const watched = { copy, wanted, isNew: isNew && owner === undefined }
    this.#watched.add(watched, this.#engine.now + waitMs)
  }

  /** Makes the session a member of the joint party of that program. */
  join(session: number, program: string): void {
    const entry = this.#registry.sessions.get(session)
    if (entry === undefined || entry.joint !== undefined) return
    entry.joint = `${jointPrefix}${program}`.slice(0, partyLengthMax)
    this.#joined.add({ party: entry.joint, isNew: false }, this.#engine.now)
  }

  due(now: Instant, limit: number): readonly Suspect[] {
    const due: Suspect[] = this.tasks.takeDue(now) ? [{ party: taskPrefix, isNew: false }] : []
    for (let visits = due.length; visits < limit; visits += 1) {
      const joined = this.#joined.takeDue(now)
      if (joined !== undefined) {
        due.push(joined)
        continue
      }
      const watched = this.#watched.takeDue(now)
      if (watched === undefined) break
      const { copy } = watched
      if (this.#masters.copies.get(copy.holder, copy.lock) !== copy) continue
      // A reclaim may have given the lock to another session since the watch began.
      const suspect = { ...watched, party: partyOf(copy) }
      // The search can read the lock's blockers only while the tree is open.
      if (copy.resource.tree.state === 'open') due.push(suspect)
      else this.dueAgain([suspect])
    }
    return due
  }

  dueAgain(suspects: readonly Suspect[]): void {
    const { now } = this.#engine
    for (const suspect of suspects as readonly (Watched | Suspect)[]) {
      // The search of tasks repeats anyway.
      if ('party' in suspect && suspect.party === taskPrefix) continue
      if (!('copy' in suspect)) {
        this.#joined.add(suspect, now + deadlockMsDefault)
        continue
      }
      const waitMs = deadlockMsOf(suspect.copy)
      if (waitMs !== undefined) this.#watched.add(suspect, now + waitMs)
    }
  }

  deadline(): Instant | undefined {
    return earliestOf(earliestOf(this.#watched.next(), this.#joined.next()), this.tasks.dueAt)
  }

  *membersOf(party: Party): ReturnType<WaitGraph['membersOf']> {
    if (!isJoint(party)) {
      yield { party, joint: this.#sessionOf(party)?.joint }
      return
    }
    for (const [session, { joint }] of this.#registry.sessions) {
      yield joint === party ? { party: `${this.#engine.view.self}/${session}`, joint } : undefined
    }
  }

  /** `undefined` for any party but a session of this node. */
  #sessionOf(party: Party): SessionLocks | undefined {
    const [node, session = 0, lock] = party.split('/').map(Number)
    const isOwn = node === this.#engine.view.self && lock === undefined
    return isOwn ? this.#registry.sessions.get(session) : undefined
  }

  *waitsOf(party: Party): Incremental<QueuedCall> {
    for (const { pending, sentTo, unlock, number } of this.#locksOf(party)) {
      const isAsked = pending !== undefined && sentTo !== undefined && unlock === undefined

      yield isAsked ? { lock: number, master: sentTo } : undefined
    }
  }

  *#locksOf(party: Party): Iterable<HeldLock> {
    const node = nodeOfParty(party)
    if (node === undefined) yield* this.#registry.locksOfOwner(party.slice(1))
    if (node !== this.#engine.view.self) return
    const [, session = 0, lock] = party.split('/').map(Number)
    if (lock === undefined) {
      for (const held of this.#registry.locksOfSession(session)) {
        if (held.owner === undefined && !has(held.traits, flag.alone)) yield held
      }
      return
    }
    const held = this.#registry.lockOf(session, lock)
    if (held?.owner === undefined && held !== undefined && has(held.traits, flag.alone)) yield held
  }

  hasOneLock(party: Party): boolean {
    const [node, session = 0] = party.split('/').map(Number)
    if (node !== this.#engine.view.self) return false
    const entry = this.#registry.sessions.get(session)
    return entry?.joint === undefined && (entry?.locks.size ?? 0) <= 1
  }

  /** Within one reply, calls that want the same mode and range share a blocker group. */
  *waits(locks: readonly LockId[], withTasks = false): Incremental<WaitFound> {
    const groups = new BlockerGroups(withTasks)
    const queueOrders = new Map<Resource, QueueOrder>()
    for (const { holder, lock } of locks) {
      const copy = this.#masters.copies.get(holder, lock)
      yield undefined
      if (copy === undefined || !countsAsWaiter(copy)) continue
      const { resource } = copy
      const queueOrder = queueOrders.get(resource) ?? new QueueOrder()
      if (!queueOrders.has(resource)) {
        queueOrders.set(resource, queueOrder)
        yield* queueOrder.read(resource)
        // A long queue takes several turns, so the call may have been granted meanwhile.
        if (!countsAsWaiter(copy)) continue
      }
      const blockerGroup = yield* groups.blockersOf(copy)
      const own = blockerGroup.ownOf(copy)
      if (!countsAsWaiter(copy)) continue
      if (own !== undefined) this.#masters.denyDeadlock(copy, describeSelfDeadlock(copy, own))
      else {
        const isIncomplete = (): boolean => queueOrder.isIncomplete || blockerGroup.isIncomplete
        yield {
          wait: this.#waitOf(copy),
          blockers: queueOrder.before(copy),
          blockerGroup: blockerGroup.blockers,
          isIncomplete,
        }
      }
    }
  }

  #waitOf(copy: WantingCopy): Wait {
    const { holder, lock, version, priority, wanted, resource, since } = copy
    const words = `${wanted.mode} on ${showKey(resource.key)}`.slice(0, waitTextMax)
    const waitedMs = Math.max(0, Math.floor(this.#engine.now) - Math.floor(since))
    const isDue = this.#engine.now - since >= (deadlockMsOf(copy) ?? Number.POSITIVE_INFINITY)
    const [party, space] = [partyOf(copy), spaceOf(resource.key)]
    return { holder, lock, version, party, priority, waitedMs, isDue, space, words }
  }

  isUnchanged({ holder, lock, version }: LockVersion): boolean {
    return this.#masters.copies.get(holder, lock)?.version === version
  }

  deny(
    { holder, lock, version }: LockVersion,
    cycle: readonly string[],
    steps: readonly CycleStep[] = unknownCycle,
  ): boolean {
    const copy = this.#masters.copies.get(holder, lock)
    if (copy?.version !== version || copy.wanted === undefined || !copy.placed) return false
    this.#masters.denyDeadlock(copy, cycle.join(cycleSeparator).slice(0, reasonLengthMax), steps)
    return true
  }
}

/** How long an edge lasts before the search reads it; `undefined`: never. */
function deadlockMsOf({ wanted, resource }: MasterCopy): number | undefined {
  const queued = resource.converting.first ?? resource.waiting.first
  const terms = wanted ?? queued?.wanted
  if (terms === undefined) return undefined
  const { deadlockMs = deadlockMsDefault } = terms
  return deadlockMs === 0 ? undefined : deadlockMs
}
