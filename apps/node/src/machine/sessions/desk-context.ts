import type { LockEngine } from '@holdfast/lock-engine'
import type { Membership } from '@holdfast/membership'
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import type { SessionNumber } from '../model/inputs.ts'
import type { NodeLimits } from '../model/options.ts'
import type { Outbox } from '../peers/outbox.ts'
import type { Routes } from '../routes/routes.ts'

export type SessionQuery = Extract<SessionCall, { readonly kind: 'query' }>
/** The calls with which an operator changes something. */
export type SessionOrder = Extract<SessionCall, { readonly kind: 'order' | 'revoke' }>
export type CloseReason = Extract<SessionEvent, { readonly kind: 'closed' }>['reason']

/** The parts of the node that the desk uses. */
export interface SessionDeskContext {
  readonly self: NodeName
  readonly limits: NodeLimits
  readonly engine: LockEngine
  readonly outbox: Outbox
  /** True when the lock engine may get a call now. */
  takesCalls(): boolean
  /** How long the node may still act, in ms; 0 when it may not.  */
  authorityMs(now: Instant): number
  /** Why the lease is about to end, where the node knows more than that it hears no quorum. */
  threat(now: Instant): string | undefined
  /** As `authorityMs`, for a session that can move. The grace and the list of a node that is alone add to it. */
  promiseTo(id: string, now: Instant): Millis
  readonly routes: Routes
  readonly membership: Membership
  readonly idOf: ((secret: string) => string) | undefined
  /** False while a leaving node should first hand its trees over, so that no replay keeps them closed. */
  mayMove(now: Instant): boolean
  /** True while a session of the last start is not back. It has no other node, so even a leaving one must take it. */
  awaitsSessions(): boolean
  onServing(id: string): void
  /** The program has said `close`. */
  onGivenUp(id: string): void
  /** How much the rate of any clock may differ from real time, as the cluster has agreed. */
  rho(): number
  /** How long a leaving node keeps the locks of its sessions, in ms. `undefined` while it stays. */
  leavesIn(now: Instant): Millis | undefined

  /** True for a node that may save locks for its next start. */
  readonly saves: boolean
  /** Puts the session on the list of a node that is alone. `onEnd` gets true when the disk has it. */
  save(id: string, onEnd: (isSaved: boolean, now: Instant) => void, now: Instant): void
  /** True while the disk writes the locks of a leaving node. */
  isSaving(): boolean
  /** True after that write. The next start would undo each later change of a lock. */
  hasSaved(): boolean
  answer(session: SessionNumber, query: SessionQuery, now: Instant): void
  /** Carries out an operator's order, and answers the session. */
  order(session: SessionNumber, order: SessionOrder, now: Instant): void
}
