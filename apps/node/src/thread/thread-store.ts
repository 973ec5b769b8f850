/**
 * The store of a node in a thread. Calls go to the thread's own copy of the store, so that views change while
 * the program blocks. Where a copy cannot serve, they go to the program's store.
 */
import type { Store } from '@holdfast/store'
import { untilAbort } from '../host/until-abort.ts'
import { messageOf } from '../options/errors.ts'
import type { StoreOutline, ToProgram } from './protocol.ts'
import { createProxyStore, type StoreCalls } from './proxy-store.ts'
import { StoreCopy } from './store-copy.ts'

interface ThreadStore extends Store {
  /** False while the thread's own copy serves. */
  needsProgram(): boolean
}

export async function createThreadStore(
  program: ToProgram,
  { description, host, defaultOutageMs, writeLimit, has }: StoreOutline,
): Promise<ThreadStore> {
  const proxy = createProxyStore(program)
  const copy = new StoreCopy(program)
  let own = await copy.open()
  let hasOwnPassed = false
  const useProxy = (reason = ''): void => {
    void own?.close()
    own = undefined
    program.notify('event', { kind: 'no-thread', part: 'store', reason })
  }
  if (own === undefined) useProxy(copy.obstacle)

  const current = async (cluster: string, signal: AbortSignal): Promise<StoreCalls> => {
    if (own !== undefined) await copy.refresh()
    if (own === undefined || copy.obstacle === undefined) return own ?? proxy
    await proxy.check(cluster, signal)
    // A hook that changes the search path must not lead a running node to another record.
    if (hasOwnPassed && own !== undefined && proxy.place() !== own.place?.()) return own
    if (own !== undefined) useProxy(copy.obstacle)
    return proxy
  }

  /** The program may have set up what a thread does not inherit, such as its default CA certificates. */
  const checkOwn = async (store: StoreCalls, ...args: [string, AbortSignal]): Promise<void> => {
    await store.check(...args).catch(async (error: unknown) => {
      if (hasOwnPassed) throw error
      await proxy.check(...args)
      // The server may have come up in between.
      await store.check(...args).catch((again: unknown) => {
        args[1].throwIfAborted()
        useProxy(`it fails in a thread (${messageOf(again)})`)
      })
    })
    hasOwnPassed = true
  }

  /**
   * A thread cannot run the hooks of a pool. So the program's store finds the table first, and the copy repeats the role
   * and the search path that it has seen. Before that the copy must not connect, or it might create another table.
   */
  const checkWithHooks = async (store: Store, ...args: [string, AbortSignal]): Promise<void> => {
    await proxy.check(...args)
    await untilAbort(copy.awaitSpec(), args[1])
    await checkOwn(store, ...args)
    if (own !== undefined && own.place?.() !== proxy.place())
      useProxy("without the pool's hooks it finds another table")
  }

  return {
    description,
    defaultOutageMs,
    host,
    writeLimit,
    needsProgram: () => own === undefined || copy.obstacle !== undefined,
    async check(cluster, signal) {
      const store = await current(cluster, signal)
      if (store !== own) await proxy.check(cluster, signal)
      else if (copy.hasHooks && !hasOwnPassed) await checkWithHooks(own, cluster, signal)
      else await checkOwn(own, cluster, signal)
    },
    read: async (cluster, signal) => (await current(cluster, signal)).read(cluster, signal),
    swap: async (cluster, expected, next, signal) =>
      (await current(cluster, signal)).swap(cluster, expected, next, signal),
    close: async () => void (await Promise.all([own?.close(), proxy.close()])),
    // The calls on the record keep the copy's settings current.
    ...(has.rows && {
      readRows: (...args) => (own?.readRows ?? proxy.readRows)(...args),
      swapRows: (...args) => (own?.swapRows ?? proxy.swapRows)(...args),
    }),
    ...(has.place && { place: () => (own ?? proxy).place?.() }),
    ...(has.timeline && { timeline: (signal) => (own?.timeline ?? proxy.timeline)(signal) }),
    ...(has.noteStart && { noteStart: (...args) => (own?.noteStart ?? proxy.noteStart)(...args) }),
  }
}
