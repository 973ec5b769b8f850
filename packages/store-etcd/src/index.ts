/** Keeps the record of a cluster in two keys of etcd. */
import type { Store, StoredRecord } from '@holdfast/store'
import { checkStoreOptions, portable } from '@holdfast/store/internal'
import { Gateway } from './gateway.ts'
import { hasStamp, keysOf, put, rangesOf, recordIn, type TxnAnswer } from './keys.ts'
import { rowCalls } from './rows.ts'
import { readUrl } from './settings.ts'

/** Hourly compaction keeps up to two hours of writes. That is 964 MiB, of a default quota of 2 GiB. */
const WRITE_LIMIT = { bytesPerSecond: 128 * 1_024, burstBytes: 64 * 1_024 * 1_024 }

/**
 * A store at `etcd://user:password@host:port,host:port/prefix`; all but one host may be left out. With TLS the URL
 * begins with `etcds://`, and may name files: `?ca=FILE&cert=FILE&key=FILE`. Throws `StoreSetupError`.
 */
export function etcd(url: string): Store
export function etcd(url: string, options?: unknown): Store {
  checkStoreOptions('etcd()', options, [])
  const settings = readUrl(url)
  const gateway = new Gateway(settings)
  // A gateway runs one call at a time, and no keepalive may wait for rows.
  const rowGateway = new Gateway(settings)
  const txn = (body: object, signal: AbortSignal): Promise<TxnAnswer> =>
    gateway.call('/v3/kv/txn', body, signal)
  const stemOf = (cluster: string): string => `${settings.prefix}/${cluster}/`
  /**
   * This client's last write of each name. etcd keeps every version of a key, so an unchanged record is not written again.
   */
  const lastWrites = new Map<string, StoredRecord>()

  const swap: Store['swap'] = async (cluster, expected, next, signal) => {
    const [key, recordKey] = keysOf(stemOf(cluster))
    const compare = hasStamp(stemOf(cluster), expected)
    const [putStamp, putText] = [put(key, next.stamp), put(recordKey, next.text)]
    const exists = { key: recordKey, target: 'VERSION', result: 'GREATER', version: 0 }
    const write = async (body: object): Promise<boolean> =>
      (await txn(body, signal)).succeeded === true
    const last = lastWrites.get(cluster)
    const isThere = last !== undefined && last.stamp === expected && last.text === next.text
    // If somebody has deleted the key `record`, `last` is the only copy until the second write succeeds.
    const succeeded =
      (isThere && (await write({ compare: [...compare, exists], success: [putStamp] }))) ||
      (await write({ compare, success: [putStamp, putText] }))
    if (succeeded) lastWrites.set(cluster, next)
    return succeeded
  }

  const store: Store = {
    description: settings.description,
    host: settings.servers[0]?.hostname.replace(/^\[|\]$/g, ''),
    async check(cluster, signal) {
      const stem = stemOf(cluster)
      const keys = keysOf(stem)
      // The comparison never holds, but etcd still checks the write permissions.
      const compare = [{ key: keys[0], target: 'VERSION', result: 'LESS', version: 0 }]
      const success = keys.map((key) => ({ request_put: { key } }))
      recordIn(
        await txn({ compare, success, failure: rangesOf(stem) }, signal),
        stem,
        lastWrites.get(cluster),
      )
      await gateway.compareServers('/v3/kv/txn', { success: rangesOf(stem) }, signal)
    },
    async read(cluster, signal) {
      const stem = stemOf(cluster)
      return recordIn(await txn({ success: rangesOf(stem) }, signal), stem, lastWrites.get(cluster))
    },
    swap,
    ...rowCalls(rowGateway, stemOf, lastWrites),
    writeLimit: WRITE_LIMIT,
    async close() {
      gateway.close()
      rowGateway.close()
    },
  }
  const obstacle =
    settings.hasPipe && 'a certificate comes from a pipe, which can be read only once'
  const spec = { kind: 'etcd', url } as const
  return portable(store, {
    spec: async () => obstacle || spec,
    exitSpec: () => (obstacle ? undefined : spec),
  })
}
