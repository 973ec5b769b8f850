/** The positions of calls in their queues, for lists of locks. */
import type { Instant, Millis } from '@holdfast/primitives'
import { orderOf } from '../master/pending-call.ts'
import type { MasterCopy, Resource } from '../master/resource.ts'

type Queue = Resource['waiting']

/** A longer queue is not counted for each page, because a list of it has thousands of pages. */
const EXACT_MAX = 2_000
/** How old the positions in such a queue may be. */
const STALE_MS: Millis = 1_000

export class QueuePositions {
  readonly #short = new Map<Queue, ReadonlyMap<MasterCopy, number>>()
  /** The rising numbers of the calls in each long queue. */
  readonly #long = new WeakMap<Queue, { readonly orders: Float64Array; readonly at: Instant }>()

  /** Call this after each page. Nothing changes during one. */
  endPage(): void {
    this.#short.clear()
  }

  of(copy: MasterCopy, now: Instant): number | undefined {
    if (copy.queue === 'granted') return undefined
    const queue = copy.resource[copy.queue]
    if (queue.size > EXACT_MAX) return countBelow(this.#ordersIn(queue, now), orderOf(copy))
    const known = this.#short.get(queue) ?? new Map([...queue].map((one, at) => [one, at]))
    this.#short.set(queue, known)
    return known.get(copy)
  }

  #ordersIn(queue: Queue, now: Instant): Float64Array {
    const known = this.#long.get(queue)
    if (known !== undefined && now < known.at + STALE_MS) return known.orders
    const orders = new Float64Array(queue.size)
    let position = 0
    for (const copy of queue) orders[position++] = orderOf(copy)
    this.#long.set(queue, { orders, at: now })
    return orders
  }
}

function countBelow(rising: Float64Array, order: number): number {
  let [low, high] = [0, rising.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if ((rising[middle] ?? order) < order) low = middle + 1
    else high = middle
  }
  return low
}
