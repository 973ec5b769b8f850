/**
 * The searcher's view of tasks. Each granted lock has a party that stands for the task that holds it, and that party
 * waits with each call that the task awaits.
 */
import type { NodeId } from '@holdfast/primitives'
import { type LockId, lockKey } from '../model/lock-id.ts'
import type { Party, TaskCall, TaskSession } from '../protocol/waits.ts'
import type { ReadWait } from './cycles.ts'
import { isTask, taskPrefix } from './graph.ts'

export class TaskEdges {
  hasInferred = false
  /** By `<node>/<session>`. */
  readonly #programs = new Map<string, string>()
  /** By `lockKey`. */
  readonly #calls = new Map<string, TaskCall>()
  /** The locks that victims' tasks hold, as `<program>/<lock>`. */
  readonly #unwinding = new Set<string>()

  addSession(holder: NodeId, { session, program }: TaskSession): void {
    this.#programs.set(`${holder}/${session}`, program)
  }

  addCall(holder: NodeId, call: TaskCall): void {
    this.#calls.set(lockKey({ holder, lock: call.lock }), call)
    this.hasInferred ||= (call.proven ?? Infinity) < call.holds.length
  }

  /** The call or its report has changed. The next batch reads both again. */
  forget(key: string): void {
    this.#calls.delete(key)
  }

  /** The victim's task will probably release its locks, so further cycles through them are left to the next batch. */
  onVictim(victim: LockId): void {
    const { program, holds = [] } = this.#calls.get(lockKey(victim)) ?? {}
    for (const lock of holds) this.#unwinding.add(`${program}/${lock}`)
  }

  /**
   * Adds the waits of the tasks. Only those that allow it can be victims. An inferred wait may not exist, so a graph
   * with such waits spares all others.
   */
  *addTo(
    reads: readonly ReadWait[],
    withInferred: boolean,
  ): Generator<undefined, readonly ReadWait[]> {
    const parties = yield* this.#blockingTasks(reads)
    const all: ReadWait[] = []
    for (const read of reads) {
      yield undefined
      all.push({ ...read, isSpared: true })
      const call = this.#calls.get(lockKey(read.wait))
      if (call === undefined) continue
      const { holds, proven = holds.length, version: reportVersion } = call
      for (const [at, lock] of (withInferred ? holds : holds.slice(0, proven)).entries()) {
        const party = parties.get(`${call.program}/${lock}`)
        const isSpared = !call.mayFail || (withInferred && at < proven)
        if (party !== undefined)
          all.push({ ...read, isSpared, reportVersion, wait: { ...read.wait, party } })
        yield undefined
      }
    }
    return all
  }

  /** By `<program>/<lock>`. So a program can claim only its own locks. */
  *#blockingTasks(reads: readonly ReadWait[]): Generator<undefined, ReadonlyMap<string, Party>> {
    const parties = new Map<string, Party>()
    for (const { blockers } of reads) {
      for (const { party } of blockers) {
        yield undefined
        if (!isTask(party)) continue
        const [node, session, lock] = party.slice(taskPrefix.length).split('/')
        const program = this.#programs.get(`${node}/${session}`)
        const name = `${program}/${lock}`
        if (program !== undefined && !this.#unwinding.has(name)) parties.set(name, party)
      }
    }
    return parties
  }
}
