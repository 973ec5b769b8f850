/** Answers queries of other members for the locks that this node masters. */
import type { Instant, NodeId } from '@holdfast/primitives'
import { lookMax } from '../master/blockers.ts'
import type { MasterCopy } from '../master/resource.ts'
import { type LockInfo, type QueryMessage, replyBytesMax } from '../protocol/query-messages.ts'
import type { ClusterView, Services } from '../services/services.ts'
import { describeLock, marked, sizeOf } from './lock-info.ts'
import { isAskedFor, isChosen, type MasteredLocks } from './mastered-locks.ts'
import { QueuePositions } from './queue-positions.ts'
import { Scan, Scans } from './scans.ts'

type QueryRequest = Extract<QueryMessage, { readonly kind: 'query-ask' }>

/** Maximum queued requests. A further one is answered as if its scan had been dropped. */
const requestsMax = 1_024

/**
 * Finding a lock costs one visit. Describing it and sending it to the session costs one more per this many
 * bytes.
 */
const bytesPerVisit = 8

export class QueryResponder {
  readonly #engine: Services & ClusterView
  readonly #locks: MasteredLocks
  readonly #scans: Scans
  readonly #positions = new QueuePositions()
  #requests: { readonly from: NodeId; readonly ask: QueryRequest }[] = []
  #left = 0

  constructor(engine: Services & ClusterView, locks: MasteredLocks) {
    this.#engine = engine
    this.#locks = locks
    this.#left = engine.limits.queryLookMax
    this.#scans = new Scans(engine.limits.scansMax)
  }

  /** A view change drops all requests and scans. */
  install(): void {
    this.#requests = []
    this.#scans.clear()
  }

  /** Refills the visit budget, once per event-loop turn. A long reply borrows from later turns. */
  tick(): void {
    const { queryLookMax } = this.#engine.limits
    this.#left = Math.min(queryLookMax, this.#left + queryLookMax)
    this.#proceed()
  }

  deadline(): Instant | undefined {
    return this.#requests.length === 0 ? undefined : this.#engine.now
  }

  onAsk(from: NodeId, ask: QueryRequest): void {
    if (this.#requests.length >= requestsMax) this.#giveUp(from, ask)
    else this.#requests.push({ from, ask })
    this.#proceed()
  }

  /** Serves queued requests while budget remains. */
  #proceed(): void {
    while (this.#left > 0) {
      const next = this.#requests.shift()
      if (next === undefined) return
      this.#answer(next.from, next.ask)
    }
  }

  #giveUp(to: NodeId, { ask }: QueryRequest): void {
    this.#engine.send(to, { kind: 'query-told', ask, locks: [], gone: true })
  }

  #answer(to: NodeId, ask: QueryRequest): void {
    const scan =
      ask.scan === undefined ? new Scan(this.#locks, ask.filter) : this.#scans.take(ask.scan)
    if (scan === undefined) {
      this.#giveUp(to, ask)
      return
    }
    const { locks, isOver } = this.#collectPage(scan, ask)
    this.#positions.endPage()
    // Charged only now, so that a reply, once started, is as full as possible.
    for (const info of locks) this.#left -= sizeOf(info) / bytesPerVisit
    this.#engine.send(to, {
      kind: 'query-told',
      ask: ask.ask,
      locks,
      ...(isOver ? {} : { scan: this.#scans.keep(scan) }),
      ...(this.#engine.isOpen ? {} : { partial: true }),
    })
  }

  #collectPage(
    scan: Scan,
    { limit: locksMax }: QueryRequest,
  ): { readonly locks: readonly LockInfo[]; readonly isOver: boolean } {
    const locks: LockInfo[] = []
    let bytes = 0
    while (locks.length < locksMax && this.#left > 0) {
      const { value: found, done } = scan.next()
      if (done === true) return { locks, isOver: true }
      this.#left -= 1
      const copy = found === undefined ? undefined : this.#locks.findAgain(found)
      if (copy === undefined || !isAskedFor(copy, scan.filter)) continue
      if (!isChosen(copy.resource, scan.filter)) continue
      const info = this.#describeOne(copy, scan)
      bytes += sizeOf(info)
      if (locks.length > 0 && bytes > replyBytesMax) {
        scan.putBack(copy)
        break
      }
      locks.push(marked(info, copy, scan.filter))
    }
    return { locks, isOver: false }
  }

  #describeOne(copy: MasterCopy, { filter, walk }: Scan): LockInfo {
    const { now } = this.#engine
    const position = this.#positions.of(copy, walk.position)
    if (!filter.details) return describeLock(copy, { now, position })
    // The details of a lock cost up to one visit per lock on its resource.
    this.#left -= Math.min(copy.resource.size, lookMax)
    return describeLock(copy, { now, position, masters: this.#locks.masters })
  }
}
