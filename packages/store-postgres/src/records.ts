/** Runs reads and writes on the table, and rejects if that was unfit. */
import type { Connections } from './driver/connections.ts'
import type { RowConnections } from './driver/row-connections.ts'
import type { Transaction } from './driver/transaction.ts'
import { keyError, refuse } from './errors.ts'
import { type Answer, readRecord, type Swap, swapRecord } from './statements.ts'
import type { Table } from './table.ts'

export class Records {
  readonly #table: Table
  readonly #connections: Connections
  readonly #rowConnections: RowConnections
  /** The clusters whose record this store has held. Writing such a record back is not a bootstrap. */
  readonly #seen = new Set<string>()

  constructor(table: Table, connections: Connections, rowConnections: RowConnections) {
    this.#table = table
    this.#connections = connections
    this.#rowConnections = rowConnections
  }

  async onRecord(cluster: string, signal: AbortSignal, swap?: Swap): Promise<Answer> {
    const table = this.#table
    const place = table.checkedLocation ?? (await table.check(cluster, false, signal))
    const { name, opening } = place
    if (swap && swap.expected === undefined && !this.#seen.has(cluster))
      await table.confirm(cluster, place, signal)
    const { operation, statements, secret } = swap
      ? swapRecord(name, cluster, swap)
      : readRecord(name, cluster)
    const [answer] = await this.#connections.run<Answer>(
      operation,
      [...opening, ...statements],
      signal,
      secret,
    )
    refuseDuplicates(name, answer)
    if (answer?.isWritten || answer?.records) this.#seen.add(cluster)
    if (answer?.isFit) {
      table.warnIfOpen(name, answer.openTo ?? null)
      return answer
    }
    await table.check(cluster, false, signal)
    throw unfitError(name)
  }

  /** Leaves a missing or unfit table to the calls on the record, which know the cluster's name. */
  async onRows(
    head: string,
    transactionOn: (table: string) => Transaction,
    signal: AbortSignal,
  ): Promise<Answer> {
    const { name, opening } = this.#table.place ?? (await this.#table.check(head, false, signal))
    const transaction = transactionOn(name)
    const statements = [...opening, ...transaction.statements]
    const [answer] = await this.#rowConnections.run<Answer>({ ...transaction, statements }, signal)
    refuseDuplicates(name, answer)
    if (!answer?.isFit) throw unfitError(name)
    return answer
  }
}

function refuseDuplicates(table: string, answer: Answer | undefined): void {
  if ((answer?.records?.length ?? 0) > 1) refuse(keyError(table, `REINDEX TABLE ${table}`))
}

function unfitError(table: string): Error {
  return new Error(`the table ${table} was not fit for a moment: try again`)
}
