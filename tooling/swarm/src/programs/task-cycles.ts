/**
 * Checks deadlocks of tasks from outside, by what the jobs know that they hold and await. All their locks are in EX.
 *
 * - A victim has asked for detection, and was on a cycle that had no victim yet.
 * - If that cycle needs an inferred wait, the victim's own wait is inferred, and has lasted for 30 s.
 * - While no node fails and no program stalls, no cycle with such a call stays. In other worlds it would keep the
 *   last jobs from ending.
 */
import { LockDeadlockError } from '@holdfast/client'
import { Violation } from '../checkers/checker.ts'
import type { Process } from './process.ts'
import type { ProgramChecker } from './program-checker.ts'
import { setTimeout } from './virtual-system.ts'

/** A node may still have a call for this long after its program has given it up, ms. */
const REMEMBERED_MS = 20_000
/** The time for a search, and for the restarts that interrupt it, ms. */
const BROKEN_WITHIN_MS = 8_000
const INFER_AFTER_MS = 30_000
/** A program's clock may run fast. */
const DRIFT_MS = 1_000

interface Call {
  readonly process: Process
  readonly name: string
  readonly holds: readonly string[]
  /** Those of `holds` whose tasks no stack trace shows. */
  readonly inferred: readonly string[]
}

interface Wait extends Call {
  readonly cycles: (readonly Wait[])[]
  readonly since: number
  endedAt?: number
  isVictim?: boolean
}

/** One program of each world goes without the option. */
export function detectsDeadlocks(program: string): boolean {
  return program !== 'p3'
}

export class TaskCycles {
  readonly #checker: ProgramChecker
  readonly #waits = new Set<Wait>()

  constructor(checker: ProgramChecker) {
    this.#checker = checker
  }

  /** Returns the function for the end of the wait. Only its first call counts. */
  begin(call: Call): (error?: unknown) => void {
    const { now } = this.#checker
    const wait: Wait = { ...call, cycles: [], since: now }
    for (const one of this.#waits) {
      if (one.process.isKilled) one.endedAt ??= now
      if (now - (one.endedAt ?? now) > REMEMBERED_MS) this.#waits.delete(one)
    }
    this.#waits.add(wait)
    for (const cycle of this.#cyclesFrom([wait], wait)) {
      for (const one of cycle) one.cycles.push(cycle)
      const withinMs = BROKEN_WITHIN_MS + (inferredIn(cycle).length > 0 ? INFER_AFTER_MS : 0)
      if (this.#checker.isFaultless) setTimeout(() => assertBroken(cycle), withinMs).unref()
    }
    return (error) => this.#end(wait, error)
  }

  *#cyclesFrom(path: readonly Wait[], last: Wait): Iterable<readonly Wait[]> {
    for (const next of this.#waits) {
      if (!next.holds.includes(last.name)) continue
      if (next === path[0]) yield path
      else if (path.every(({ name }) => name !== next.name))
        yield* this.#cyclesFrom([...path, next], next)
    }
  }

  #end(wait: Wait, error: unknown): void {
    if (wait.endedAt !== undefined) return
    wait.endedAt = this.#checker.now
    if (error === undefined) this.#waits.delete(wait)
    if (!LockDeadlockError.is(error)) return
    const { program } = wait.process
    const isLong = wait.endedAt - wait.since >= INFER_AFTER_MS - DRIFT_MS
    const mayLose = (inferred: readonly Wait[]): boolean =>
      inferred.length === 0 || (isLong && inferred.includes(wait))
    const isNeeded = wait.cycles
      .filter((cycle) => mayLose(inferredIn(cycle)))
      .some((cycle) => !cycle.some(({ isVictim }) => isVictim))
    if (!isNeeded || !detectsDeadlocks(program))
      throw new Violation('programs', `${program} is a false victim: ${error}`)
    wait.isVictim = true
    this.#waits.delete(wait)
  }
}

function inferredIn(cycle: readonly Wait[]): readonly Wait[] {
  return cycle.filter(({ inferred }, at) => inferred.includes((cycle.at(at - 1) as Wait).name))
}

function assertBroken(cycle: readonly Wait[]): void {
  const programs = cycle.map(({ process }) => process.program)
  const stays = ({ endedAt, process }: Wait): boolean =>
    endedAt === undefined && !process.isKilled && process.totalStalledMs === 0
  if (cycle.every(stays) && programs.some(detectsDeadlocks))
    throw new Violation('programs', `nobody breaks a cycle of tasks of ${programs.join(', ')}`)
}
