/** A job whose callbacks are due together, while one of them may use up the lease. */
import type { Lock } from '@holdfast/client'
import { readWriteLock, requestAll, semaphore } from '@holdfast/client/recipes'
import { inBody, type Job } from './jobs.ts'
import { machines } from './virtual-system.ts'

export const lateCallbacks: Job = (context) => {
  const { cluster, checker, process, random } = context
  const space = cluster.lockspace('late')
  const body = (...locks: readonly Lock[]): Promise<void> => {
    const working = inBody(
      context,
      locks.map((lock) => [`late/${lock.name}`, lock]),
    )
    // Virtual time stands still within a callback, but the client counts a forward step as elapsed time.
    const clocks = machines.get(process.program)
    if (clocks && random.chance(1, 20)) {
      clocks.steppedMs += 2 * checker.promiseMs
      checker.faults.add({ kind: 'severe', program: process.program }, 0)
    }
    return working
  }
  const call = random.pick<(name: string) => Promise<void>>([
    (name) => space.request(name, body),
    (name) => readWriteLock(space, `shared-${name}`).read(body),
    (name) => requestAll(space, [name], ({ locks }) => body(...locks)),
    (name) => semaphore(space, name, { slots: 2 }).request(body),
  ])
  return Promise.all(['a', 'b', 'c', 'd'].map((name) => call(name).catch(context.checkError)))
}
