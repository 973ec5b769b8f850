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
  const run = async <Result>(
    call: keyof ReadWriteLock,
    body: LockBody<Result>,
    options: WaitOptions | undefined,
  ): Promise<Result> => {
    if (options !== undefined) assertOptions(isWaitOptions, options, 'a read-write lock')
    const { terms, place } = CALLS[call]
    assertWork(body, place)
    const lock = await acquireNested(lockspace, name, options ? { ...options, ...terms } : terms)
    return await runAndUnlock(lockspace, lock, body)
  }
  return {
    read: (body, options) => run('read', body, options),
    write: (body, options) => run('write', body, options),
  }
}

const CALLS = {
  read: { terms: { mode: 'PR', keep: true }, place: 'the first argument of `read`' },
  write: { terms: { mode: 'EX' }, place: 'the first argument of `write`' },
} as const
