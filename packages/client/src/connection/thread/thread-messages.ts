/** What passes between a program and the keepalive thread. */

import type { Instant, Millis } from '@holdfast/primitives'
import type { SessionCall } from '@holdfast/session'
import type { ClientLimits, LeaseNews, NodeStatus, RouteState } from '@holdfast/session/internal'
import type { TransportModule } from '@holdfast/transport'
import type { HostRecords } from '@holdfast/transport/internal'
import type { Dialing } from '../dial.ts'
import type { LocalTokens } from '../local-tokens.ts'

/** What a request needs of a `MessagePort`. A user may not have the types of Node.js. */
interface ThreadPort {
  on(event: 'message', listener: (message: ToThread) => void): unknown
  once(event: 'close', listener: () => void): unknown
  postMessage(message: unknown): void
  close(): void
}

/** The words of a session. */
export const OWNER = 0
export const LENGTH = 1
/** How many messages the thread has posted. */
export const UPDATES = 2
/** 1 while the log has a lock or a call. */
export const HAS_LOCKS = 3
/** How often the thread has renewed the lease while the session had locks. */
export const RENEWALS = 4
export const WORDS = 5

/** Asks a thread to keep a session alive whenever its program blocks, until `port` closes. */
export interface WatchRequest {
  /** Takes `ToThread`, and gives `LeaseUpdate` and `FoundMembers`. */
  readonly port: ThreadPort
  readonly words: Int32Array
  readonly secret: string
  readonly introduction: SessionCall | undefined
  readonly limits: ClientLimits
  /** See `lastTurn`. */
  readonly turnAt: Float64Array
  readonly mayBlockMs: Millis
}

/** How the thread reaches the nodes. */
export interface Nodes {
  /** That of the session's route. */
  readonly address: string
  /** The cluster of the session; `undefined` until a node has named it. */
  readonly clusterId: string | undefined
  readonly given: readonly string[]
  /** The epoch in which the program has discovered addresses. `undefined` if the thread may use none. */
  readonly foundIn: number | undefined
  readonly dialing: Dialing
  readonly hosts: HostRecords
  readonly localTokens: LocalTokens
}

/** Asks the thread to load a transport's module, and then to close `port`. */
export interface LoadRequest {
  readonly transport: TransportModule
  readonly port: ThreadPort
}

/** The members that the thread has found. After a long block, they may be the only ones left. */
export interface FoundMembers {
  readonly kind: 'members'
  readonly status: NodeStatus
  readonly tokens: Dialing['tokens']
  readonly hosts: HostRecords
}

export interface PublishedState {
  readonly state: RouteState
  readonly version: number
  /** The program's clocks at that moment: that of the session, `sharedNow`, and the time of day. */
  readonly now: Instant
  readonly shared: Instant
  readonly wall: Millis
  /** Until when the lease has slack, by `sharedNow`. */
  readonly slackUntil: Instant
}

/** The newest value of each field counts. */
export interface ToThread {
  readonly published?: PublishedState
  readonly nodes?: Nodes
  readonly log?: Uint8Array
}

/** Its time is the program's `sharedNow`. `version`: of the state from which the thread has begun. */
export type LeaseUpdate = LeaseNews & { readonly version: number }

/** A session as the thread knows it. */
export interface Watched {
  readonly request: WatchRequest
  readonly known: ToThread
  /** The end of the longest lease that the thread has reported in earlier blocks. */
  readonly reportedUntil: Instant
  /** The program's `sharedNow`, or a little less: Bun and Deno restart that clock in each thread. */
  now(): Instant
  /** Takes the messages that have not been delivered yet. */
  catchUp(): void
}
