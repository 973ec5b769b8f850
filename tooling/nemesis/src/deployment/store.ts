/** All that a replica knows of the cluster's store. */
import { kubernetes } from '@holdfast/store-kubernetes'
import { postgres } from '@holdfast/store-postgres'

/** Each event has a table or Secret of its own, so that a failed one does not delay the next. */
export type StoreSettings =
  | { readonly url: string; readonly table: string }
  | { readonly server: string; readonly serviceAccountDir: string; readonly secret: string }

/** The options of `embed`. All times are the defaults. */
export function storeOptions(settings: StoreSettings): { store: ReturnType<typeof postgres> } {
  if ('secret' in settings) return { store: kubernetes(settings) }
  return { store: postgres(settings.url, { table: settings.table }) }
}
