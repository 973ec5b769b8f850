/** A job that nests `request` calls in any order, and so runs into deadlocks of tasks. */
import { drawHoldMs, type Job, type JobContext } from './jobs.ts'
import type { ProgramChecker } from './program-checker.ts'
import { detectsDeadlocks, TaskCycles } from './task-cycles.ts'
import { delay } from './virtual-system.ts'

const NAMES = ['a', 'b', 'c', 'd', 'e']
const DEPTH_MAX = 3

/** All programs of a world share the job, and so its checker. */
export function createNester(checker: ProgramChecker): Job {
  const cycles = new TaskCycles(checker)

  /** Returns the client's own promise, so that a forked call has nothing that awaits it. */
  function nest(
    context: JobContext,
    holds: readonly string[],
    depth: number,
    inferred: readonly string[] = [],
  ): Promise<void> {
    const { cluster, process, random } = context
    const name = random.pick(
      random.chance(1, 8) ? NAMES : NAMES.filter((one) => !holds.includes(one)),
    )
    const detects = detectsDeadlocks(process.program)
    const limit = detects ? {} : { timeoutMs: 3_000 }
    const endWait = cycles.begin({ process, name, holds, inferred })
    // A hidden cycle stops its names for 30 s, so many would leave no time for others.
    const mayHide = detects && random.chance(1, 6)
    const body = async (): Promise<void> => {
      endWait()
      checker.note(process.program, 'has', { name, holds })
      checker.counts.grants += 1
      await delay(random.below(100))
      const ways = ['works', 'awaits', mayHide ? 'hides' : 'awaits', 'forks']
      const way = depth === DEPTH_MAX ? 'works' : random.pick(ways)
      const all = [...holds, name]
      if (way === 'awaits') return await nest(context, all, depth + 1, inferred)
      if (way === 'hides') return await hidden(nest(context, all, depth + 1, all))
      if (way === 'forks') nest(context, [], DEPTH_MAX).catch(context.checkError)
      // A forked call may outlast its program's work.
      await delay(drawHoldMs(random), 0, { ref: false })
    }
    return cluster
      .lockspace('tasks')
      .request(name, { ...limit, keep: random.chance(1, 4) }, body)
      .catch((error: unknown) => {
        endWait(error)
        throw error
      })
  }

  return function nester(context) {
    return nest(context, [], 1)
  }
}

/** Hides a wait from stack traces, as job queues and transaction wrappers do. */
function hidden(call: Promise<void>): Promise<void> {
  return new Promise((resolve, reject) => void call.then(() => resolve(), reject))
}
