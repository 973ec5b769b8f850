/** Answers queries of other members for the locks that this node masters. */
import type { Instant, NodeId } from '@holdfast/primitives'
import type { MasterCopy, Resource } from '../master/resource.ts'
import { internalSession } from '../model/lock-id.ts'
import {
  type AskedFilter,
  type QueryMessage,
  type ToldLock,
  toldBytesMax,
} from '../protocol/query-messages.ts'
import type { ClusterView, Services } from '../services/services.ts'
import { isChosen, type LocksHere } from './locks-here.ts'
import { Scan, Scans } from './scans.ts'
import { sizeOf, tellLock } from './told-lock.ts'

type Ask = Extract<QueryMessage, { readonly kind: 'query-ask' }>

/** Questions that wait for their turn. A further one is answered as if its scan had been dropped. */
const asksMax = 1_024

/** To find a lock is one look. To describe it, and to send that to the session, is one more for so many bytes. */
const bytesPerLook = 8

export class Answering {
  readonly #engine: Services & ClusterView
  readonly #locks: LocksHere
  readonly #scans: Scans
  #asks: { readonly from: NodeId; readonly ask: Ask }[] = []
  #left = 0

  constructor(engine: Services & ClusterView, locks: LocksHere) {
    this.#engine = engine
    this.#locks = locks
    this.#left = engine.limits.queryLookMax
    this.#scans = new Scans(engine.limits.scansMax)
  }

  /** All questions and scans end with the view. */
  install(): void {
    this.#asks = []
    this.#scans.clear()
  }

  /** There is one tick in a turn of the event loop, which allows new looks. A long answer also uses those of later turns. */
  tick(): void {
    const { queryLookMax } = this.#engine.limits
    this.#left = Math.min(queryLookMax, this.#left + queryLookMax)
    this.#goOn()
  }

  deadline(): Instant | undefined {
    return this.#asks.length === 0 ? undefined : this.#engine.now
  }

  onAsk(from: NodeId, ask: Ask): void {
    if (this.#asks.length >= asksMax) this.#giveUp(from, ask)
    else this.#asks.push({ from, ask })
    this.#goOn()
  }

  /** Answers the waiting questions, as far as looks are left. */
  #goOn(): void {
    while (this.#left > 0) {
      const next = this.#asks.shift()
      if (next === undefined) return
      this.#answer(next.from, next.ask)
    }
  }

  #giveUp(to: NodeId, { ask }: Ask): void {
    this.#engine.send(to, { kind: 'query-told', ask, locks: [], gone: true })
  }

  #answer(to: NodeId, ask: Ask): void {
    const scan =
      ask.scan === undefined ? new Scan(this.#locks, ask.filter) : this.#scans.take(ask.scan)
    if (scan === undefined) {
      this.#giveUp(to, ask)
      return
    }
    const { locks, isOver } = this.#tell(scan, ask.limit)
    // Counted only now, so that an answer which has begun is a whole one if it can be.
    for (const told of locks) this.#left -= sizeOf(told) / bytesPerLook
    this.#engine.send(to, {
      kind: 'query-told',
      ask: ask.ask,
      locks,
      ...(isOver ? {} : { scan: this.#scans.keep(scan) }),
      ...(this.#engine.isOpen ? {} : { partial: true }),
    })
  }

  #tell(
    scan: Scan,
    locksMax: number,
  ): { readonly locks: readonly ToldLock[]; readonly isOver: boolean } {
    const locks: ToldLock[] = []
    const places = new Places()
    let bytes = 0
    while (locks.length < locksMax && this.#left > 0) {
      const { value: found, done } = scan.next()
      if (done === true) return { locks, isOver: true }
      this.#left -= 1
      const copy = found === undefined ? undefined : this.#locks.findAgain(found)
      if (copy === undefined || !isAskedFor(copy, scan.filter)) continue
      const told = this.#tellOne(copy, scan.filter, places)
      bytes += sizeOf(told)
      if (locks.length > 0 && bytes > toldBytesMax) {
        scan.putBack(copy)
        break
      }
      locks.push(told)
    }
    return { locks, isOver: false }
  }

  #tellOne(copy: MasterCopy, { details }: AskedFilter, places: Places): ToldLock {
    const { now } = this.#engine
    const position = places.of(copy)
    if (!details) return tellLock(copy, { now, position })
    // The details of one lock cost up to one look for each lock of the resource.
    this.#left -= copy.resource.size
    return tellLock(copy, { now, position, masters: this.#locks.masters })
  }
}

function isAskedFor(copy: MasterCopy, filter: AskedFilter): boolean {
  const { holder, session, lock } = filter
  if (copy.session === internalSession || !isChosen(copy.resource, filter)) return false
  if (holder !== undefined && copy.holder !== holder) return false
  if (session !== undefined && copy.session !== session) return false
  return lock === undefined || copy.sessionLock === lock
}

/** The positions of locks in their queues. Counts a resource once, because nothing changes during an answer. */
class Places {
  readonly #known = new Map<Resource, ReadonlyMap<MasterCopy, number>>()

  of(copy: MasterCopy): number | undefined {
    if (copy.queue === 'granted') return undefined
    const { resource } = copy
    const known = this.#known.get(resource) ?? placesIn(resource)
    this.#known.set(resource, known)
    return known.get(copy)
  }
}

function placesIn({ converting, waiting }: Resource): ReadonlyMap<MasterCopy, number> {
  const places = new Map<MasterCopy, number>()
  for (const queue of [converting, waiting]) {
    let place = 0
    for (const copy of queue) {
      places.set(copy, place)
      place += 1
    }
  }
  return places
}
