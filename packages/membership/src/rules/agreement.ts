/**
 * The interface that both agreement backends implement: Paxos (`by-voters/`) and an external store
 * (`by-store/`).
 */
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import type { AttachmentPort } from '../model/attachment.ts'
import type { MembershipInput } from '../model/inputs.ts'
import type { MembershipMessage, MessageOf } from '../model/messages.ts'
import type { Electorate } from '../model/quorum.ts'
import type { ProcessId, View, ViewVoter } from '../model/view.ts'
export type TimerName =
  | 'heartbeat'
  | 'election'
  | 'batch'
  | 'retry'
  | 'suspect'
  | 'ghosts'
  | 'fence'
  | 'join'
  | 'leave'
  | 'hand-over'
  | 'lease'
  | 'disk'
  | 'register'
  | 'table'

/** The store, as this process sees it. */
export interface StoreStatus {
  /** The time since the newest write that this member knows of. */
  readonly writeAgeMs: Millis | undefined
  /** When the write is this old, the member stops. */
  readonly outageMs: Millis
  /** Why the last request of this process has failed. */
  readonly failure: string | undefined
  /**
   * The nodes that may still act, and for how long. They are silent, or with `isCopy` they write to another
   * store. Without nodes: the wait before bootstrap.
   */
  readonly wait:
    | {
        readonly nodes: readonly NodeName[]
        readonly remainingMs: Millis
        readonly isCopy?: boolean
        /** True when the store may have lost writes, so that nodes outside the record may act, too. */
        readonly mayLackWrites?: boolean
      }
    | undefined
}

/** What an agreement backend adds to a heartbeat. */
export interface HeartbeatPart {
  readonly fields: Pick<
    MessageOf<'heartbeat'>,
    | 'leading'
    | 'poll'
    | 'outstanding'
    | 'hasNoStore'
    | 'lacked'
    | 'serial'
    | 'timeline'
    | 'confirmed'
  >
  /** Nodes outside the view that get the heartbeat, too. */
  readonly alsoTo: readonly NodeName[]
}

/**
 * An agreement backend. The common rules call these functions. The backend calls `learn` for each decided
 * view, and starts its activation.
 */
export interface Agreement<Own> {
  /** The nodes that grant leases in the latest view, with their votes. */
  electorate(state: Own): Electorate
  /** True when that node of the electorate is reachable. */
  hears(state: Own, node: NodeName): boolean
  /** Only a `leader` plans views, and admits other processes. */
  role(state: Own): 'follower' | 'pre-candidate' | 'candidate' | 'leader'

  /** The nodes that this process asks for admission, beside those of its newest view. */
  contacts(state: Own): readonly NodeName[]
  /** Returns true when the join request to that node must wait, as for a write visibility probe. */
  holdsJoin?(state: Own, node: NodeName): boolean
  /** Returns true for a message that the common rules must not get. */
  screen?(state: Own, from: ProcessId, message: MembershipMessage): boolean
  /** The store's status, if there is a store. */
  status?(state: Own, now: Instant): StoreStatus
  attachment?(state: Own): AttachmentPort
  /** See `Membership`. */
  extensionLimit?(state: Own, view: View): Instant
  extensionsEndAt?(state: Own, view: View, goneAt: Instant): Instant

  /** The view that this process would propose now; `undefined` when there is nothing to change, or another process leads. */
  plan(state: Own, base: View): View | undefined
  /** The voters of the view after `base`. */
  votersAfter(state: Own, base: View, mayChange: boolean): readonly ViewVoter[]
  propose(state: Own, base: View, next: View): void

  mayInstall(state: Own, view: View): boolean
  /** Called when `view` has replaced `before` as the newest view. */
  adopt(state: Own, before: View | undefined, view: View): void
  /** Called after `adopt`, unless the view has ended this process. */
  settle(state: Own, view: View): void

  heartbeatPart(state: Own, view: View): HeartbeatPart
  /** True when this grant counts toward the lease. */
  isSupporter(state: Own, from: ProcessId, message: MessageOf<'support'>): boolean

  /** The cluster that this process belongs to, or wants to join. */
  clusterId(state: Own): string | undefined
  /** Handles a message of another cluster with the same name. */
  onSameNameCluster(state: Own, from: ProcessId, message: MembershipMessage): void
  /** Gets each message of the own cluster, after the common rules. */
  receive(state: Own, from: ProcessId, message: MembershipMessage): void
  /** Gets the inputs that the common rules do not know, `clock-jumped`, and all inputs after the end of the process. */
  take(state: Own, input: MembershipInput): void
  onTimer(state: Own, timer: TimerName): void
  /** Called after each input. */
  watch(state: Own): void
}
