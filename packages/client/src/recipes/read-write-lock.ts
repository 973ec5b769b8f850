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
import type { AcquireOptions } from '../lock/request-options.ts'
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
    async read(body, options) {
      const params = paramsOf(READ, options)
      assertWork(body, 'the first argument of `read`')
      return await runAndUnlock(lockspace, await acquireNested(lockspace, name, params), body)
    },
    async write(body, options) {
      const params = paramsOf({ mode: 'EX' }, options)
      assertWork(body, 'the first argument of `write`')
      return await runAndUnlock(lockspace, await acquireNested(lockspace, name, params), body)
    },
  }
}

const READ: AcquireOptions = { mode: 'PR', keep: true }

/** Most reads have no options, and then need no check and no copy. */
function paramsOf(params: AcquireOptions, options: WaitOptions | undefined): AcquireOptions {
  if (options === undefined) return params
  assertOptions(isWaitOptions, options, 'a read-write lock')
  return { ...options, ...params }
}
