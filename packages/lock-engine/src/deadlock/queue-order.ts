/**
 * The wait-for edges that come from queue order on one resource, for one reply to the deadlock search.
 *
 * Each queued call waits for all calls ahead of it, but listing them all would be quadratic. So a call's list
 * stops at the nearest earlier call that itself waits for everything ahead. It also includes the calls 2, 4,
 * 8, … positions ahead, which merely shorten cycles.
 *
 * A request with the flag `alone` is a party with no other lock or call, so only the first such request per
 * mode is listed, and represents the later ones. The exception is one queued between two calls of the same
 * party: it closes a cycle, so the later call lists it.
 */

import { keepsOrder } from '../master/blockers.ts'
import { orderOf } from '../master/pending-call.ts'
import type { MasterCopy, Resource } from '../master/resource.ts'
import { alternateOf } from '../model/conversion.ts'
import { flag, has } from '../model/flags.ts'
import type { LockMode } from '../model/lock-mode.ts'
import type { Blocker } from '../protocol/waits.ts'
import { blockerOf, countsAsBlocker, countsAsWaiter, partyOf } from './edge-rules.ts'
import type { Incremental } from './graph.ts'
import { walk } from './walk.ts'

interface QueueEntry {
  readonly copy: MasterCopy
  readonly queue: MasterCopy['queue']
  readonly order: number
  /** The first request with `alone` that waits for this call, before the next other call. */
  aloneBehind?: MasterCopy
}

export class QueueOrder {
  readonly #entries: QueueEntry[] = []
  readonly #firstAlone = new Map<LockMode, MasterCopy>()
  /** True if the queue changed while it was being read, so some calls may be missing. */
  isIncomplete = false;

  *read({ converting, waiting }: Resource): Generator<undefined, void> {
    const note = (copy: MasterCopy): void => this.#note(copy)
    const isAll = (yield* walk(converting, note)) && (yield* walk(waiting, note))
    if (!isAll) this.isIncomplete = true
  }

  #note(copy: MasterCopy): void {
    const { wanted, traits, granted } = copy
    if (!countsAsBlocker(copy) || wanted === undefined) return
    if (granted === undefined && has(traits, flag.alone)) {
      if (!countsAsWaiter(copy)) return
      if (wanted.range === undefined && alternateOf(wanted) === undefined) {
        this.#noteAlone(copy, wanted.mode)
        return
      }
    }
    this.#entries.push(entryOf(copy))
  }

  #noteAlone(copy: MasterCopy, mode: LockMode): void {
    if (!this.#firstAlone.has(mode)) this.#firstAlone.set(mode, copy)
    const last = this.#entries.at(-1)
    if (last !== undefined && keepsOrder(copy)) last.aloneBehind ??= copy
  }

  /** The earlier calls that block this one purely by queue order. */
  *before(waiter: MasterCopy): Incremental<Blocker> {
    if (!keepsOrder(waiter)) return
    const end = this.#countBefore(waiter)
    for (let at = end - 1; at >= 0; at -= 1) {
      const { copy, aloneBehind } = this.#entries[at] as QueueEntry
      yield blockerIfAhead(copy, waiter)
      if (aloneBehind !== undefined && partyOf(copy) === partyOf(waiter))
        yield blockerIfAhead(aloneBehind, waiter)
      if (isBefore(copy, waiter) && countsAsWaiter(copy) && keepsOrder(copy)) break
    }
    for (let distance = 2; distance <= end; distance *= 2) {
      yield blockerIfAhead((this.#entries[end - distance] as QueueEntry).copy, waiter)
    }
    for (const copy of this.#firstAlone.values()) {
      if (!copy.placed) this.isIncomplete = true
      yield blockerIfAhead(copy, waiter)
    }
  }

  /** Counts the earlier calls by a binary search, because they are sorted. */
  #countBefore(waiter: MasterCopy): number {
    let [low, high] = [0, this.#entries.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if (isEntryBefore(this.#entries[middle] as QueueEntry, waiter)) low = middle + 1
      else high = middle
    }
    return low
  }
}

function blockerIfAhead(copy: MasterCopy, waiter: MasterCopy): Blocker | undefined {
  return isBefore(copy, waiter) ? blockerOf(copy, false) : undefined
}

function isBefore(copy: MasterCopy, waiter: MasterCopy): boolean {
  return copy.placed && copy !== waiter && isEntryBefore(entryOf(copy), waiter)
}

function entryOf(copy: MasterCopy): QueueEntry {
  return { copy, queue: copy.queue, order: orderOf(copy) }
}

function isEntryBefore({ copy, queue, order }: QueueEntry, waiter: MasterCopy): boolean {
  if (queue === 'granted') return false
  if (queue !== waiter.queue) return queue === 'converting'
  if (order !== orderOf(waiter)) return order < orderOf(waiter)
  return copy.holder === waiter.holder ? copy.lock < waiter.lock : copy.holder < waiter.holder
}
