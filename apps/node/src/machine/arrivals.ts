/**
 * The messages that have come for the lock layer. During a recovery the layer reads its links ahead, also in a long step. It
 * puts a message *aside* unless the lock engine lets it overtake. To the tables such a message is still in flight.
 *
 * The link has acknowledged a message that is aside, and a leaving node relies on that. So the layer handles all of them
 * before it installs the next view.
 */
import { Fifo } from '@holdfast/primitives'
import type { Arrival, PeerLinks } from './peer-links.ts'

/** Further messages stay in their links. */
const ASIDE_MAX = 65_536

export class Arrivals {
  readonly #links: PeerLinks
  readonly #aside = new Fifo<Arrival>()

  constructor(links: PeerLinks) {
    this.#links = links
  }

  get hasAside(): boolean {
    return this.#aside.length > 0
  }

  /** Removes and returns the oldest message that may be handled. */
  next(): Arrival | undefined {
    return this.#aside.take() ?? this.#links.next()
  }

  /** Offers at most `count` messages of the links. Returns true when more may be left. */
  sort(count: number, overtakes: (arrival: Arrival) => boolean): boolean {
    for (let left = count; left > 0; left -= 1) {
      const arrival = this.#aside.length < ASIDE_MAX ? this.#links.next() : undefined
      if (arrival === undefined) return false
      if (!overtakes(arrival)) this.#aside.push(arrival)
    }
    return true
  }
}
