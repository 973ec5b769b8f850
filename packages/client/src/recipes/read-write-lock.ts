/**
 * Allows many readers or one writer.
 *
 *     const catalogue = readWriteLock(lockspace, 'catalogue')
 *     await catalogue.read(() => load('catalogue'))
 *     await catalogue.write((lock) => save('catalogue', next, { fence: lock.token }))
 *
 * A program keeps its read lock between two reads, so most reads cost no message. Readers cannot starve a
 * writer. When a writer comes, each program gives its lock back after the present read, and its next read waits
 * behind the writer.
 */

import { assertOptions, assertWork } from '../base/check-options.ts'
import { isWaitOptions, type WaitOptions } from '../base/deadline.ts'
import type { Name } from '../base/name.ts'
import type { LockBody, Lockspace } from '../lockspace/lockspace.ts'
import { acquireNested, runAndUnlock } from './nested-calls.ts'

/** A lock for many readers or one writer. */
export interface ReadWriteLock {
  /** Runs `body` while no program writes, like `request` of a lockspace. A read inside a read passes waiting writers. */
  read<Result>(body: LockBody<Result>, options?: WaitOptions): Promise<Result>
  /** Runs `body` while no other task reads or writes. */
  write<Result>(body: LockBody<Result>, options?: WaitOptions): Promise<Result>
}

/** Gives access to the lock of that name. Takes nothing before `read` or `write` is called. */
export function readWriteLock(lockspace: Lockspace, name: Name): ReadWriteLock {
  return {
    async read(body, options = {}) {
      assertOptions(isWaitOptions, options, 'a read-write lock')
      assertWork(body, 'the first argument of `read`')
      const lock = await acquireNested(lockspace, name, { ...options, mode: 'PR', keep: true })
      return await runAndUnlock(lockspace, lock, body)
    },
    async write(body, options = {}) {
      assertOptions(isWaitOptions, options, 'a read-write lock')
      assertWork(body, 'the first argument of `write`')
      const lock = await acquireNested(lockspace, name, { ...options, mode: 'EX' })
      return await runAndUnlock(lockspace, lock, body)
    },
  }
}
