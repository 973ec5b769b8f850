/** The table of tickets in the store of a world, with all its earlier states. */
import type { Calls, StoredText } from '@holdfast/membership/internal'
import type { Instant } from '@holdfast/primitives'
import { Violation } from '../../checkers/checker.ts'

export interface TableState {
  readonly record: StoredText | undefined
  /** The text of each slot. */
  readonly texts: readonly string[]
}

export const NO_TABLE: TableState = { record: undefined, texts: [] }

export class SimTable {
  readonly #time: { readonly now: Instant }
  readonly #history: { readonly at: Instant; readonly state: TableState }[] = []

  constructor(time: { readonly now: Instant }) {
    this.#time = time
  }

  stateAt(instant: Instant = this.#time.now): TableState {
    return this.#history.findLast(({ at }) => at <= instant)?.state ?? NO_TABLE
  }

  put(state: TableState): void {
    this.#history.push({ at: this.#time.now, state })
  }

  read(staleMs: number, { from = 0, to = 0 } = {}): ReturnType<Calls['readRows']> {
    const { record, texts } = this.stateAt(this.#time.now - staleMs)
    return {
      record,
      rows: texts.slice(from, to).flatMap((text, at) => ({ slot: from + at, text })),
    }
  }

  swap(
    expected: string | undefined,
    { stamp, text, rows = [] }: StoredText & Partial<Parameters<Calls['swapRows']>[2]>,
  ): boolean {
    const {
      record,
      texts: [...texts],
    } = this.stateAt()
    if (rows.length > 100 || rows.some((row) => /\P{ASCII}/u.test(row.text)))
      throw new Violation(
        'register',
        'a database may refuse so many rows, or one that is not ASCII',
      )
    if (expected !== record?.stamp) return false
    for (const row of rows) texts[row.slot] = row.text
    this.put({ record: { stamp, text }, texts })
    return true
  }
}
