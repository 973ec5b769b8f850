/** Executes the operations on the attachment's table (`../model/table.ts`). */
import type { TableOperation, TablePage } from '../model/table.ts'
import { call, type Steps, type StoredText } from './io.ts'

type Operation<Kind> = Extract<TableOperation, { readonly kind: Kind }>

export class StoredTable {
  readonly #cluster: string
  readonly #name: string
  readonly #hasRows: boolean
  /** Most stores need no preparation for another name, so only a call that did not succeed leads to a check. */
  #mustCheck = false

  constructor(cluster: string, hasRows: boolean) {
    this.#cluster = cluster
    this.#name = `${cluster}.tickets`
    this.#hasRows = hasRows
  }

  *read({ from, to }: Operation<'read'>): Steps<TablePage> {
    if (this.#hasRows) return yield* call('readRows', this.#name, { from, to })
    if (this.#mustCheck) yield* call('check', this.#name)
    this.#mustCheck = true
    const record = yield* call('read', this.#name)
    this.#mustCheck = false
    return { record, rows: [] }
  }

  *swap(
    { expected, next, rows }: Operation<'swap'>,
    condition: Pick<StoredText, 'timeline'>,
  ): Steps<boolean> {
    const head = { ...next, ...condition }
    if (this.#hasRows) return yield* call('swapRows', this.#name, expected, { ...head, rows })
    // A store that ignores or truncates names would put a new head in the place of a missing record.
    if (!(expected ?? (yield* call('read', this.#cluster)))) return false
    this.#mustCheck = true
    const isWritten = yield* call('swap', this.#name, expected, head)
    this.#mustCheck = !isWritten
    return isWritten
  }
}
