/** The state that only agreement by a store has. */
import type { Epoch, Instant, Millis, NodeName } from '@holdfast/primitives'
import { invariant } from '@holdfast/primitives/internal'
import type { SharedRecord } from '../model/shared-record.ts'
import type { StoreTiming } from '../model/store-timing.ts'
import type { ProcessId, StoreTerms, View } from '../model/view.ts'
import type { State } from '../rules/state.ts'
import type { AttachmentState } from './attachment/state.ts'
export interface StoreState extends State {
  /** The durations configured for this process. */
  readonly given: StoreTiming
  readonly register: Register
  readonly outage: Outage
  readonly succession: Succession
  readonly ghosts: GhostWatch
  readonly deaths: Deaths
  /** See `shared-waits.ts`. */
  readonly events: Map<string, Instant>
  readonly timeline: Timeline
  readonly attachment: AttachmentState
  visibility: WriteVisibility
}

/** See `timeline.ts` and `failover.ts`. */
interface Timeline {
  /** The timeline of the last read, and when this process first saw it. */
  seen: string | undefined
  since: Instant
  /** The store's last failover was before this instant. */
  failoverAt: Instant
  /** Set once this member has committed to taking its next view only from that timeline. */
  confirmed: { readonly id: string; readonly at: Instant } | undefined
  /** What each member has last reported in this view. */
  readonly reports: Map<NodeName, Readonly<Record<'seen' | 'confirmed', string | undefined>>>
  /** The last warning, so that it is logged once. */
  warning: string | undefined
}

/** What this process knows of the stored record, and the state of its requests. */
interface Register {
  requests: number
  /** The request in flight. There is at most one. */
  open: OpenRequest | undefined
  askedAt: Instant
  /** How long the last request took, or ran until its timeout. */
  lastTookMs: Millis
  /** True if the last request was a write, and the store has acknowledged it. */
  hasWritten: boolean
  /** When the store last answered late, or after a failure. */
  troubledAt: Instant
  /** The end of the backoff after a failed request. */
  notBefore: Instant
  found: FoundRecord | undefined
  failure: FailedRequest | undefined
  /** The view that this leader writes next. */
  proposal: View | undefined
}

/** The last request that failed. */
interface FailedRequest {
  readonly reason: string
  readonly isOfWrite: boolean
  /** True if the store has answered it, but another member's write came first. */
  readonly isAnswered: boolean
  readonly askedAt: Instant
}

export interface OpenRequest {
  readonly number: number
  /** `undefined` after a jump of the clock. */
  sentAt: Instant | undefined
  readonly until: Instant
  /** `undefined` for a read. */
  readonly next: SharedRecord | undefined
  /** What this member knew to be written when it sent the request. `undefined` for a non-member. */
  readonly known: KnownWrite | undefined
  /** The processes that wait for this write. */
  readonly probers: readonly Prober[]
}

/** A view of this member, and the sequence number of a write. */
export interface KnownWrite {
  readonly view: View
  readonly serial: number
}

export type Prober = ProcessId & { readonly address: string }

/** See `write-visibility.ts`. All fields refer to one cluster. */
interface WriteVisibility {
  /** True once this process has read a fresh write of the members, or has written a view with itself. */
  isProven: boolean
  /** The sequence number in the leader's reply to this process's probe. */
  awaited: { readonly serial: number; readonly at: Instant } | undefined
  /** When the last such reply arrived, or the last refusal that stands for one. */
  answeredAt?: Instant
  /** When the first such refusal arrived. */
  refusedAt?: Instant
  /** When the last message from a member arrived, while visibility is unproven. */
  heardAt: Instant | undefined
  /** The sequence number of the latest acknowledged write known to this process. */
  serial: number
  /** True when the writer of the last record knew the store by another address. */
  isForeign: boolean
  /** True once this process has seen one record of the cluster follow another. */
  seesWrites: boolean
  /** Set when an extra read is due. */
  readAt: Instant | undefined
  /** Present while the store of this member lacks a write. */
  behind: Behind | undefined
  /**
   * The members that are behind, each with the sequence number of the latest write that it failed to find.
   */
  readonly lackedBy: Map<NodeName, number>
  /** The processes that wait for the next write of this leader. */
  readonly probers: Map<NodeName, Prober>
}

interface Behind {
  readonly since: Instant
  /** The first write that the store lacked. A lagging store eventually returns it; a copy never does. */
  readonly owed: KnownWrite
  /** The sequence number of the latest write that this member failed to find. */
  readonly lacked: number
}

/** The human-readable reason why a member that is behind cannot use its store. */
export const BEHIND =
  "the store lacks the members' newest write, as a copy or a restored backup does"

export function initialVisibility(): WriteVisibility {
  return {
    isProven: false,
    isForeign: false,
    seesWrites: false,
    awaited: undefined,
    heardAt: undefined,
    serial: 0,
    readAt: undefined,
    behind: undefined,
    lackedBy: new Map(),
    probers: new Map(),
  }
}

/** See `dead-processes.ts`. */
interface Deaths {
  /** The deaths of processes on which no session lease rests. */
  withoutClients: Set<string>
  /** The highest era in which a process of this machine has been a member. */
  era: number
  /** See `../register/former-membership.ts`. */
  lacksWrites: boolean
  formerCluster: FormerCluster | undefined
  /** Since when this host has known, and has watched, a record that may be a backup of its former cluster. */
  formerSince: { readonly known: Instant; readonly watched: Instant } | undefined
  /** Since when this host has watched the record (`../register/last-seen.ts`). */
  watchedSince?: Instant
  /** When a process of this machine began to write the record that was found last. */
  writtenAt: Instant | undefined
}

/** The record that this process has seen last. */
export interface FoundRecord {
  readonly record: SharedRecord | undefined
  /** When this process first saw its stamp. */
  readonly since: Instant
  /** True when this process has seen another stamp before. */
  readonly isChange: boolean
}

/** See `outage.ts`. */
interface Outage {
  /** The start of the newest acknowledged write that this process knows of, or an earlier instant. */
  writtenAt: Instant | undefined
  /** When this process sent the latest heartbeat that each member has granted in this view. */
  readonly grantedAt: Map<NodeName, Instant>
  /** When it sent the latest heartbeat since which all members of one view have granted. */
  allGrantedAt: Instant
  /** No lease of this process runs past this instant. */
  ceiling: Instant
}

/** See `leader-choice.ts` and `plan.ts`. */
interface Succession {
  /** The members that have reported that their requests fail. */
  readonly withoutStore: Set<NodeName>
  /** Set while this leader would evict more than half of the members. Has the time of the store's next answer. */
  outnumbered: { answeredAt?: Instant } | undefined
  /** When this leader saw the first final leave message in this view, and polled the members. */
  polledAt: Instant | undefined
}

/** See `ghosts.ts`. */
interface GhostWatch {
  /** When the reported lease grants to each ghost expire. */
  readonly grantedUntil: Map<string, Instant>
  /** When this process last installed a view with a new ghost. */
  evictedAt: Instant
  /** When it first saw that half of each view before its admission had installed a later one. */
  halfMovedAt: Instant | undefined
  /** The newest epoch known to have been active, and when this process learned that. */
  active: { readonly epoch: Epoch; readonly since: Instant }
  /** Present while the view waits for a write that begins at this instant or later. */
  writeDueAt: Instant | undefined
  /** When this process last reported a long wait. */
  reportedAt: Instant
}

/** A view's store parameters. Validation of records and messages rejects views without them. */
export function storeParametersOf({ store }: View): StoreTerms {
  invariant(store !== undefined, 'a view that a store has decided has its terms')
  return store
}

/** The durations in effect: those of the latest view, or else the configured ones. */
export function storeTiming({ memory, given }: StoreState): StoreTiming {
  return memory.view?.store ?? given
}

export function hasLease({ lease, now }: StoreState): boolean {
  return now < (lease.until ?? now)
}

/** True while the store may be a copy at a new address. The process sends nothing to the members then. */
export function mayBeRelocatedCopy({ visibility }: StoreState): boolean {
  return visibility.isForeign && !visibility.seesWrites
}

/** A cluster of this host that the record does not continue (`former-cluster.ts`). */
interface FormerCluster {
  readonly waitMs: Millis
  readonly watchedSince: Instant
  readonly knownSince: Instant
  readonly survivors: readonly ProcessId[]
  readonly isOther: boolean
}
