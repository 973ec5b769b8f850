import type { EngineOutput } from '@holdfast/lock-engine'
import type { MembershipFact, RegisterRequest } from '@holdfast/membership/internal'
import type { Epoch, Incarnation, Millis, NodeName } from '@holdfast/primitives'
import type { SessionEvent } from '@holdfast/session'
import type { AwaitedSessions } from '@holdfast/session/internal'
import type { Packet, SessionNumber } from './inputs.ts'

/** An effect that the state machine's host must perform, or an event that it may report. */
export type NodeOutput =
  | RegisterRequest
  | {
      readonly kind: 'send'
      readonly to: { readonly node: NodeName; readonly address: string }
      readonly packet: Packet
    }
  /** Write this record, after all earlier ones. Answer with `stored` or `store-failed` and the same number. */
  | {
      readonly kind: 'store'
      readonly write: number
      readonly record: unknown
      /** Set when the saved state changes: whether session leases may outlive the node. */
      readonly hasSaved?: boolean
      /** True if only the field `reservations` has changed. Such writes need no order with the others. */
      readonly isLog?: boolean
    }
  | { readonly kind: 'session'; readonly session: SessionNumber; readonly event: SessionEvent }
  /** Run external fencing against this incarnation of that node. */
  | { readonly kind: 'fence'; readonly node: NodeName; readonly incarnation: Incarnation }
  | { readonly kind: 'observed'; readonly fact: NodeFact }
  /** This incarnation has ended. Its sessions were closed before. Packets of this turn may follow. */
  | {
      readonly kind: 'stopped'
      readonly why: 'left' | 'evicted' | 'halted'
      readonly reason: string
    }

/** An observation for logs, metrics, events and the simulator's trace. */
export type NodeFact =
  | { readonly kind: 'installed'; readonly epoch: Epoch; readonly members: readonly string[] }
  | { readonly kind: 'activated'; readonly epoch: Epoch }
  | { readonly kind: 'recovered'; readonly epoch: Epoch }
  /**
   * The drain period of a graceful shutdown restarts, because locks are still migrating or a client cannot
   * migrate yet. `locks`: how many its sessions have.
   */
  | { readonly kind: 'handing-over'; readonly locks: number }
  /** A program's event loop has not run for long. Its keepalive thread renews its lease. */
  | { readonly kind: 'program-blocked'; readonly program: string; readonly forMs: number }
  /** The node took `count` locks from a session. Its client may reclaim them elsewhere. */
  | { readonly kind: 'locks-lost'; readonly why: string; readonly count: number }
  /** A single-node cluster saved locks for its next incarnation, or that incarnation restored them. */
  | ({ readonly kind: 'locks-saved' } & SavedCounts)
  | ({ readonly kind: 'locks-restored' } & SavedCounts)
  /** The node takes no call, because only these voters may have the newest tickets, markers and persistent locks. */
  | { readonly kind: 'awaiting-voters'; readonly voters: readonly NodeName[] }
  /** The node takes no call yet, because it is reading a large backlog of them. */
  | { readonly kind: 'catching-up'; readonly from: readonly NodeName[]; readonly percent: number }
  | { readonly kind: 'authority-lost' }
  | { readonly kind: 'authority-regained' }
  | { readonly kind: 'membership'; readonly fact: MembershipFact }
  | { readonly kind: 'locks'; readonly fact: Extract<EngineOutput, { kind: 'observed' }>['fact'] }
  /**
   * An operator has revoked a session (`n1/3`) or a lock (`n1/3#5`). `detail` has the operator and the reason.
   */
  | {
      readonly kind: 'revoked'
      readonly target: string
      /** The name of that lock, as the command prints it. */
      readonly resource?: string
      readonly program: string
      readonly detail: string
    }
  /** A node on a store grants nothing, because it cannot connect to this peer. `help` names the options to check. */
  | {
      readonly kind: 'peer-unreachable'
      readonly node: NodeName
      readonly address: string
      readonly why: string
      readonly help: string
    }
  /** A recovery has waited for a second for sessions of lost nodes. */
  | ({ readonly kind: 'awaiting-sessions' } & AwaitedSessions)
  /** Two processes, at these addresses, use the name of one node. */
  | {
      readonly kind: 'duplicate-name'
      readonly node: NodeName
      readonly addresses: readonly string[]
    }
  | { readonly kind: 'rejected'; readonly from: NodeName; readonly reason: string }

/** How many locks survive a restart, and for how long the node keeps them. */
interface SavedCounts {
  readonly programs: number
  readonly locks: number
  readonly keptMs: Millis
}
