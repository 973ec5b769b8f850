import type { Epoch, Incarnation, Millis, NodeName } from '@holdfast/primitives'

/** An event for logs and metrics. The protocol does not depend on anyone consuming it. */
export type MembershipFact =
  | { readonly kind: 'suspect'; readonly node: NodeName; readonly silentMs: Millis }
  | { readonly kind: 'reachable'; readonly node: NodeName }
  | { readonly kind: 'leader-changed'; readonly leader: NodeName | undefined }
  /** The lease has expired. A quorum may grant it again in the same view. */
  | { readonly kind: 'lease-lost' }
  /** Less than a third of the lease is left. */
  | { readonly kind: 'jeopardy'; readonly remainingMs: Millis }
  /** The lease is long enough again after `jeopardy` or `lease-lost`. */
  | { readonly kind: 'safe' }
  /** This process stalled for `forMs`. It suspects no peer during the next heartbeat interval. */
  | { readonly kind: 'away'; readonly forMs: Millis }
  | { readonly kind: 'clock-jumped' }
  /** A write takes so long that this process does not lead. `disk-answers` reports the end of that. */
  | { readonly kind: 'disk-hangs' }
  | { readonly kind: 'disk-answers' }
  /** The store is unavailable: a request has failed. `store-answers` reports the recovery. */
  | { readonly kind: 'store-away'; readonly reason: string }
  | { readonly kind: 'store-answers' }
  /** The store violates an assumption on which the safety of locks rests. */
  | { readonly kind: 'store-unsafe'; readonly reason: string }
  /** The store takes the record, but not the table of the attachment. */
  | { readonly kind: 'attachment-failed'; readonly reason: string }
  /** The store's record was lost or stale, and this process has written the current view back. */
  | { readonly kind: 'record-put-back' }
  /**
   * These nodes may still act for `remainingMs`. Repeated while the wait lasts. They do not answer, or with `isCopy`
   * they seem to write to another store.
   */
  | {
      readonly kind: 'awaits'
      readonly nodes: readonly NodeName[]
      readonly remainingMs: Millis
      readonly isCopy?: boolean
      /** True when the store may have lost writes, so that nodes outside the record may act, too. */
      readonly mayLackWrites?: boolean
    }
  /**
   * This process has bootstrapped a cluster over the record of these members. `isCopy`: they seem to use
   * another store.
   */
  | { readonly kind: 'founded-over'; readonly nodes: readonly NodeName[]; readonly isCopy: boolean }
  | { readonly kind: 'quorum-lost'; readonly votes: number; readonly total: number }
  | { readonly kind: 'quorum-regained'; readonly votes: number; readonly total: number }
  /** A process asks for admission, but a live member or witness has its name. */
  | {
      readonly kind: 'conflict'
      readonly node: NodeName
      readonly incarnation: Incarnation
      /** The address of that member or witness, if it is known, and then that of the process. */
      readonly addresses: readonly string[]
    }
  | { readonly kind: 'rejected'; readonly from: NodeName; readonly reason: string }
  | { readonly kind: 'refused'; readonly by: NodeName; readonly reason: string }
  /** The leader can reach both members, but they cannot reach each other. */
  | { readonly kind: 'partial-partition'; readonly nodes: readonly NodeName[] }
  | { readonly kind: 'proposed'; readonly epoch: Epoch; readonly reason: string }
