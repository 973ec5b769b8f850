/**
 * Gives errors the stack of the program's call, instead of that of a timer or socket. V8 adds the functions that await the
 * running one to each stack, so a call that succeeds pays nothing.
 */
import { PlainError } from '@holdfast/primitives/internal'

/** Replaces the stack of one of our errors with the present one. The reason of the caller's signal keeps its own. */
export function withCallerStack<Thrown>(error: Thrown, signal?: AbortSignal): Thrown {
  if (error instanceof PlainError && error !== signal?.reason)
    Error.captureStackTrace(error, withCallerStack)
  return error
}

/** For an error that is routine. Its stack would cost more than a lock does. */
export function withoutStack(create: () => Error): Error {
  const { stackTraceLimit } = Error
  // `Reflect.set` does not throw where `Error` is frozen.
  Reflect.set(Error, 'stackTraceLimit', 0)
  const error = create()
  Reflect.set(Error, 'stackTraceLimit', stackTraceLimit)
  return error
}

/** Resolve the call's promise with the result. That links the two promises only after a microtask. */
export async function rejectAtCaller(createError: () => unknown): Promise<never> {
  await Promise.resolve()
  await Promise.resolve()
  throw createError()
}
