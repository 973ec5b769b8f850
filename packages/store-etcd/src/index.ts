/** Keeps the record of a cluster in two keys of etcd. */
import type { Store, StoredRecord } from '@holdfast/store'
import { Gateway } from './gateway.ts'
import { readUrl } from './settings.ts'

interface TxnAnswer {
  readonly succeeded?: boolean
  readonly responses?: readonly {
    readonly response_range?: { readonly kvs?: readonly { readonly value?: string }[] }
  }[]
}

const encode = (text: string): string => Buffer.from(text).toString('base64')

/**
 * A store at `etcd://user:password@host:port,host:port/prefix`; all but one host may be left out. With TLS the URL
 * begins with `etcds://`, and may name files: `?ca=FILE&cert=FILE&key=FILE`. Throws `StoreSetupError`.
 */
export function etcd(url: string): Store {
  const settings = readUrl(url)
  const gateway = new Gateway(settings)
  const txn = (body: object, signal: AbortSignal): Promise<TxnAnswer> =>
    gateway.call('/v3/kv/txn', body, signal)
  const keysOf = (cluster: string): readonly string[] =>
    ['stamp', 'record'].map((part) => encode(`${settings.prefix}/${cluster}/${part}`))
  /** The last write of this client. etcd keeps each version of a key, so a text that is there already is not sent again. */
  let last: StoredRecord | undefined

  const swap: Store['swap'] = async (cluster, expected, next, signal) => {
    const [key, recordKey] = keysOf(cluster)
    // A restored snapshot repeats revisions, and never a stamp.
    const test =
      expected === undefined
        ? { target: 'CREATE', create_revision: 0 }
        : { target: 'VALUE', value: encode(expected) }
    const puts = [{ key, value: encode(next.stamp) }]
    const isThere = last !== undefined && last.stamp === expected && last.text === next.text
    if (!isThere) puts.push({ key: recordKey, value: encode(next.text) })
    const success = puts.map((put) => ({ request_put: put }))
    const { succeeded = false } = await txn(
      { compare: [{ key, result: 'EQUAL', ...test }], success },
      signal,
    )
    if (succeeded) last = next
    return succeeded
  }

  return {
    description: settings.description,
    host: settings.servers[0]?.hostname.replace(/^\[|\]$/g, ''),
    // No record has this stamp, but etcd checks the rights for the writes all the same.
    check: async (cluster, signal) =>
      void (await swap(cluster, '-', { stamp: '', text: '' }, signal)),
    async read(cluster, signal) {
      const success = keysOf(cluster).map((key) => ({ request_range: { key } }))
      const { responses = [] } = await txn({ success }, signal)
      const [stamp, text = ''] = responses
        .map(({ response_range: range }) => range?.kvs?.[0])
        .map((pair) => pair && Buffer.from(pair.value ?? '', 'base64').toString())
      return stamp === undefined ? undefined : { stamp, text }
    },
    swap,
    close: async () => gateway.close(),
  }
}
