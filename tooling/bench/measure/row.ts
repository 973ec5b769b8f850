/** One benchmark, a row of the result table: what is measured, its baseline, and its target. */
export interface Row {
  /** The name of the row on the command line. */
  readonly name: string
  readonly what: string
  readonly against: string
  /** Target bounds for the ratio. A row without bounds is informational. */
  readonly atLeast?: number
  readonly atMost?: number
  measure(options: MeasureOptions): Promise<Finding>
}

export interface MeasureOptions {
  /** How long each side is timed, in ms. */
  readonly forMs: number
  /** How many locks a row holds when their number matters: a million, or fewer in a quick run. */
  readonly many: number
  /** The transport for the cluster benchmarks. */
  readonly transport: TransportName
  /** Multiplies the size of those rows: their locks, clients or calls in flight. */
  readonly scale: number
}

export type TransportName = 'tcp' | 'unix' | 'ws'

export interface Finding {
  /** Holdfast's figure as a multiple of the other one. */
  readonly ratio: number
  /** Both figures with their units, and what else a reader should know. */
  readonly detail: string
  /** The figures for a table, by the heading of their column. */
  readonly cells?: Cells
}

export type Cells = Readonly<Record<string, string>>

/** Why a row cannot be measured here. */
export class NotMeasured extends Error {}
