import type { ForcedOptions } from '../draw/draw-options.ts'
import type { WorkCounts } from '../world/counts.ts'

export interface ToWorker {
  readonly seed: number
  readonly forced: ForcedOptions
}

export type FromWorker =
  | { readonly kind: 'ready' }
  | {
      readonly kind: 'played'
      readonly seed: number
      readonly counts: WorkCounts
      readonly digest: string
      /** CPU time, not wall-clock time. */
      readonly cpuMs: number
      readonly failure: { readonly checker: string; readonly sentence: string } | undefined
      /** Describes a failing world, with the changes that its script has made to the drawn options. */
      readonly world: readonly string[]
    }
