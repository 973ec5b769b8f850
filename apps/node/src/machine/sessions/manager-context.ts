/** The interface through which the session manager uses the rest of the node. */
import type { LockEngine } from '@holdfast/lock-engine'
import type { EngineCall } from '@holdfast/lock-engine/internal'
import type { Membership } from '@holdfast/membership'
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import type { Extension, ExtensionNote, Route, Routes } from '@holdfast/recovery/internal'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import type { SessionNumber } from '../model/inputs.ts'
import type { HostLimits, NodeLimits } from '../model/options.ts'
import type { Outbox } from '../peers/outbox.ts'

export type SessionQuery = Extract<SessionCall, { readonly kind: 'query' }>
/** Admin calls that change state. */
export type AdminCall = Extract<SessionCall, { readonly kind: 'order' | 'revoke' }>
export type CloseReason = Extract<SessionEvent, { readonly kind: 'closed' }>['reason']

/** The node components that the session manager depends on. */
export interface SessionManagerContext {
  readonly self: NodeName
  readonly limits: NodeLimits & HostLimits
  readonly engine: LockEngine
  readonly outbox: Outbox
  /** True when the lock engine may get a call now. */
  takesCalls(): boolean
  /** The remaining time of the node's lease, in ms; 0 if it may not act. */
  authorityMs(now: Instant): number
  /** Why the node's lease is about to expire, if a more specific cause than quorum loss is known. */
  threat(now: Instant): string | undefined
  readonly routes: Routes
  readonly membership: Membership
  readonly idOf: ((secret: string) => string) | undefined
  /** False while a leaving node should first hand its trees over, so that no replay keeps them closed. */
  mayFailOver(now: Instant): boolean
  /**
   * True while a saved session of the previous incarnation has not returned. It has no other node, so it must
   * be accepted even during shutdown. But not after the drain period: nothing is saved then, and its lease would run out.
   */
  awaitsSessions(): boolean
  onServing(id: string): void
  /** The client has sent `close`. */
  onGivenUp(id: string): void
  /** How much the rate of any clock may differ from real time, as the cluster has agreed. */
  rho(): number
  /** The remaining drain period, in ms. `undefined` unless the node is shutting down. */
  leavesIn(now: Instant): Millis | undefined

  /** True if the node may save locks for its next incarnation. */
  readonly saves: boolean
  /** Gives a call to the lock engine. */
  execute(session: SessionNumber, call: EngineCall, now: Instant): void
  reserve(
    session: SessionNumber,
    call: Extract<SessionCall, { readonly kind: 'reserve' | 'unreserve' }>,
    now: Instant,
  ): void
  /** True if the disk of a single node has the session. */
  isSaved(id: string): boolean
  readonly note: ExtensionNote
  /** The longest extended lease that may be offered now. */
  maxExtendedMs(now: Instant): Millis
  /** Registers the session in the data directory of a node that has always been alone. */
  extendOnDisk(
    route: Route,
    forMs: Millis,
    onSaved: () => void,
    now: Instant,
  ): Extension | undefined
  /** True while the shutdown snapshot is being written. */
  isSaving(): boolean
  /** True after that write. The next incarnation would undo any later change to a lock. */
  hasSaved(): boolean
  answer(session: SessionNumber, query: SessionQuery, now: Instant): void
  /** Executes an admin command and responds to the session. */
  order(session: SessionNumber, order: AdminCall, now: Instant): void
}
