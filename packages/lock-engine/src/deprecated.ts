/** Deprecated types, kept for backward compatibility. */
import type { Epoch, Millis, NodeName } from '@holdfast/primitives'
import type { EngineCall, EngineEvent, LockCall, ValueBlock } from './model/messages.ts'

/**
 * A call that names no lock.
 * @deprecated Use `PlainCall` of `@holdfast/session`.
 */
export type PlainCall = Extract<
  EngineCall,
  { kind: 'purge' | 'open-space' | 'leave-space' | 'query' }
>

/**
 * A message from a session to its node.
 * @deprecated Use `SessionCall` of `@holdfast/session`, which has all current calls.
 */
export type SessionCall =
  | LockCall
  | Exclude<PlainCall, { kind: 'query' }>
  | (Extract<PlainCall, { kind: 'query' }> & { readonly what: 'status' | 'locks' })
  | { readonly kind: 'ping'; readonly call: number; readonly sent: number }
  | { readonly kind: 'close'; readonly call: number }

/**
 * A message from a node to a session.
 * @deprecated Use `SessionEvent` of `@holdfast/session`, which has all current events.
 */
export type SessionEvent =
  | Exclude<EngineEvent, { kind: 'report' }>
  | (Extract<EngineEvent, { kind: 'report' }> & { readonly status?: NodeStatus })
  | Readonly<{ kind: 'opened'; session: string; leaseMs: Millis; node: NodeName }>
  | Readonly<{ kind: 'pong'; call: number; sent: number; authorityMs: Millis }>
  | Readonly<{ kind: 'closed'; reason: LossReason | 'asked' | 'refused'; detail?: string }>

/**
 * Why a node ended a session.
 * @deprecated Use `LossReason` of `@holdfast/session`.
 */
export type LossReason =
  | 'session-expired'
  | 'authority-lost'
  | 'node-evicted'
  | 'node-stopped'
  | 'revoked'

/**
 * The state of a node and of its cluster.
 * @deprecated Use `NodeStatus` of `@holdfast/session`.
 */
export interface NodeStatus {
  readonly node: NodeName
  readonly state: 'joining' | 'member' | 'frozen' | 'leaving' | 'witness' | 'left' | 'evicted'
  readonly epoch: Epoch
  readonly active: boolean
  readonly leader?: NodeName
  readonly members: readonly MemberReport[]
}

/**
 * A member of the cluster.
 * @deprecated Use `MemberReport` of `@holdfast/session`.
 */
export interface MemberReport {
  readonly node: NodeName
  readonly id: number
  readonly joined: Epoch
  readonly address: string
  readonly votes: number
  readonly state: 'member' | 'suspect' | 'leaving' | 'drained'
}

/**
 * The value block of a resource.
 * @deprecated Use `ValueBlock`.
 */
export type ValueCopy = ValueBlock
