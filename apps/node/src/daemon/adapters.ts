/** Loads the adapter for a store URL. Each adapter is a separate, optional package. */
import { readPath } from '@holdfast/driver/internal'
import { type Store, StoreSetupError } from '@holdfast/store'
import { NodeError } from '../options/errors.ts'

/** Rejects with `NodeError`. No message shows the URL, which may hold a password. */
export async function storeAt(url: string): Promise<Store> {
  const kind = /^(etcd|sqlite)/.exec(url)?.[1] ?? 'postgres'
  try {
    if (kind === 'etcd') return (await import('@holdfast/store-etcd')).etcd(url)
    if (kind === 'postgres') return (await import('@holdfast/store-postgres')).postgres(url)
    return (await import('@holdfast/store-sqlite')).sqlite(
      readPath(url.replace(/^sqlite:(\/\/)?/, '')),
    )
  } catch (cause) {
    if (StoreSetupError.is(cause))
      throw new NodeError(`store: ${cause.message}`, { code: 'bad-options', cause })
    if ((cause as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw cause
    const detail = `store: its adapter is missing; install @holdfast/store-${kind} beside @holdfast/node`
    throw new NodeError(detail, { code: 'bad-options', cause })
  }
}
