/**
 * A waiting request keeps its place when its session moves. The request of the former session stays in the queue as a
 * *placeholder*, so that no later call passes. The request of the heir names the placeholder, and gets the same place.
 *
 * No session ever hears of the grant of a placeholder. The former session's node frees the placeholder when the heir
 * has its place.
 */
import { alternateOf } from '../model/conversion.ts'
import { isSame } from '../model/range.ts'
import type { Terms } from '../model/terms.ts'
import { noteOrder, orderOf } from './pending-call.ts'
import type { MasterCopy } from './resource.ts'

export class Places {
  /** A program may continue one session in many others. Only one of them gets each place. */
  readonly #given = new WeakSet<MasterCopy>()

  /** True when a request has taken the place of this lock. Its program has then never used the lock. */
  isGiven(former: MasterCopy): boolean {
    return this.#given.has(former)
  }

  /** Moves a waiting request up to the place of `former`. Returns false when the request stays where it is. */
  moveUp(copy: MasterCopy, former: MasterCopy): boolean {
    const { resource } = copy
    if (this.#given.has(former) || !isSameRequest(copy, former)) return false
    if (former.queue === 'waiting' && orderOf(former) >= orderOf(copy)) return false
    this.#given.add(former)
    resource.remove(copy)
    if (former.queue === 'waiting') {
      noteOrder(copy, orderOf(former))
      resource.insert(copy, firstBehind(copy, former) ?? 'tail')
    } else {
      // The turn of the former request has come already.
      noteOrder(copy, resource.takePlace('head'))
      resource.insert(copy, 'head')
    }
    return true
  }
}

function isSameRequest({ resource, queue, wanted }: MasterCopy, former: MasterCopy): boolean {
  if (queue !== 'waiting' || former.resource !== resource || !former.placed) return false
  const terms = wanted as Terms
  const { mode, range } = former.wanted ?? { mode: former.granted, range: former.range }
  return (mode === terms.mode || mode === alternateOf(terms)) && isSame(range, terms.range)
}

/** The call before which `copy` belongs. Calls of one place stand next to each other. */
function firstBehind(copy: MasterCopy, former: MasterCopy): MasterCopy | undefined {
  let first = former
  while (first.before !== undefined && orderOf(first.before) === orderOf(copy)) first = first.before
  let next: MasterCopy | undefined = first
  while (next !== undefined && byPlace(next, copy) < 0) next = next.behind
  return next
}

/** The order of a queue. */
export function byPlace(a: MasterCopy, b: MasterCopy): number {
  return orderOf(a) - orderOf(b) || a.holder - b.holder || a.lock - b.lock
}
