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

/** Maximum queued requests. A further one is answered as if its scan had been dropped. */
const asksMax = 1_024

/**
 * Finding a lock costs one visit. Describing it and sending it to the session costs one more per this many
 * bytes.
 */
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

  /** A view change drops all requests and scans. */
  install(): void {
    this.#asks = []
    this.#scans.clear()
  }

  /** Refills the visit budget, once per event-loop turn. A long reply borrows from later turns. */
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

  /** Serves queued requests while budget remains. */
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
    // Charged only now, so that a reply, once started, is as full as possible.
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
    // The details of a lock cost up to one visit per lock on its resource.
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
