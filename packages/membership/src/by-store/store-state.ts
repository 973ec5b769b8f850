/** The state that only agreement by a store has. */
import { type Epoch, type Instant, invariant, type NodeName } from '@holdfast/primitives'
import type { SharedRecord } from '../model/shared-record.ts'
import type { StoreTiming } from '../model/store-timing.ts'
import type { StoreTerms, View } from '../model/view.ts'
import type { State } from '../rules/state.ts'
export interface StoreState extends State {
  /** The lengths in the options of this process. */
  readonly given: StoreTiming
  readonly register: Register
  readonly outage: Outage
  readonly line: Line
  readonly ghosts: GhostWatch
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
  /** Since when the store returns an older record than this member's view. */
  behindSince: Instant | undefined
  failure: { readonly reason: string; readonly isOfWrite: boolean } | undefined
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
