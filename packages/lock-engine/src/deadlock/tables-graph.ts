/** The wait-for graph as the tables of one node know it. */
import { earliestOf, type Instant } from '@holdfast/primitives'
import { Schedule } from '@holdfast/primitives/internal'
import type { HeldLock } from '../holder/lock.ts'
import type { LockRegistry, SessionLocks } from '../holder/registry.ts'
import type { MasterTable } from '../master/master-table.ts'
import type { MasterCopy, Resource, WantingCopy } from '../master/resource.ts'
import { wordsOfOwnLock } from '../master/self-wait.ts'
import type { CycleStep } from '../model/events.ts'
import { flag, has } from '../model/flags.ts'
import { deadlockMsDefault } from '../model/limits.ts'
import type { LockId } from '../model/lock-id.ts'
import { showKey, spaceOf } from '../model/resource-key.ts'
import { partyLengthMax, unknownCycle, waitWordsMax } from '../protocol/deadlock-messages.ts'
import { wordsLengthMax } from '../protocol/lock-messages.ts'
import type { LockVersion, Party, QueuedCall, Wait } from '../protocol/waits.ts'
import type { ClusterView, Services } from '../services/services.ts'
import { Crowds } from './crowds.ts'
import { cycleJoint } from './cycle-words.ts'
import {
  isJoint,
  jointMark,
  type Looked,
  nodeOfParty,
  type Suspect,
  type WaitFound,
  type WaitGraph,
} from './graph.ts'
import { Line } from './line.ts'
import { isWaitSeen, partyOf } from './seen.ts'

/** A lock at one end of a new edge. */
interface Watched extends Omit<Suspect, 'party'> {
  readonly copy: MasterCopy
  readonly wanted: MasterCopy['wanted']
}

export class TablesGraph implements WaitGraph {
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
    if (isNew && (has(traits, flag.alone) || !isWaitSeen(copy))) return
    const watched = { copy, wanted, isNew: isNew && owner === undefined }
    this.#watched.add(watched, this.#engine.now + waitMs)
  }

  /** Makes the session a member of the joint party of that program. */
  join(session: number, program: string): void {
    const entry = this.#registry.sessions.get(session)
    if (entry === undefined || entry.joint !== undefined) return
    entry.joint = `${jointMark}${program}`.slice(0, partyLengthMax)
    this.#joined.add({ party: entry.joint, isNew: false }, this.#engine.now)
  }

  /**
   * A searcher before 0.2.0 may have missed a cycle through a joint party, so each view searches them again.
   */
  onView(): void {
    const parties = new Set(
      [...this.#registry.sessions.values()].flatMap(({ joint }) => joint ?? []),
    )
    this.dueAgain([...parties].map((party) => ({ party, isNew: false })))
  }

  due(now: Instant, limit: number): readonly Suspect[] {
    const due: Suspect[] = []
    for (let looks = 0; looks < limit; looks += 1) {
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
      if (!('copy' in suspect)) {
        this.#joined.add(suspect, now + deadlockMsDefault)
        continue
      }
      const waitMs = deadlockMsOf(suspect.copy)
      if (waitMs !== undefined) this.#watched.add(suspect, now + waitMs)
    }
  }

  deadline(): Instant | undefined {
    return earliestOf(this.#watched.next(), this.#joined.next())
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

  *waitsOf(party: Party): Looked<QueuedCall> {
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
  *waits(locks: readonly LockId[]): Looked<WaitFound> {
    const crowds = new Crowds()
    const lines = new Map<Resource, Line>()
    for (const { holder, lock } of locks) {
      const copy = this.#masters.copies.get(holder, lock)
      yield undefined
      if (copy === undefined || !isWaitSeen(copy)) continue
      const { resource } = copy
      const line = lines.get(resource) ?? new Line()
      if (!lines.has(resource)) {
        lines.set(resource, line)
        yield* line.read(resource)
        // A long queue takes several turns, so the call may have been granted meanwhile.
        if (!isWaitSeen(copy)) continue
      }
      const crowd = yield* crowds.blockersOf(copy)
      const own = crowd.ownOf(copy)
      if (!isWaitSeen(copy)) continue
      if (own !== undefined) this.#masters.denyDeadlock(copy, wordsOfOwnLock(copy, own))
      else {
        const isIncomplete = (): boolean => line.isIncomplete || crowd.isIncomplete
        yield {
          wait: this.#waitOf(copy),
          blockers: line.before(copy),
          crowd: crowd.blockers,
          isIncomplete,
        }
      }
    }
  }

  #waitOf(copy: WantingCopy): Wait {
    const { holder, lock, version, priority, wanted, resource, since } = copy
    const words = `${wanted.mode} on ${showKey(resource.key)}`.slice(0, waitWordsMax)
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
    this.#masters.denyDeadlock(copy, cycle.join(cycleJoint).slice(0, wordsLengthMax), steps)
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
