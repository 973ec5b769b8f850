/** Serves the program's store to the node's thread: its settings, or else its calls. */
import type { Store, StoredRecord, StoreTimeline } from '@holdfast/store'
import { hasRows, portableOf } from '@holdfast/store/internal'
import type { StoreMethod, StoreOutline, ToThread } from './protocol.ts'

export function serveStore(thread: ToThread, store: Store): StoreOutline {
  const running = new Map<number, AbortController>()
  thread.serve({
    ping: () => undefined,
    storeSpec: async () => (await portableOf(store)?.spec()) ?? 'it is a custom store',
    storePassword: async (parameters) => await portableOf(store)?.password?.(parameters),
    abortStoreCall: (id) => running.get(id)?.abort(),
    closeStore: async () => void (await store.close()),
    async storeCall(id, method, args) {
      const call = new AbortController()
      running.set(id, call)
      try {
        const result = await Reflect.apply(store[method] as never, store, [...args, call.signal])
        return { value: result && RESULTS[method]?.(result as never), place: store.place?.() }
      } finally {
        running.delete(id)
      }
    },
  })
  const { description, host, defaultOutageMs, place, noteStart, timeline, writeLimit } = store
  const rows = hasRows(store)
  return {
    description,
    defaultOutageMs,
    host,
    writeLimit: writeLimit && {
      bytesPerSecond: writeLimit.bytesPerSecond,
      burstBytes: writeLimit.burstBytes,
    },
    has: { place: !!place, noteStart: !!noteStart, timeline: !!timeline, rows },
  }
}

/** Only the fields of the contract are sent, because a driver's row may have getters or methods. */
const RESULTS: Partial<Record<StoreMethod, (result: never) => unknown>> = {
  read: ({ stamp, text }: StoredRecord) => ({ stamp, text }),
  timeline: ({ id, failoverAgeMs, warning }: StoreTimeline) => ({ id, failoverAgeMs, warning }),
  swap: Boolean,
  readRows: ({ record, rows }: Awaited<ReturnType<Required<Store>['readRows']>>) => ({
    record: record && { stamp: record.stamp, text: record.text },
    rows: rows.map(({ slot, text }) => ({ slot, text })),
  }),
  swapRows: Boolean,
}
