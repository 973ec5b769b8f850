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
import { stepsOfCycle, wordsOfCycle } from './cycle-words.ts'
import { type Deadlock, findCycles } from './cycles.ts'
import type { Suspect } from './graph.ts'
import { findOwnWaits } from './joint.ts'
import { Reading } from './reading.ts'
import type { SearchLimits } from './search-limits.ts'

type Told = Extract<DeadlockMessage, { readonly kind: 'deadlock-told' }>
type Checked = Extract<DeadlockMessage, { readonly kind: 'deadlock-checked' }>
type Ended = Extract<DeadlockMessage, { readonly kind: 'deadlock-ended' }>
type Question = Extract<
  DeadlockMessage,
  { readonly kind: 'deadlock-ask' | 'deadlock-check' | 'deadlock-victim' }
>

export interface BatchWorld {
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
  readonly #world: BatchWorld
  readonly #reading: Reading
  /** Requests still awaiting a complete reply. */
  readonly #awaited = new Map<number, { readonly to: NodeId; readonly question: Question }>()
  #phase: 'read' | 'check' | 'end' | 'over' = 'read'
  #deadlocks: readonly Deadlock[] = []
  /** Locks that have changed since they were read. */
  #changed = new Set<string>()
  readonly #rounds = { read: 0, check: 0, end: 0 }
  #victims = 0
  #cut = false

  constructor(world: BatchWorld, start: Iterable<Suspect>) {
    this.#world = world
    this.#reading = new Reading(world.members, world.limits)
    for (const suspect of start) this.#reading.addSuspect(suspect)
    this.#read()
  }

  get isOver(): boolean {
    return this.#phase === 'over'
  }

  get tally(): BatchTally {
    const { read, check, end } = this.#rounds
    const cut = this.#cut || this.#reading.cut
    return { ...this.#reading.size, rounds: read + check + end, victims: this.#victims, cut }
  }

  // --- answers ----------------------------------------------------------------------------------

  onTold(from: NodeId, told: Told, now: Instant): void {
    const question = this.#questionOf(from, told.ask)
    if (question?.kind !== 'deadlock-ask') return
    this.#reading.learn(from, question, told, now)
    if (told.last) this.#noteAnswered(told.ask)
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
      this.#reading.remove(question.wait)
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
    else this.#goOn()
  }

  // --- the phases -------------------------------------------------------------------------------

  #read(): void {
    this.#phase = 'read'
    const questions = this.#reading.takeQuestions()
    const isLast = this.#rounds.read === this.#world.limits.roundsPerBatchMax
    if (isLast && questions.size > 0) this.#cut = true
    if (isLast || questions.size === 0) {
      this.#world.later(this.#check())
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
    const ask = this.#world.nextAsk()
    return { kind: 'deadlock-ask', ask, waits: [], parties: [], fresh: [] }
  }

  *#check(): Generator<undefined, void> {
    const { waits } = this.#reading
    const own = yield* findOwnWaits(waits)
    this.#deadlocks = own.length > 0 ? own : yield* findCycles(waits)
    if (this.#deadlocks.length === 0) {
      this.#phase = 'over'
      return
    }
    if (this.#rounds.check === this.#world.limits.roundsPerBatchMax) {
      this.#cut = true
      this.#phase = 'over'
      return
    }
    this.#phase = 'check'
    this.#rounds.check += 1
    for (const [master, locks] of locksByMaster(this.#deadlocks)) {
      for (const page of pages(locks, locksPerCheckMax)) {
        this.#ask(master, { kind: 'deadlock-check', ask: this.#world.nextAsk(), locks: page })
      }
    }
  }

  #end(): void {
    const whole = this.#deadlocks.filter((deadlock) => !this.#hasChanged(deadlock))
    if (whole.length === 0) {
      this.#goOn()
      return
    }
    this.#phase = 'end'
    this.#rounds.end += 1
    for (const { cycle } of whole) {
      const { wait, master } = cycle[0].read
      const ask = this.#world.nextAsk()
      const words = wordsOfCycle(cycle)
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

  #hasChanged({ grounds }: Deadlock): boolean {
    return grounds.some(({ read, blocker }) => {
      return this.#changed.has(lockKey(read.wait)) || this.#changed.has(lockKey(blocker))
    })
  }

  #goOn(): void {
    this.#world.later(this.#readAgain())
  }

  *#readAgain(): Generator<undefined, void> {
    yield* this.#reading.readAgain(this.#changed)
    this.#changed = new Set()
    this.#read()
  }

  #ask(to: NodeId, question: Question): void {
    this.#awaited.set(question.ask, { to, question })
    this.#world.send(to, question)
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
  for (const { read, blocker } of deadlocks.flatMap(({ grounds }) => grounds)) {
    const locks = found.get(read.master) ?? new Map<string, LockVersion>()
    found.set(read.master, locks)
    for (const lock of [read.wait, blocker]) locks.set(nameOfVersion(lock), versionOf(lock))
  }
  return new Map([...found].map(([master, locks]) => [master, [...locks.values()]]))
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
