/** Executes the register's calls on a store. */
import { once } from 'node:events'
import type { Calls, Steps } from '@holdfast/membership/internal'
import type { Store } from '../store.ts'
import type { SystemHost } from './system-host.ts'

type AsyncCalls = {
  readonly [Name in keyof Calls]: (
    ...args: Parameters<Calls[Name]>
  ) => Promise<ReturnType<Calls[Name]>>
}

/** Rejects, and takes no further step, once the signal has aborted. */
export async function runSteps<Result>(
  steps: Steps<Result>,
  store: Store,
  signal: AbortSignal,
  host?: SystemHost,
): Promise<Result> {
  const calls: AsyncCalls = {
    check: async (name) => await store.check(name, signal),
    read: async (name) => await store.read(name, signal),
    swap: async (name, expected, next) => await store.swap(name, expected, next, signal),
    readRows: async (name, slots) => await (store as Required<Store>).readRows(name, slots, signal),
    swapRows: async (name, expected, next) =>
      await (store as Required<Store>).swapRows(name, expected, next, signal),
    timeline: async () => await store.timeline?.(signal),
    refuses: async (name) => (await host?.refuses(name)) === true,
    within(ms, inner) {
      const late = AbortSignal.timeout(Math.ceil(ms))
      // A listener also keeps `late` from being garbage-collected.
      const none = once(late, 'abort').then(() => undefined)
      const done = runSteps(inner, store, AbortSignal.any([late, signal]))
      return Promise.race([done.catch(() => undefined), none])
    },
  }
  let step = steps.next()
  while (!step.done) {
    const { name, args } = step.value
    const [end] = await Promise.allSettled([Reflect.apply(calls[name], calls, args)])
    if (signal.aborted) throw end.status === 'rejected' ? end.reason : signal.reason
    step = end.status === 'fulfilled' ? steps.next(end.value) : steps.throw(end.reason)
  }
  return step.value
}
