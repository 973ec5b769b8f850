/** A store whose calls run on the program's event loop. While that is blocked they fail, as in an outage. */
import type { Store } from '@holdfast/store'
import { clearTimeout, setTimeout } from '@holdfast/transport/timers'
import { untilAbort } from '../host/until-abort.ts'
import type { StoreMethod, ToProgram } from './protocol.ts'

export type StoreCalls = Omit<Store, 'description' | 'host' | 'defaultOutageMs' | 'writeLimit'>

/** A call fails after the program has been silent for this time, so that another member becomes the leader. */
const BLOCKED_MS = 500

export function createProxyStore(program: ToProgram): Required<StoreCalls> {
  let lastId = 0
  let place: string | undefined
  /** Settles when the program has received the last abort. Calls wait for it, so none pile up during a block. */
  let lastAbort: Promise<void> | undefined
  /** False from such a failure until the next write. Otherwise a program that blocks often would complete none. */
  let failsFast = true

  const call = async <Value>(
    method: StoreMethod,
    signal: AbortSignal,
    ...args: unknown[]
  ): Promise<Value> => {
    await untilAbort(Promise.resolve(lastAbort), signal)
    signal.throwIfAborted()
    lastId += 1
    const id = lastId
    try {
      const result = await untilAbort(program.call('storeCall', id, method, args), signal)
      place = result.place
      return result.value as Value
    } finally {
      if (signal.aborted) lastAbort = program.call('abortStoreCall', id)
    }
  }

  const orBlocked = (signal: AbortSignal): AbortSignal => {
    if (!failsFast) return signal
    const blocked = new AbortController()
    const timer = setTimeout(() => {
      failsFast = false
      blocked.abort(new Error('the program blocks its event loop'))
    }, BLOCKED_MS)
    void program.call('ping').then(() => clearTimeout(timer))
    return AbortSignal.any([signal, blocked.signal])
  }

  return {
    place: () => place,
    check: (cluster, signal) => call('check', signal, cluster),
    noteStart: (incarnation, signal) => call('noteStart', signal, incarnation),
    read: (cluster, signal) => call('read', orBlocked(signal), cluster),
    timeline: (signal) => call('timeline', signal),
    async swap(cluster, expected, next, signal) {
      const isSwapped = await call<boolean>('swap', orBlocked(signal), cluster, expected, next)
      failsFast ||= isSwapped
      return isSwapped
    },
    readRows: (name, slots, signal) => call('readRows', signal, name, slots),
    swapRows: (name, expected, next, signal) => call('swapRows', signal, name, expected, next),
    close: () => program.call('closeStore'),
  }
}
