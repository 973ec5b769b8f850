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

import { assertOptions } from '../check-options.ts'
import type { LockBody, Lockspace } from '../lockspace.ts'
import type { Name } from '../name.ts'
import { isWaitOptions, type WaitOptions } from './deadline.ts'

/** A lock for many readers or one writer. */
export interface ReadWriteLock {
  /** Runs `body` while no program writes, like `request` of a lockspace. */
  read<Result>(body: LockBody<Result>, options?: WaitOptions): Promise<Result>
  /** Runs `body` while no other task reads or writes. */
  write<Result>(body: LockBody<Result>, options?: WaitOptions): Promise<Result>
}

/** Gives access to the lock of that name. Takes nothing before `read` or `write` is called. */
export function readWriteLock(lockspace: Lockspace, name: Name): ReadWriteLock {
  return {
    async read(body, options = {}) {
      assertOptions(isWaitOptions, options, 'a read-write lock')
      return await lockspace.request(name, { ...options, mode: 'PR', keep: true }, body)
    },
    async write(body, options = {}) {
      assertOptions(isWaitOptions, options, 'a read-write lock')
      return await lockspace.request(name, { ...options, mode: 'EX' }, body)
    },
  }
}
