import type { Finding } from '../checkers/failures.ts'
import type { WorldSpec } from '../run/world-spec.ts'
import type { WorkCounts } from '../world/counts.ts'

export interface Played {
  readonly kind: 'played'
  readonly spec: WorldSpec
  readonly counts: WorkCounts
  readonly digest: string
  /** CPU time, not wall-clock time. */
  readonly cpuMs: number
  readonly failures: readonly Finding[]
}

export type FromWorker = { readonly kind: 'ready' } | Played
