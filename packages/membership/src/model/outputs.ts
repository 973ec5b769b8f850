import type { Epoch, Incarnation, Millis, NodeName } from '@holdfast/primitives'
import type { DurableRecord } from './durable-record.ts'
import type { MembershipFact } from './facts.ts'
import type { MembershipMessage } from './messages.ts'
import type { SharedRecord } from './shared-record.ts'
import type { ProcessId, View } from './view.ts'

/** A request to the *register*: the place of the cluster's record in a store. Answer it with a `RegisterAnswer`. */
export interface RegisterRequest {
  readonly kind: 'register-request'
  readonly request: number
  /** After this time the machine ignores the answer. */
  readonly withinMs: Millis
  /** Write `next` if the record has the stamp `expected`, or is absent for `undefined`. Without `swap`, only read. */
  readonly swap?: { readonly expected: string | undefined; readonly next: SharedRecord }
  /** Swap only if the store is still on this timeline, which its last answer has named. */
  readonly timeline?: string | undefined
  /** The process that asks. */
  readonly by?: ProcessId
  /** Present while that process is a member: its cluster, and `founded + epoch` of its view. */
  readonly seat?: { readonly clusterId: string; readonly era: number }
}

/** What the caller has to do for the machine, or may log. */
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
  /** A newer view holds. Views come in rising epoch order, and some may be skipped. */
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
   * The process cannot go on: a bad record, a failed disk or impossible options. This incarnation has
   * ended.
   */
  | { readonly kind: 'halted'; readonly reason: string }
  /**
   * Ask the external fence to stop that process, and answer with `fenced` or `fence-failed`. The view waits
   * for the fence.
   */
  | { readonly kind: 'fence'; readonly node: NodeName; readonly incarnation: Incarnation }
  /** The answer to an order. `fault` says why the cluster did not carry it out; absent when it did. */
  | { readonly kind: 'ordered'; readonly number: number; readonly fault?: string }
  | { readonly kind: 'observed'; readonly fact: MembershipFact }
