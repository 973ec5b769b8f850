import type { Store, StoredRecord } from '@holdfast/store'

/** The smallest adapter. Stores with one `records` are clients of one store. Use it only in tests. */
export function inMemory(records: Map<string, StoredRecord>): Store {
  return {
    description: 'memory',
    check: async (_cluster, signal) => signal.throwIfAborted(),
    async read(cluster, signal) {
      signal.throwIfAborted()
      return records.get(cluster)
    },
    async swap(cluster, expected, next, signal) {
      signal.throwIfAborted()
      if (records.get(cluster)?.stamp !== expected) return false
      records.set(cluster, next)
      return true
    },
    close: async () => undefined,
  }
}
