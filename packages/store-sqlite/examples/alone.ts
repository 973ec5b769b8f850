import type { StoredRecord } from '@holdfast/store'
import { sqlite } from '@holdfast/store-sqlite'

/** Reads the record of a cluster. A node needs no more than `createNode({ store })`. */
export async function recordOf(path: string, cluster: string): Promise<StoredRecord | undefined> {
  const store = sqlite(path)
  const signal = AbortSignal.timeout(30_000)
  try {
    await store.check(cluster, signal)
    return await store.read(cluster, signal)
  } finally {
    await store.close()
  }
}
