import type { Cluster } from 'holdfast'
import { type ReadWriteLock, readWriteLock } from 'holdfast/recipes'

/** Where the catalogue is. Your database refuses a write with a lower fence than it has seen. */
export interface CatalogueTable {
  read(): Promise<readonly string[]>
  write(entries: readonly string[], fence: bigint | undefined): Promise<void>
}

export class Catalogue {
  readonly #lock: ReadWriteLock
  readonly #table: CatalogueTable

  constructor(cluster: Cluster, table: CatalogueTable) {
    this.#lock = readWriteLock(cluster.lockspace('shop'), 'catalogue')
    this.#table = table
  }

  find(word: string): Promise<readonly string[]> {
    return this.#lock.read(async () => {
      const entries = await this.#table.read()
      return entries.filter((entry) => entry.includes(word))
    })
  }

  add(entry: string): Promise<void> {
    return this.#lock.write(async ({ token }) => {
      await this.#table.write([...(await this.#table.read()), entry], token)
    })
  }
}
