/** The inputs of the membership state machine, including the store's responses. */
import type { Incarnation, Millis, NodeName } from '@holdfast/primitives'
import type { JournalEntry } from './journal.ts'
import type { TableSupport } from './table.ts'
import type { ProcessId } from './view.ts'

/** What the caller knows for certain about other processes of the cluster on its own machine. */
export interface Nearby {
  /**
   * The dead processes. `hadClients`: an external client may still hold a session lease from that process.
   */
  readonly dead: readonly (ProcessId & { readonly hadClients: boolean })[]
  /** The highest `founded + epoch` of a view in which a process on this machine has been a member; 0 without one. */
  readonly era: number
  /**
   * How long ago a process on this machine began to write the record in this answer. 0 when the cluster has no other
   * machine. Absent when the caller does not know.
   */
  readonly ageMs?: Millis
  /** True when the record in this answer lacks a write that a process on this machine has known of. */
  readonly lacksWrites?: boolean
  /**
   * Present when the record does not continue a cluster that had a member on this machine. That cluster has
   * stopped once the record has stayed unchanged for `waitMs`, of which `waitedMs` have passed.
   */
  readonly formerCluster?: {
    readonly waitMs: Millis
    readonly waitedMs: Millis
    /** Like `waitedMs`, but with the time in which this machine was not reading. */
    readonly knownMs?: Millis
    /** The processes of that cluster that may still run. */
    readonly survivors?: readonly ProcessId[]
    /** True if the record is not even of that cluster. */
    readonly isOther?: boolean
  }
  /**
   * Present when the record continues such a cluster, but may be a backup of it: for how long this machine has
   * known the record, and has watched it without interruption.
   */
  readonly formerWatch?: { readonly knownMs: Millis; readonly watchedMs: Millis }
  /** For how long non-members on this machine have found the record in this answer, without a break. */
  readonly watchedMs?: Millis
}

/** The response to a `RegisterRequest`. A request may also go unanswered. */
export type RegisterAnswer = {
  readonly kind: 'register-answer'
  readonly request: number
  readonly nearby?: Nearby
  /** Present if the driver executes requests with `table`. Without it, the record holds the attachment's items. */
  readonly tableSupport?: TableSupport
  /** The wall clock, in ms since 1970. Without it, the attachment does not age while no member runs. */
  readonly timeOfDay?: number
  /** The entries of the journal, if the request has asked for them. */
  readonly journal?: readonly JournalEntry[]
  /**
   * Present if a member has refused a connection of this process since the last answer. `unlisted`: its store lacks the
   * key that this process has written. `unchecked`: it could not read its store in time.
   */
  readonly refusal?: 'unlisted' | 'unchecked'
} & (
  | /** The store has replaced the record, and only a change of its timeline can undo that. */
  { readonly outcome: 'swapped' }
  /**
   * The result of a read, or of the read after a failed compare-and-swap. It may be stale. `undefined`: no
   * record.
   */
  | {
      readonly outcome: 'found'
      readonly record: unknown
      /** True when the writer of the record knew the store by another address, as after a copy. */
      readonly isForeign?: boolean
      /**
       * The store's timeline, queried after the read: up to 64 characters that change whenever it may have
       * lost writes.
       */
      readonly timeline?: string | undefined
      /** A lower bound of the time since the store's last failover. Absent when it has had none. */
      readonly failoverAgeMs?: Millis | undefined
      /** Why the store may lose writes without a change of its timeline. */
      readonly warning?: string | undefined
    }
  /** The request has failed. A compare-and-swap may have taken effect, or may still do so. */
  | { readonly outcome: 'unknown'; readonly reason: string }
)

/** An input to the state machine. */
export type MembershipInput =
  | RegisterAnswer
  | { readonly kind: 'tick' }
  /** A message from an authenticated peer. The state machine validates it. */
  | { readonly kind: 'received'; readonly from: ProcessId; readonly message: unknown }
  /** A connection from that node to this one has come up. */
  | { readonly kind: 'reached'; readonly node: NodeName }
  /** The record with this number is safe on the disk, and so are all before it. */
  | { readonly kind: 'stored'; readonly write: number }
  /** The disk failed. This process cannot vote any more, and halts. */
  | { readonly kind: 'store-failed'; readonly write: number; readonly reason: string }
  /**
   * Asks the cluster to mark this member as leaving. With `permanent` (default false) the node also gives
   * up its votes, if the others have a quorum without them.
   */
  | { readonly kind: 'leave'; readonly permanent?: boolean }
  /**
   * The caller begins to hand over all its work. No later view becomes active until `handed-over`, or until this process
   * has stopped. After `withinMs` the process leaves by itself.
   */
  | { readonly kind: 'hand-over'; readonly withinMs: Millis }
  /** Replaces this member's data in a later view. Ignored beyond 512 UTF-16 units. */
  | { readonly kind: 'publish'; readonly data: string }
  /** All work is handed over. This process stops acting now, and then sends its final leave message. */
  | {
      readonly kind: 'handed-over'
      /** True if the caller knows that no member, present or former, has granted an extension that is still valid. */
      readonly noExtensions?: boolean
    }
  /** With a store: the process is about to exit. It halts, and tells the members not to wait for it. */
  | {
      readonly kind: 'exit'
      /** False if nothing outside the process has relied on its lease, so that nobody waits for that. Default true. */
      readonly hadClients?: boolean | undefined
    }
  /**
   * Opaque strings from the layer above, for the next view. They replace earlier proposals that no view
   * includes yet. Ignored when this process is not a member, or when they exceed the limits.
   */
  | { readonly kind: 'propose'; readonly notes: readonly string[] }
  /**
   * An admin command, such as `remove n3`. One `ordered` output with the same number answers it, unless this
   * process stops first.
   */
  | { readonly kind: 'order'; readonly number: number; readonly order: string }
  /**
   * The caller's clock guard has noticed a suspend, or a forward step of the wall clock. The lease ends `lostMs`
   * earlier, by default at once. No peer is suspected for a while.
   */
  | { readonly kind: 'clock-jumped'; readonly lostMs?: Millis }
  /** The caller cannot work with that node any more, for example because its link is full. */
  | { readonly kind: 'unreachable'; readonly node: NodeName }
  /**
   * The external fence has confirmed that the process can do no harm any more. `withClients`: nor can any
   * client of it, on whatever machine.
   */
  | {
      readonly kind: 'fenced'
      readonly node: NodeName
      readonly incarnation: Incarnation
      readonly withClients?: boolean
    }
  /** The external fence could not confirm it. The state machine retries with backoff. */
  | {
      readonly kind: 'fence-failed'
      readonly node: NodeName
      readonly incarnation: Incarnation
    }
