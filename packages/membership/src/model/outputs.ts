/** The outputs of the membership state machine: effects for its caller to execute, and events. */
import type { Epoch, Incarnation, Millis, NodeName } from '@holdfast/primitives'
import type { DurableRecord } from './durable-record.ts'
import type { MembershipFact } from './events.ts'
import type { JournalEntry } from './journal.ts'
import type { MembershipMessage } from './messages.ts'
import type { SharedRecord } from './shared-record.ts'
import type { TableOperation } from './table.ts'
import type { ProcessId, View } from './view.ts'

/**
 * A read or compare-and-swap of the *register*, which holds the cluster's record in a store. Respond with a
 * `RegisterAnswer`.
 */
export interface RegisterRequest {
  readonly kind: 'register-request'
  readonly request: number
  /** The timeout. The state machine ignores a later response. */
  readonly withinMs: Millis
  /** How long a request to a healthy store takes at most. Default `withinMs`. */
  readonly usualMs?: Millis
  /**
   * Compare-and-swap: write `next` if the record has the stamp `expected`, or is absent for `undefined`.
   * Without `swap`, only read.
   */
  readonly swap?: { readonly expected: string | undefined; readonly next: SharedRecord }
  /** An operation on the attachment's table, in place of one on the record. A read finds what `Store.readRows` returns. */
  readonly table?: TableOperation
  /** Write only if the store is still on this timeline, taken from its last response. */
  readonly timeline?: string | undefined
  /** Entries to add to the journal, which the response should then carry. Ignoring this only makes waits longer. */
  readonly journal?: readonly JournalEntry[]
  /** The requesting process. */
  readonly by?: ProcessId
  /** That process's membership, while it has one: its cluster, and `founded + epoch` of its view. */
  readonly seat?: { readonly clusterId: string; readonly era: number }
  /** That member's view, and the sequence number of the latest acknowledged write that it knows of. */
  readonly known?: { readonly view: View; readonly serial: number }
}

/** An output of the state machine: an effect for the caller to execute, or an event to log. */
export type MembershipOutput =
  | RegisterRequest
  | {
      readonly kind: 'send'
      /** `address` is the node's name when its address is not known. */
      readonly to: { readonly node: NodeName; readonly address: string }
      readonly message: MembershipMessage
    }
  /** Write this record in place of the last one. At most one write runs at a time. */
  | { readonly kind: 'store'; readonly write: number; readonly record: DurableRecord }
  /** A newer view is installed. Views come in increasing epoch order, and some may be skipped. */
  | { readonly kind: 'installed'; readonly view: View }
  /**
   * The installed view is active: this process may take over the work of departed members. At most once per
   * view.
   */
  | { readonly kind: 'activated'; readonly epoch: Epoch }
  /**
   * The cluster has removed this process, so everything that it had is void. This incarnation has ended.
   */
  | { readonly kind: 'evicted'; readonly reason: string }
  /** The process has left as its caller asked. This incarnation has ended. */
  | { readonly kind: 'left' }
  /**
   * The process cannot continue: a bad record, a failed disk or invalid options. This incarnation has ended.
   */
  | { readonly kind: 'halted'; readonly reason: string }
  /**
   * Ask the external fence to stop that process, and answer with `fenced` or `fence-failed`. The view waits
   * for the fence.
   */
  | { readonly kind: 'fence'; readonly node: NodeName; readonly incarnation: Incarnation }
  /** The result of an admin command. `fault` is the error message; absent on success. */
  | { readonly kind: 'ordered'; readonly number: number; readonly fault?: string }
  | { readonly kind: 'observed'; readonly fact: MembershipFact }
