/** All that the trial knows of the cluster's store. */
import { postgres } from '@holdfast/store-postgres'

export interface StoreSettings {
  readonly url: string
  /** Each event has a record of its own, so that a failed one does not delay the next. */
  readonly record: string
}

/** Runs in a replica. */
export function openStore({ url, record }: StoreSettings): ReturnType<typeof postgres> {
  return postgres(url, { table: record })
}
