/** Assembles the cluster-wide wait-for graph from the nodes' replies, round by round. */
import type { Instant, NodeId } from '@holdfast/primitives'
import { type LockId, lockKey } from '../model/lock-id.ts'
import type { DeadlockMessage } from '../protocol/deadlock-messages.ts'
import type { Party } from '../protocol/waits.ts'
import type { ReadWait } from './cycles.ts'
import { isBlockerGroup, isTask, nodeOfParty, type Suspect, taskPrefix } from './graph.ts'
import { withJointParties } from './joint-parties.ts'
import type { SearchLimits } from './search-limits.ts'
import { TaskEdges } from './task-edges.ts'

type Reply = Extract<DeadlockMessage, { readonly kind: 'deadlock-told' }>

export interface MasteredLock extends LockId {
  readonly master: NodeId
}

export interface Question {
  readonly waits: readonly LockId[]
  readonly parties: readonly Party[]
  readonly fresh: readonly Party[]
}

type Questions = { [Key in keyof Question]: Question[Key][number][] }

/**
 * How far the searcher's clock is ahead of a master's, by the quickest answer of that master. All calls of one
 * master share this number, so the search compares their ages exactly.
 */
interface MasterClock {
  behindBy: number
}

/** A call whose `since` is still on the clock of its master. */
interface KnownWait extends ReadWait {
  readonly clock: MasterClock
}

/** The edges that a batch has collected, and the requests still to send. */
export class CollectedGraph {
  readonly #limits: SearchLimits
  readonly #members: readonly NodeId[]
  readonly #waits = new Map<string, KnownWait>()
  /** Calls and parties that the batch has asked for, or will ask for in the next round. */
  readonly #calls = new Set<string>()
  readonly #parties = new Set<Party>()
  readonly #fresh = new Set<Party>()
  /** The joint parties, by their sessions. */
  readonly #joints = new Map<Party, Party>()
  readonly #clocks = new Map<NodeId, MasterClock>()
  #next = new Map<NodeId, Questions>()
  /** True when a limit was reached, or an answer was not complete. */
  cut = false
  /** Present in a search of tasks. */
  tasks: TaskEdges | undefined

  constructor(members: readonly NodeId[], limits: SearchLimits) {
    this.#members = members
    this.#limits = limits
  }

  get waits(): readonly ReadWait[] {
    return [...this.#waits.values()].map(({ clock, since, ...read }) => {
      return withJointParties({ ...read, since: since + clock.behindBy }, this.#joints)
    })
  }

  get size(): { readonly waits: number; readonly parties: number } {
    return { waits: this.#calls.size, parties: this.#parties.size }
  }

  /** Takes the questions for the next round, by node. Each question comes once. */
  takeQuestions(): ReadonlyMap<NodeId, Question> {
    const questions = this.#next
    this.#next = new Map()
    return questions
  }

  /** Adds a party from which the walk begins. */
  addSuspect({ party, isNew }: Suspect): void {
    const node = nodeOfParty(party)
    if (!isNew || node === undefined) this.#addParty(party)
    else if (this.#members.includes(node) && !this.#fresh.has(party)) {
      this.#fresh.add(party)
      this.#questionTo(node).fresh.push(party)
    }
  }

  /** Begins the walk from all calls that tasks await. */
  addTasks(): void {
    this.tasks = new TaskEdges()
    for (const id of this.#members) this.#questionTo(id).parties.push(taskPrefix)
  }

  #addCall(call: MasteredLock): void {
    const key = lockKey(call)
    if (this.#calls.has(key) || !this.#members.includes(call.master)) return
    if (this.#calls.size >= this.#limits.waitsPerBatchMax) {
      this.cut = true
      return
    }
    this.#calls.add(key)
    this.#askAbout(call)
  }

  #addParty(party: Party): void {
    if (this.#parties.has(party) || isBlockerGroup(party) || isTask(party)) return
    if (this.#parties.size >= this.#limits.partiesPerBatchMax) {
      this.cut = true
      return
    }
    this.#parties.add(party)
    const node = nodeOfParty(party)
    const nodes = node === undefined ? this.#members : this.#members.filter((id) => id === node)
    for (const id of nodes) this.#questionTo(id).parties.push(party)
  }

  #askAbout({ holder, lock, master }: MasteredLock): void {
    this.#questionTo(master).waits.push({ holder, lock })
  }

  #questionTo(node: NodeId): Questions {
    const known = this.#next.get(node)
    if (known !== undefined) return known
    const question: Questions = { waits: [], parties: [], fresh: [] }
    this.#next.set(node, question)
    return question
  }

  /** Adds the answer of a node. Ignores what the node was not asked. */
  learn(from: NodeId, question: Question, reply: Reply, now: Instant): void {
    const asked = new Set(question.waits.map(lockKey))
    // The answer has all calls of these parties, so they need no further question.
    for (const index of reply.busy) {
      const party = question.fresh[index]
      if (party !== undefined) this.#parties.add(party)
    }
    const clock = this.#clockOf(from, now - reply.now)
    for (const { by, ...wait } of reply.waits) {
      const isOfGroup = isBlockerGroup(wait.party)
      if (!isOfGroup && !asked.has(lockKey(wait))) continue
      const blockers = by.flatMap((index) => reply.blockers[index] ?? [])
      const key = isOfGroup ? `${wait.party}.${wait.lock}` : lockKey(wait)
      const since = reply.now - wait.waitedMs
      this.#waits.set(key, { wait, master: from, blockers, since, clock })
      // The call's own party is asked for only if another call waits for it.
      for (const { party } of blockers) this.#addParty(party)
    }
    for (const { lock, master } of reply.calls) this.#addCall({ holder: from, lock, master })
    this.#learnTasks(from, reply)
    if (reply.cut) this.cut = true
    if (reply.member === undefined || nodeOfParty(reply.member.party) !== from) return
    this.#joints.set(reply.member.party, reply.member.joint)
    this.#addParty(reply.member.joint)
  }

  #learnTasks(holder: NodeId, { taskSessions = [], taskCalls = [] }: Reply): void {
    for (const session of taskSessions) this.tasks?.addSession(holder, session)
    for (const call of taskCalls) {
      this.tasks?.addCall(holder, call)
      this.#addCall({ ...call, holder })
    }
  }

  #clockOf(master: NodeId, behindBy: number): MasterClock {
    const clock = this.#clocks.getOrInsertComputed(master, () => ({ behindBy }))
    clock.behindBy = Math.min(clock.behindBy, behindBy)
    return clock
  }

  remove(call: LockId): void {
    this.#waits.delete(lockKey(call))
    this.tasks?.onVictim(call)
  }

  /** Removes all calls with an edge at these changed locks, and asks for them again. */
  *readAgain(changed: ReadonlySet<string>): Generator<undefined, void> {
    const isChanged = ({ blockers }: ReadWait): boolean =>
      blockers.some((lock) => changed.has(lockKey(lock)))
    for (const key of changed) this.tasks?.forget(key)
    const groups = new Set<Party>()
    for (const read of this.#waits.values()) {
      yield undefined
      if (isBlockerGroup(read.wait.party) && isChanged(read)) groups.add(read.wait.party)
    }
    for (const [key, read] of this.#waits) {
      yield undefined
      const { wait, master, blockers } = read
      if (isBlockerGroup(wait.party)) {
        if (groups.has(wait.party)) this.#waits.delete(key)
        continue
      }
      const isStale = changed.has(key) || isChanged(read)
      if (!isStale && !blockers.some(({ party }) => groups.has(party))) continue
      this.#waits.delete(key)
      this.#askAbout({ ...wait, master })
    }
  }
}
