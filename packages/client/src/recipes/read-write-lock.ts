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

import { recipeLabels } from '@holdfast/lock-engine/internal'
import { assertNoOptions, type Check, isShape } from '@holdfast/primitives/internal'
import { checkedOptions } from '../base/check-options.ts'
import { type Name, nameOf } from '../base/name.ts'
import type { LockBody, Lockspace } from '../lockspace/lockspace.ts'
import { watchCall } from '../session/running-tasks.ts'
import { bodyAndOptions, type HoldOptions, holdChecks, type OptionsFirst } from './arguments.ts'
import { acquireNested, runAndUnlock } from './nested-calls.ts'

/** A lock for many readers or one writer. */
export interface ReadWriteLock {
  /** Runs `body` while no program writes, like `request` of a lockspace. A read inside a read passes waiting writers. */
  read<Result>(body: LockBody<Result>, options?: HoldOptions): Promise<Result>
  /** Runs `body` while no other task reads or writes. */
  write<Result>(body: LockBody<Result>, options?: HoldOptions): Promise<Result>
}

/** Gives access to the lock of that name. Takes nothing before `read` or `write` is called. */
export function readWriteLock(
  lockspace: Lockspace,
  name: Name,
): OptionsFirst<'read' | 'write', HoldOptions> & ReadWriteLock {
  nameOf(name)
  // biome-ignore lint/complexity/noArguments: the signature has no options
  assertNoOptions(arguments[2], 'readWriteLock')
  return readAndWrite<LockBody<unknown>>(lockspace, name, PLAIN) as ReturnType<typeof readWriteLock>
}

/** What tells a cache from a plain read-write lock. */
interface Variant<Body> {
  readonly whose: string
  readonly isOptions: Check
  /** Where callers get their locks. Default: from the lockspace. */
  readonly source?: Pick<Lockspace, 'acquire'>
  bodyOf(body: Body): LockBody<unknown>
}

type Method<Body> = (first: HoldOptions | Body, second?: HoldOptions | Body) => Promise<unknown>

/** The calls `read` and `write`, with the rules for options, nested calls and lost locks. */
export function readAndWrite<Body>(
  lockspace: Lockspace,
  name: Name,
  { whose, isOptions, source, bodyOf }: Variant<Body>,
): Record<'read' | 'write', Method<Body>> {
  const method =
    (what: keyof typeof TERMS): Method<Body> =>
    (first, second) =>
      watchCall(() => {
        const [body, options] = bodyAndOptions(what, first, second)
        // Most reads have no options, and then need no check and no copy.
        const params =
          options === undefined
            ? TERMS[what]
            : { ...checkedOptions(isOptions, options as HoldOptions, whose), ...TERMS[what] }
        const granting = acquireNested(lockspace, name, params, source)
        return runAndUnlock(lockspace, granting, bodyOf(body as Body))
      })
  return { read: method('read'), write: method('write') }
}

const isHoldOptions = isShape<HoldOptions>({}, holdChecks)
const PLAIN: Variant<LockBody<unknown>> = {
  whose: 'a read-write lock',
  isOptions: isHoldOptions,
  bodyOf: (body) => body,
}
const label = recipeLabels.readWrite
const TERMS = { read: { mode: 'PR', keep: true, label }, write: { mode: 'EX', label } } as const
