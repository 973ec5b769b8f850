/**
 * The store of a world: one record with an atomic compare-and-swap. Everything else about it may go wrong.
 */
import type { JournalEntry, Nearby, RegisterRequest, SharedRecord } from '@holdfast/membership'
import { entriesAt, type Journal, versionOf, withEntries } from '@holdfast/membership/internal'
import type { Instant, Millis, NodeName, Random } from '@holdfast/primitives'
import { drawWithin } from '@holdfast/simulator'
import type { WorldNode } from '../base/world-node.ts'

/** The faults injected into one request. */
export interface RequestFaults {
  /** The request is not executed. The node receives an error, or nothing. */
  readonly fails?: 'loudly' | 'silently'
  /** The request is executed this much later. */
  readonly lateMs?: Millis
  /** The response arrives this much later. */
  readonly answerLateMs?: Millis
  /** The request is executed, but the node receives an error. */
  readonly losesAnswer?: boolean
  /** A proxy sends the request a second time, this much later. */
  readonly repeatMs?: Millis
  /** A compare-and-swap changes nothing, as on a server that a failover has left behind. */
  readonly isRefused?: boolean
  /** A read is stale by this long. */
  readonly staleMs?: Millis
}

export type StoreRule = (node: NodeName, request: RegisterRequest) => RequestFaults | undefined

interface Time {
  readonly now: Instant
  after(delay: Millis, action: () => void): void
  random(label: string): Random
}

export type OnAnswer = (isSwapped: boolean, found: SharedRecord | undefined) => Nearby

type Value = RecordWithAddress | undefined

/** A record with the address under which its writer knew the store. */
type RecordWithAddress = SharedRecord & { readonly place?: string }

export class SimStore {
  /** The address under which that node knows this store. */
  addressOf: (node: NodeName) => string = () => 'store'
  /** Absent for a store that tracks no timeline. */
  timeline: string | undefined
  /** True once a failover has begun a new timeline, on which epochs may come again. */
  hasFailedOver = false
  #failoverAt: Instant = 0
  /** A restore or failover keeps it, which is the worst case. */
  journal: Journal | undefined
  /** For each node, the stamp of another cluster's record that it has found as a member. */
  readonly #rivals = new Map<NodeName, string>()
  readonly #time: Time
  readonly #random: Random
  readonly #latencyMs: Millis
  readonly #rules = new Set<StoreRule>()
  readonly #history: { readonly at: Instant; readonly record: Value }[] = []
  /**
   * Set while the standby is unavailable: the last record that it has. Writes are then visible, but not
   * acknowledged.
   */
  #standby: { readonly record: Value } | undefined

  constructor(time: Time, latencyMs: Millis) {
    this.#time = time
    this.#random = time.random('store')
    this.#latencyMs = latencyMs
  }

  get record(): Value {
    return this.#history.at(-1)?.record
  }

  /** Replaces the record, as an operator does who deletes it or restores a backup. */
  put(record: Value): void {
    this.#history.push({ at: this.#time.now, record })
  }

  /** The primary stops, and a server with that record takes its place. */
  promote(record: Value, timeline: string | undefined = this.#nextTimeline()): void {
    this.timeline = timeline
    this.hasFailedOver = timeline !== undefined
    this.#failoverAt = this.#time.now
    this.put(record)
  }

  #nextTimeline(): string | undefined {
    return this.timeline && this.#random.hex16()
  }

  /** Returns a function that removes the rule. */
  install(rule: StoreRule): () => void {
    this.#rules.add(rule)
    return () => void this.#rules.delete(rule)
  }

  cut(nodes: readonly NodeName[], fails: RequestFaults['fails'] = 'silently'): () => void {
    return this.install((node) => (nodes.includes(node) ? { fails } : undefined))
  }

  /**
   * Returns a function that brings the standby back, or promotes it. `undefined` when the standby is already
   * unavailable.
   */
  loseStandby(): ((isPromoted: boolean) => void) | undefined {
    if (this.#standby !== undefined) return undefined
    const { record } = this
    this.#standby = { record }
    return (isPromoted) => {
      this.#standby = undefined
      if (isPromoted) this.promote(record)
    }
  }

  /** A second store with the current record, like a dump or a branch of a database. */
  copy(): SimStore {
    const copy = new SimStore(this.#time, this.#latencyMs)
    copy.addressOf = this.addressOf
    copy.timeline = this.#nextTimeline()
    copy.put(this.record)
    copy.journal = this.journal
    return copy
  }

  /** Adds the entries to the journal, and returns those that it had. */
  exchange(place: string, added: readonly JournalEntry[], record: Value): readonly JournalEntry[] {
    const scope = { place, serial: versionOf(record).serial }
    const found = this.journal
    this.journal = withEntries(found, scope, added) ?? found
    return entriesAt(found, scope)
  }

  /** `nearby` returns what the marker files of the node's machine show when the response arrives. */
  serve(node: WorldNode, request: RegisterRequest, nearby: OnAnswer | undefined): void {
    const { incarnation } = node
    const place = this.addressOf(node.name)
    const faults: RequestFaults = Object.assign(
      {},
      ...[...this.#rules].map((rule) => rule(node.name, request)),
    )
    const answer = (outcome: Outcome): void =>
      this.#travel(faults.answerLateMs, () => {
        if (node.incarnation !== incarnation) return
        const found = outcome.outcome === 'found' ? outcome.record : undefined
        const known = {
          timeOfDay: this.#time.now,
          ...(nearby &&
            outcome !== UNKNOWN && { nearby: nearby(outcome.outcome === 'swapped', found) }),
          ...((found?.place ?? place) !== place && { isForeign: true }),
          ...(found && this.#isRival(node.name, request, found) && { isRival: true }),
        }
        node.give({ kind: 'register-answer', request: request.request, ...outcome, ...known })
      })
    if (faults.fails === 'loudly') answer(UNKNOWN)
    if (faults.fails !== undefined) return
    if (faults.repeatMs !== undefined)
      this.#travel(faults.repeatMs, () => this.#execute(request, place, faults))
    this.#travel(faults.lateMs, () => {
      const outcome = this.#execute(request, place, faults)
      if (outcome !== undefined) answer(faults.losesAnswer === true ? UNKNOWN : outcome)
    })
  }

  #isRival(node: NodeName, { seat }: RegisterRequest, { view, stamp }: SharedRecord): boolean {
    if (seat !== undefined && seat.clusterId !== view.clusterId) this.#rivals.set(node, stamp)
    return this.#rivals.get(node) === stamp
  }

  #travel(lateMs: Millis | undefined, action: () => void): void {
    this.#time.after((lateMs ?? 0) + drawWithin(this.#random, this.#latencyMs), action)
  }

  #execute(
    { swap, timeline, journal }: RegisterRequest,
    place: string,
    { staleMs = 0, isRefused = false }: RequestFaults,
  ): Outcome | undefined {
    const mayWrite = !isRefused && timeline === this.timeline
    if (swap === undefined || !mayWrite || swap.expected !== this.record?.stamp) {
      const seen = this.#history.findLast(({ at }) => at <= this.#time.now - staleMs)
      const age = this.hasFailedOver && { failoverAgeMs: this.#time.now - this.#failoverAt }
      const shared = journal && { journal: this.exchange(place, journal, seen?.record) }
      return { outcome: 'found', record: seen?.record, timeline: this.timeline, ...age, ...shared }
    }
    // A real store keeps text.
    this.put(JSON.parse(JSON.stringify({ ...swap.next, place })))
    return this.#standby === undefined ? { outcome: 'swapped' } : undefined
  }
}

type Outcome =
  | { readonly outcome: 'swapped' }
  | { readonly outcome: 'found'; readonly record: Value; readonly timeline: string | undefined }
  | typeof UNKNOWN

const UNKNOWN = { outcome: 'unknown', reason: 'the connection has ended' } as const
