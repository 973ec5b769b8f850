/**
 * The timeouts of calls, on shared timers: a timer for each would cost more than the lock. Most calls are granted at
 * once, so all new ones share one timer. Those that still wait when it fires are grouped by their deadlines.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { Queue, type Queued } from '@holdfast/primitives/internal'
import { waitByTimer } from '@holdfast/transport/internal'
import { timeoutClock } from '../base/timeout-clock.ts'

export interface TimedCall extends Queued<TimedCall> {
  readonly deadline: Instant
  slot: Slot | undefined
  onTimeout(): void
}

interface Slot {
  readonly calls: Queue<TimedCall>
  readonly onEmpty?: () => void
}

/** A timer fires up to this long after the deadline. So the node usually ends the wait, and can name the holder. */
const LAG_MS: Millis = 100
const SLOT_MS: Millis = 8
const NEW_MS: Millis = 50
/** How many calls get their slot in one turn of the event loop. */
const CHUNK_SIZE = 16_384

export class LazyTimeouts {
  readonly #new: Slot = { calls: new Queue() }
  readonly #slots = new Map<Instant, Slot>()
  #stop: (() => void) | undefined

  add(call: TimedCall): void {
    // A test may switch its fake timers between two calls, so these share none.
    call.slot = timeoutClock.isReal() ? this.#new : this.#newSlot(call.deadline)
    call.slot.calls.addLast(call)
    if (call.slot === this.#new) this.#stop ??= waitByTimer(NEW_MS, this.#group)
  }

  remove(call: TimedCall): void {
    const { slot } = call
    call.slot = undefined
    slot?.calls.remove(call)
    if (slot?.onEmpty && slot.calls.size === 0) slot.onEmpty()
  }

  /** Call this when all sessions have ended. */
  close(): void {
    if (this.#new.calls.size > 0) return
    this.#stop?.()
    this.#stop = undefined
  }

  readonly #group = (): void => {
    const { calls } = this.#new
    for (let left = CHUNK_SIZE; left > 0 && calls.first !== undefined; left -= 1) {
      const call = calls.first
      const at = Math.floor(call.deadline / SLOT_MS) * SLOT_MS
      calls.remove(call)
      call.slot = this.#slots.get(at) ?? this.#newSlot(at)
      call.slot.calls.addLast(call)
      this.#slots.set(at, call.slot)
    }
    this.#stop = calls.size > 0 ? waitByTimer(0, this.#group) : undefined
  }

  #newSlot(at: Instant): Slot {
    const calls = new Queue<TimedCall>()
    const stop = timeoutClock.wait(at + LAG_MS - timeoutClock.now(), () => {
      this.#slots.delete(at)
      for (const call of calls) call.onTimeout()
    })
    const onEmpty = (): void => {
      stop()
      this.#slots.delete(at)
    }
    return { calls, onEmpty }
  }
}
