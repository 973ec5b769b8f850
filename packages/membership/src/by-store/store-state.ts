/** The state that only agreement by a store has. */
import type { Epoch, Instant, NodeName } from '@holdfast/primitives'
import { invariant } from '@holdfast/primitives/internal'
import type { SharedRecord } from '../model/shared-record.ts'
import type { StoreTiming } from '../model/store-timing.ts'
import type { ProcessId, StoreTerms, View } from '../model/view.ts'
import type { State } from '../rules/state.ts'
export interface StoreState extends State {
  /** The lengths in the options of this process. */
  readonly given: StoreTiming
  readonly register: Register
  readonly outage: Outage
  readonly line: Line
  readonly ghosts: GhostWatch
  readonly deaths: Deaths
  readonly timeline: Timeline
  sight: Sight
}

/** See `timeline.ts` and `failover.ts`. */
interface Timeline {
  /** The timeline of the last read, and when this process first saw it. */
  seen: string | undefined
  since: Instant
  /** The store's last failover was before this instant. */
  failoverAt: Instant
  /** Present once this member has promised to take its next view only from that timeline. */
  confirmed: { readonly id: string; readonly at: Instant } | undefined
  /** What each member has last reported in this view. */
  readonly reports: Map<NodeName, Readonly<Record<'seen' | 'confirmed', string | undefined>>>
  /** The last warning, so that it is logged once. */
  warning: string | undefined
}

/** What this process knows of the record in the store, and what it has asked. */
interface Register {
  requests: number
  /** The request that waits for its answer. There is at most one. */
  open: OpenRequest | undefined
  askedAt: Instant
  /** The end of the pause after a request that has failed. */
  notBefore: Instant
  found: Found | undefined
  /** `askedAt`: when the request was sent that has failed last. */
  failure:
    | { readonly reason: string; readonly isOfWrite: boolean; readonly askedAt: Instant }
    | undefined
  /** The view that this leader writes next. */
  proposal: View | undefined
}

export interface OpenRequest {
  readonly number: number
  /** `undefined` after a jump of the clock. */
  sentAt: Instant | undefined
  readonly until: Instant
  /** `undefined` for a read. */
  readonly next: SharedRecord | undefined
  /** What this member knew to be written when it sent the request. `undefined` without a seat. */
  readonly known: Known | undefined
  /** The processes that wait for this write. */
  readonly knockers: readonly Knocker[]
}

/** A view of this member, and the serial of a write. */
export interface Known {
  readonly view: View
  readonly serial: number
}

export type Knocker = ProcessId & { readonly address: string }

/** See `sight.ts`. All of it is about one cluster. */
interface Sight {
  /** True once this process has read a fresh write of the members, or has written a view with itself. */
  isProven: boolean
  /** The serial with which the leader has answered the knock of this process. */
  awaited: { readonly serial: number; readonly at: Instant } | undefined
  /** When a member has last spoken to this process, before its proof. */
  heardAt: Instant | undefined
  /** The serial of the newest acknowledged write that this process knows of. */
  serial: number
  /** True when the writer of the last record knew the store by another address. */
  isForeign: boolean
  /** True when the last record has displaced the cluster of which an earlier start of this process was a member. */
  isRival: boolean
  /** True once this process has seen one record of the cluster follow another. */
  seesWrites: boolean
  /** Set when a read is due out of turn. */
  readAt: Instant | undefined
  /** Present while the store of this member lacks a write. */
  behind: Behind | undefined
  /** The members that are behind, each with the serial of the newest write that it has looked for in vain. */
  readonly lackedBy: Map<NodeName, number>
  /** The processes that wait for the next write of this leader. */
  readonly knockers: Map<NodeName, Knocker>
}

interface Behind {
  readonly since: Instant
  /** The first write that the store lacked. A store that only answers late brings that write, and a copy never does. */
  readonly owed: Known
  /** The serial of the newest write that this member has looked for in vain. */
  readonly lacked: number
}

/** Why a member that is behind cannot use its store, in words for people. */
export const BEHIND =
  "the store lacks the members' newest write, as a copy or a restored backup does"

export function noSight(): Sight {
  return {
    isProven: false,
    isForeign: false,
    isRival: false,
    seesWrites: false,
    awaited: undefined,
    heardAt: undefined,
    serial: 0,
    readAt: undefined,
    behind: undefined,
    lackedBy: new Map(),
    knockers: new Map(),
  }
}

/** See `deaths.ts`. */
interface Deaths {
  /** The dead processes of this machine, and when this process first knew of each death. */
  seen: ReadonlyMap<string, { readonly at: Instant; readonly hadClients: boolean }>
  /** The highest era in which a process of this machine has been a member. */
  era: number
  /** True while a process of this machine is a member of another cluster than that of the record. */
  hasOtherCluster: boolean
  /** When a process of this machine began to write the record that was found last. */
  writtenAt: Instant | undefined
}

/** The record that this process has seen last. */
export interface Found {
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
  ceiling: Instant
}

/** See `line.ts` and `plan.ts`. */
interface Line {
  /** The members that have reported that their requests fail. */
  readonly withoutStore: Set<NodeName>
  /** Since when this leader would evict more than half of the members. */
  outnumberedSince: Instant | undefined
  /** When this leader first heard a goodbye in this view. */
  rollCallAt: Instant | undefined
}

/** See `ghosts.ts`. */
interface GhostWatch {
  /** When this process first saw each eviction. */
  seenAt: ReadonlyMap<string, Instant>
  /** The instant at which the reported promises to each ghost are over. */
  readonly promisedUntil: Map<string, Instant>
  /** The newest epoch known to have been active, and when this process learned that. */
  active: { readonly epoch: Epoch; readonly since: Instant }
  /** Present while the view waits for a write that begins at this instant or later. */
  writeDueAt: Instant | undefined
  /** When this process last reported a long wait. */
  toldAt: Instant
}

/** The store's part of a view. The checks of records and messages let no view without it through. */
export function termsOf({ store }: View): StoreTerms {
  invariant(store !== undefined, 'a view that a store has decided has its terms')
  return store
}

/** The lengths that hold now: those of the newest view, or the given ones. */
export function storeTiming({ memory, given }: StoreState): StoreTiming {
  return memory.view?.store ?? given
}

export function hasLease({ lease, now }: StoreState): boolean {
  return now < (lease.until ?? now)
}
