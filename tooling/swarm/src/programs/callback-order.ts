/** Checks that a program sees each grant of a lock before the blocking callbacks that follow it. */
import type { ConvertOptions, Lock, LockMode } from '@holdfast/client'
import { Violation } from '../checkers/checker.ts'

/** How many async functions a grant passes on its way to the program. */
const LAYERS = 5

async function throughWrappers(call: () => unknown, layers = LAYERS): Promise<void> {
  await (layers === 0 ? call() : throughWrappers(call, layers - 1))
}

/** Call this right after the first grant. Resolves with a function that converts the lock. */
export async function watchOrder(lock: Lock, program: string): Promise<Lock['convert']> {
  // `lock.mode` shows a grant as soon as the library has it.
  let unseen: LockMode | undefined
  const awaitGrant = async (mode: LockMode | undefined, call: () => unknown): Promise<void> => {
    unseen = mode
    try {
      await throughWrappers(call)
    } finally {
      unseen = undefined
    }
  }
  const onBlocking = (): void => {
    if (lock.mode !== unseen) return
    throw new Violation(
      'programs',
      `a blocking callback of ${program} overtook its grant of ${unseen}`,
    )
  }
  await awaitGrant(lock.mode, () => lock.onBlocking(onBlocking))
  return (mode: LockMode, options?: ConvertOptions) => {
    const converting = lock.convert(mode, options)
    // A conversion down shows its mode before the grant.
    return awaitGrant(lock.mode === mode ? undefined : mode, () => converting)
  }
}
