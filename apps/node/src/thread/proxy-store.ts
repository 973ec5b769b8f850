/** A store whose calls run on the program's event loop. While that is blocked they time out, as in an outage. */
import type { Store } from '@holdfast/store'
import type { StoreMethod, ToProgram } from './protocol.ts'

export type StoreCalls = Omit<Store, 'description' | 'host'>

export function createProxyStore(program: ToProgram): Required<StoreCalls> {
  let lastId = 0
  let place: string | undefined
  const call = <Value>(
    method: StoreMethod,
    signal: AbortSignal,
    ...args: unknown[]
  ): Promise<Value> =>
    new Promise((resolve, reject) => {
      signal.throwIfAborted()
      lastId += 1
      const id = lastId
      const abort = (): void => {
        program.notify('abortStoreCall', id)
        reject(signal.reason)
      }
      signal.addEventListener('abort', abort)
      program
        .call('storeCall', id, method, args)
        .finally(() => signal.removeEventListener('abort', abort))
        .then((result) => {
          place = result.place
          resolve(result.value as Value)
        }, reject)
    })
  return {
    place: () => place,
    check: (cluster, signal) => call('check', signal, cluster),
    noteStart: (incarnation, signal) => call('noteStart', signal, incarnation),
    read: (cluster, signal) => call('read', signal, cluster),
    timeline: (signal) => call('timeline', signal),
    swap: (cluster, expected, next, signal) => call('swap', signal, cluster, expected, next),
    close: () => program.call('closeStore'),
  }
}
