/** All that a replica knows of the cluster's store. */
import { kubernetes } from '@holdfast/store-kubernetes'
import { postgres } from '@holdfast/store-postgres'

export const OUTAGE_MS = 15_000

/** Each event has a table or Secret of its own, so that a failed one does not delay the next. */
export type StoreSettings =
  | { readonly url: string; readonly table: string }
  | { readonly server: string; readonly serviceAccountDir: string; readonly secret: string }

/** The options of `embed`. The outage time is that of a Kubernetes Lease, which keeps the trials short. */
export function storeOptions(settings: StoreSettings): {
  store: ReturnType<typeof postgres>
  outageMs?: number
} {
  if ('secret' in settings) return { store: kubernetes(settings), outageMs: OUTAGE_MS }
  return { store: postgres(settings.url, { table: settings.table }), outageMs: OUTAGE_MS }
}
