/**
 * Each member's registry of the sessions whose leases may outlast their nodes (T2 to T7 in `failover.md`). When a
 * node goes, its entries become *pending*, and recovery waits until each has failed over or timed out.
 *
 * Invariant: while a client relies on an extension, each *informed* member has an entry for the route that
 * granted it, for a higher route of that session, or for unknown sessions.
 *
 * Suppose a client of n1 is suspended, n1 dies, and n2 restarts. If n2 took its empty registry for complete, it
 * would free the client's locks at once. So a new member is uninformed until it has the lists of all members.
 */
import type { View } from '@holdfast/membership'
import { extensionMs, outlastMs, type ViewMember } from '@holdfast/membership/internal'
import type { Instant, Millis, NodeId } from '@holdfast/primitives'
import { isInGrace, PendingEntries } from './pending-entries.ts'
import {
  FAILOVER,
  LIST_ENTRIES_MAX,
  type RegistryEntry,
  type RegistryList,
  type RouteAsk,
} from './route-messages.ts'

/** By session id. */
type Entries = Map<string, readonly RegistryEntry[]>

interface OfMember {
  readonly incarnation: string
  entries: Entries
  /** What has come of the member's list in this view. It replaces `entries` once it is complete. */
  listed: Entries | undefined
}

/** Stands for all sessions that no member knows of. No failover removes it, because no session has this id. */
const UNKNOWN = { id: '', route: 0, node: '' }
/** Stands for the clients of nodes of 0.5.0 with a grace period, which are in no registry. */
const IN_GRACE = { ...UNKNOWN, route: 1 }

/** True for a voter whose cluster has never had another member. Its data directory takes the place of peers. */
export function hasAlwaysBeenAlone(view: View | undefined): boolean {
  return view?.lastId === 1 && view.store === undefined
}

/** The longest wait of an entry. 0 in a view that needs no registry. */
export function longestWaitMs(view: View): Millis {
  if (hasAlwaysBeenAlone(view)) return 0
  const timings = [view.timing, view.former ?? view.timing].filter((one) => extensionMs(one) > 0)
  return Math.ceil(Math.max(0, ...timings.map(outlastMs)))
}

export class SessionRegistry {
  readonly pending: PendingEntries = new PendingEntries()
  isInformed = false
  /** `isClean` as of the last view, or as the note on the disk says. */
  wasClean = false
  #members = new Map<NodeId, OfMember>()
  #clusterId: string | undefined
  #longestWaitMs: Millis = 0
  #listsDue = 0
  #hasInformedList = false
  /** How many of all nodes that the cluster has ever had may have left an unknown session behind. */
  #uncleanCount = 0
  /** The highest failover of each session that has overtaken a list. */
  readonly #failedOver = new Map<string, number>()

  /** True when no former member's extension can be valid. */
  get isSettled(): boolean {
    return this.isInformed && this.pending.isEmpty
  }

  /** True when no extension of any member, present or former, can be valid. */
  get isEmpty(): boolean {
    return this.isSettled && this.#members.values().every(({ entries }) => entries.size === 0)
  }

  /** True once no extension of this node's earlier incarnations can be valid. */
  get isClean(): boolean {
    return this.wasClean || (this.#longestWaitMs > 0 && this.isSettled)
  }

  install(view: View, self: ViewMember): void {
    this.wasClean = this.isClean
    // A store may have lost the view that admitted a node.
    this.#uncleanCount = view.store === undefined ? view.lastId : Infinity
    this.#longestWaitMs = longestWaitMs(view)
    const members = this.#longestWaitMs > 0 ? view.members : []
    const leftBehind = this.#setMembers(members)
    this.#listsDue = members.length
    this.#hasInformedList = false
    this.#failedOver.clear()
    // A bootstrap has waited for the leases of any earlier cluster.
    this.isInformed ||= members.length === 0 || self.joined === 1
    this.isInformed ||= view.store?.noExtensions === true // T8
    const isOtherCluster = view.clusterId !== (this.#clusterId ?? view.clusterId)
    this.#clusterId = view.clusterId
    if (members.length === 0) return
    for (const entry of leftBehind) this.pending.add(entry) // T4
    // Sessions may have registered in a view that the store has lost.
    if (isOtherCluster || view.ghosts.some((one) => one.isUnconfirmed)) this.#awaitUnknown()
  }

  /** Returns the entries of those that are no longer members. */
  #setMembers(members: View['members']): readonly RegistryEntry[] {
    const before = this.#members
    this.#members = new Map()
    for (const { id, incarnation } of members) {
      const known = before.get(id)?.incarnation === incarnation ? before.get(id) : undefined
      if (known !== undefined) before.delete(id)
      const entries = known?.entries ?? new Map()
      this.#members.set(id, { incarnation, entries, listed: new Map() })
    }
    return [...before.values()].flatMap(({ entries }) => [...entries.values()].flat())
  }

  #awaitUnknown(): void {
    this.pending.add({ ...UNKNOWN, waitMs: this.#longestWaitMs }) // T7
  }

  /** A node of 0.5.0 lengthens every lease by the agreed grace period, so a recovery after its loss waits that out. */
  awaitGrace({ timing, former }: View): void {
    const waitMs = Math.ceil(Math.max(timing.graceMs ?? 0, former?.graceMs ?? 0))
    if (waitMs > 0) this.pending.add({ ...IN_GRACE, waitMs }) // T10
  }

  /** This member's list for the view that it has just installed. No later message may overtake it. */
  list(own: readonly RegistryEntry[], now: Instant): readonly RegistryList[] {
    if (this.#longestWaitMs === 0) return []
    const { isInformed, isClean } = this
    const pending = this.pending.list(now)
    const length = Math.ceil(Math.max(1, own.length, pending.length) / LIST_ENTRIES_MAX)
    return Array.from({ length }, (_, index) => {
      const [from, to] = [index * LIST_ENTRIES_MAX, (index + 1) * LIST_ENTRIES_MAX]
      const part = { own: own.slice(from, to), pending: pending.slice(from, to) }
      return { kind: 'registry-list', ...part, isInformed, isClean, isLast: index === length - 1 }
    })
  }

  onList(from: NodeId, { own, pending, isInformed, isClean, isLast }: RegistryList): void {
    const member = this.#members.get(from)
    if (member?.listed === undefined) return
    const isCurrent = ({ id, route }: RegistryEntry): boolean =>
      route >= (this.#failedOver.get(id) ?? 0)
    for (const entry of own.filter(isCurrent)) add(member.listed, entry)
    if (!this.isInformed) for (const entry of pending.filter(isCurrent)) this.pending.add(entry) // T6
    if (!isLast) return
    member.entries = member.listed
    member.listed = undefined
    this.#hasInformedList ||= isInformed
    if (isClean) this.#uncleanCount -= 1
    this.#listsDue -= 1
    if (this.#listsDue > 0) return
    if (!this.#hasInformedList) this.#awaitUnknown()
    if (this.#uncleanCount === 0) this.pending.filter(UNKNOWN.id, isInGrace) // T8
    this.isInformed = true
    this.#failedOver.clear()
  }

  /** A failover adds its entry and removes those of lower routes in one step (T5). */
  onAsk(from: NodeId, { what, id, route, entry }: RouteAsk): void {
    const member = this.#members.get(from)
    if (member !== undefined && entry !== undefined) add(member.entries, entry)
    if (what !== FAILOVER) return
    const stays = (one: RegistryEntry): boolean => one.route >= route
    for (const { entries, listed } of this.#members.values()) {
      filter(entries, id, stays)
      filter(listed, id, stays)
    }
    this.pending.filter(id, (one) => stays(one.entry))
    if (this.#listsDue > 0) this.#failedOver.set(id, Math.max(route, this.#failedOver.get(id) ?? 0))
  }

  onUnregister(from: NodeId, id: string, route: number): void {
    filter(this.#members.get(from)?.entries, id, (one) => one.route !== route)
  }
}

function add(entries: Entries, entry: RegistryEntry): void {
  const others = entries.get(entry.id)?.filter(({ route }) => route !== entry.route) ?? []
  entries.set(entry.id, [...others, entry])
}

function filter(
  entries: Entries | undefined,
  id: string,
  stays: (entry: RegistryEntry) => boolean,
): void {
  const rest = entries?.get(id)?.filter(stays) ?? []
  if (rest.length > 0) entries?.set(id, rest)
  else entries?.delete(id)
}
