/**
 * One run of distributed deadlock detection, from the long-waiting calls to the last victim.
 *
 *     read     asks masters what blocks each call, and holders which calls each party has queued, until no reply
 *              adds anything
 *     check    finds cycles, in chunks, and asks whether any lock on them has changed since it was read
 *     end      fails the victim of each unchanged cycle, and rereads the changed locks
 *
 * The batch ends when no cycle is left, or at a limit. Invariants:
 * - B1: A check is sent only after all earlier requests are answered. So a cycle with no changed lock really
 *   existed when its check was sent (docs/deadlock.md). Otherwise edges read at different times could form a
 *   phantom deadlock.
 * - B2: A reply counts once, only from the node that was asked, and only for its request.
 */
import type { Instant, NodeId } from '@holdfast/primitives'
import { lockKey } from '../model/lock-id.ts'
import {
  type DeadlockMessage,
  locksPerCheckMax,
  partiesPerMessageMax,
  waitsPerMessageMax,
} from '../protocol/deadlock-messages.ts'
import type { LockVersion } from '../protocol/waits.ts'
import { CollectedGraph } from './collected-graph.ts'
import { type Deadlock, findCycles } from './cycles.ts'
import { formatCycle, stepsOfCycle } from './format-cycle.ts'
import type { Suspect } from './graph.ts'
import { findOwnWaits } from './joint-parties.ts'
import type { SearchLimits } from './search-limits.ts'

type Reply = Extract<DeadlockMessage, { readonly kind: 'deadlock-told' }>
type Checked = Extract<DeadlockMessage, { readonly kind: 'deadlock-checked' }>
type Ended = Extract<DeadlockMessage, { readonly kind: 'deadlock-ended' }>
type Question = Extract<
  DeadlockMessage,
  { readonly kind: 'deadlock-ask' | 'deadlock-check' | 'deadlock-victim' }
>

export interface BatchContext {
  readonly members: readonly NodeId[]
  readonly limits: SearchLimits
  /** Allocates a request id. */
  nextAsk(): number
  send(to: NodeId, message: DeadlockMessage): void
  /** Queues a long job, to run in chunks after those already queued. */
  later(work: Iterator<undefined, void>): void
}

export interface BatchTally {
  readonly waits: number
  readonly parties: number
  readonly rounds: number
  readonly victims: number
  readonly cut: boolean
}

export class Batch {
  readonly #context: BatchContext
  readonly #collected: CollectedGraph
  /** Requests still awaiting a complete reply. */
  readonly #awaited = new Map<number, { readonly to: NodeId; readonly question: Question }>()
  #phase: 'read' | 'check' | 'end' | 'over' = 'read'
  #deadlocks: readonly Deadlock[] = []
  /** Locks that have changed since they were read. */
  #changed = new Set<string>()
  readonly #rounds = { read: 0, check: 0, end: 0 }
  #victims = 0
  #cut = false

  constructor(context: BatchContext, start: Iterable<Suspect> | 'tasks') {
    this.#context = context
    this.#collected = new CollectedGraph(context.members, context.limits)
    if (start === 'tasks') this.#collected.addTasks()
    else for (const suspect of start) this.#collected.addSuspect(suspect)
    this.#read()
  }

  get isOver(): boolean {
    return this.#phase === 'over'
  }

  get tally(): BatchTally {
    const { read, check, end } = this.#rounds
    const cut = this.#cut || this.#collected.cut
    return { ...this.#collected.size, rounds: read + check + end, victims: this.#victims, cut }
  }

  // --- answers ----------------------------------------------------------------------------------

  onReply(from: NodeId, reply: Reply, now: Instant): void {
    const question = this.#questionOf(from, reply.ask)
    if (question?.kind !== 'deadlock-ask') return
    this.#collected.learn(from, question, reply, now)
    if (reply.last) this.#noteAnswered(reply.ask)
  }

  onChecked(from: NodeId, { ask, changed }: Checked): void {
    if (this.#questionOf(from, ask)?.kind !== 'deadlock-check') return
    for (const lock of changed) this.#changed.add(lockKey(lock))
    this.#noteAnswered(ask)
  }

  onEnded(from: NodeId, { ask, denied }: Ended): void {
    const question = this.#questionOf(from, ask)
    if (question?.kind !== 'deadlock-victim') return
    this.#changed.add(lockKey(question.wait))
    if (denied) {
      this.#victims += 1
      this.#collected.remove(question.wait)
    }
    this.#noteAnswered(ask)
  }

  #questionOf(from: NodeId, ask: number): Question | undefined {
    const awaited = this.#awaited.get(ask)
    return awaited?.to === from ? awaited.question : undefined // B2
  }

  #noteAnswered(ask: number): void {
    this.#awaited.delete(ask)
    if (this.#awaited.size > 0) return // B1
    if (this.#phase === 'read') this.#read()
    else if (this.#phase === 'check') this.#end()
    else this.#proceed()
  }

  // --- the phases -------------------------------------------------------------------------------

  #read(): void {
    this.#phase = 'read'
    const questions = this.#collected.takeQuestions()
    const isLast = this.#rounds.read === this.#context.limits.roundsPerBatchMax
    if (isLast && questions.size > 0) this.#cut = true
    if (isLast || questions.size === 0) {
      this.#context.later(this.#check())
      return
    }
    this.#rounds.read += 1
    for (const [node, { waits, parties, fresh }] of questions) {
      for (const page of pages(waits, waitsPerMessageMax)) {
        this.#ask(node, { ...this.#question(), waits: page })
      }
      const partyPages = pages(parties, partiesPerMessageMax)
      const freshPages = pages(fresh, partiesPerMessageMax)
      for (let page = 0; page < Math.max(partyPages.length, freshPages.length); page += 1) {
        const some = { parties: partyPages[page] ?? [], fresh: freshPages[page] ?? [] }
        this.#ask(node, { ...this.#question(), ...some })
      }
    }
  }

  #question(): Extract<DeadlockMessage, { readonly kind: 'deadlock-ask' }> {
    const ask = this.#context.nextAsk()
    const withTasks = this.#collected.tasks && { withTasks: true }
    return { kind: 'deadlock-ask', ask, waits: [], parties: [], fresh: [], ...withTasks }
  }

  *#find(withInferred: boolean): Generator<undefined, readonly Deadlock[]> {
    const { waits: read, tasks } = this.#collected
    const waits = tasks === undefined ? read : yield* tasks.addTo(read, withInferred)
    const own = yield* findOwnWaits(waits)
    const found = own.length > 0 ? own : yield* findCycles(waits)
    return found.length > 0 || withInferred || !tasks?.hasInferred ? found : yield* this.#find(true)
  }

  *#check(): Generator<undefined, void> {
    this.#deadlocks = yield* this.#find(false)
    if (this.#deadlocks.length === 0) {
      this.#phase = 'over'
      return
    }
    if (this.#rounds.check === this.#context.limits.roundsPerBatchMax) {
      this.#cut = true
      this.#phase = 'over'
      return
    }
    this.#phase = 'check'
    this.#rounds.check += 1
    for (const [master, locks] of locksByMaster(this.#deadlocks)) {
      for (const page of pages(locks, locksPerCheckMax)) {
        this.#ask(master, { kind: 'deadlock-check', ask: this.#context.nextAsk(), locks: page })
      }
    }
    for (const [holder, reports] of reportsByHolder(this.#deadlocks)) {
      for (const locks of pages(reports, locksPerCheckMax)) {
        const ask = this.#context.nextAsk()
        this.#ask(holder, { kind: 'deadlock-check', ask, locks, ofTasks: true })
      }
    }
  }

  #end(): void {
    const whole = this.#deadlocks.filter((deadlock) => !this.#hasChanged(deadlock))
    if (whole.length === 0) {
      this.#proceed()
      return
    }
    this.#phase = 'end'
    this.#rounds.end += 1
    for (const { cycle } of whole) {
      const { wait, master } = cycle[0].read
      const ask = this.#context.nextAsk()
      const words = formatCycle(cycle)
      const steps = stepsOfCycle(cycle)
      this.#ask(master, {
        kind: 'deadlock-victim',
        ask,
        wait: versionOf(wait),
        cycle: words,
        steps,
      })
    }
  }

  #hasChanged({ evidence }: Deadlock): boolean {
    return evidence.some(({ read, blocker }) => {
      return this.#changed.has(lockKey(read.wait)) || this.#changed.has(lockKey(blocker))
    })
  }

  #proceed(): void {
    this.#context.later(this.#readAgain())
  }

  *#readAgain(): Generator<undefined, void> {
    yield* this.#collected.readAgain(this.#changed)
    this.#changed = new Set()
    this.#read()
  }

  #ask(to: NodeId, question: Question): void {
    this.#awaited.set(question.ask, { to, question })
    this.#context.send(to, question)
  }
}

function versionOf({ holder, lock, version }: LockVersion): LockVersion {
  return { holder, lock, version }
}

/** All locks that the deadlocks rest on, each once. */
function locksByMaster(
  deadlocks: readonly Deadlock[],
): ReadonlyMap<NodeId, readonly LockVersion[]> {
  const found = new Map<NodeId, Map<string, LockVersion>>()
  for (const { read, blocker } of deadlocks.flatMap(({ evidence }) => evidence)) {
    const locks = found.getOrInsertComputed(read.master, () => new Map<string, LockVersion>())
    for (const lock of [read.wait, blocker]) locks.set(nameOfVersion(lock), versionOf(lock))
  }
  return new Map([...found].map(([master, locks]) => [master, [...locks.values()]]))
}

/** All reports of tasks that the deadlocks rest on. */
function reportsByHolder(
  deadlocks: readonly Deadlock[],
): ReadonlyMap<NodeId, readonly LockVersion[]> {
  const steps = deadlocks.flatMap(({ evidence }) => evidence)
  const reports = steps.flatMap(({ read: { wait, reportVersion: version } }) =>
    version === undefined ? [] : versionOf({ ...wait, version }),
  )
  return Map.groupBy(reports, ({ holder }) => holder)
}

/** A lock that was read before and after a change has two versions, and both are checked. */
function nameOfVersion(lock: LockVersion): string {
  return `${lockKey(lock)}/${lock.version}`
}

function pages<Item>(items: readonly Item[], lengthMax: number): readonly (readonly Item[])[] {
  const result: Item[][] = []
  for (let at = 0; at < items.length; at += lengthMax) result.push(items.slice(at, at + lengthMax))
  return result
}
