/** The positions of calls in their queues, for lists of locks. */

import { iterateBounded } from '@holdfast/primitives/internal'
import type { MasterCopy, Resource } from '../master/resource.ts'
import { isSample } from './abridge.ts'

/** A longer queue is not counted for each page, because a list of it has thousands of pages. */
const EXACT_MAX = 2_000

export class QueuePositions {
  readonly #known = new Map<Resource['waiting'], ReadonlyMap<MasterCopy, number>>()

  /** Call this after each page. Nothing changes during one. */
  endPage(): void {
    this.#known.clear()
  }

  /** `walked`: how many calls the scan has passed before this one. */
  of(copy: MasterCopy, walked: number | undefined): number | undefined {
    if (copy.queue === 'granted') return undefined
    if (isSample(copy)) return copy.position
    const queue = copy.resource[copy.queue]
    if (queue.size > EXACT_MAX && walked !== undefined) return walked
    const known =
      this.#known.get(queue) ??
      new Map([...iterateBounded<MasterCopy>(queue, EXACT_MAX)].map((one, at) => [one, at]))
    this.#known.set(queue, known)
    return known.get(copy)
  }
}
