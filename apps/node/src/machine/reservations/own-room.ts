/** The memory that one node has for reservations (V8). */
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import type { Outbox } from '../peers/outbox.ts'
import { tooSmall } from './quota.ts'

/** A backlog that exists may be this much larger than the limit for new entries. */
const EXISTING_FACTOR = 1.5
const PROGRESS_MS: Millis = 2_000

/** This node's own memory for reservations, and what it says of a large backlog. */
export class OwnRoom {
  /** True while the heap is nearly full, for whatever reason. */
  isShort = false
  /** Present once the backlog has proved too large. The node then stops. */
  refusal: string | undefined
  readonly #memory: number
  readonly #outbox: Outbox
  #progressAt: Instant | undefined

  constructor(memory: number, outbox: Outbox) {
    this.#memory = memory
    this.#outbox = outbox
  }

  /** The limit for new entries. */
  get memory(): number {
    return this.isShort ? 0 : this.#memory
  }

  /** Call this before the node takes more of an existing backlog, of which it will have so many bytes. */
  takes(memory: number): boolean {
    const memoryMax = EXISTING_FACTOR * this.#memory
    if (memory > memoryMax) this.refusal ??= tooSmall(memoryMax)
    return this.refusal === undefined
  }

  /** Reports the progress of a transfer, if that takes long. `part` is from 0 to 1. */
  onProgress(from: readonly NodeName[], part: number, now: Instant): void {
    this.#progressAt ??= now + PROGRESS_MS
    if (part === 1) this.#progressAt = undefined
    else if (now >= this.#progressAt) {
      this.#progressAt = now + PROGRESS_MS
      this.#outbox.observe({ kind: 'catching-up', from, percent: Math.floor(100 * part) })
    }
  }
}
