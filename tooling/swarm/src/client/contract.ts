import type { Instant, Millis, Random } from '@holdfast/primitives'
import type {
  ClientLimits,
  LockMode,
  LockRange,
  ResourceName,
  SessionCall,
} from '@holdfast/session'
import type { KeptUses } from '@holdfast/session/internal'
import type { Belief, PurgeScope } from '../base/facts.ts'
import type { Hooks } from '../checkers/checker.ts'
import type { IsExempt } from '../checkers/exemptions.ts'
import type { Connection, ConnectionEvents } from './connection.ts'

type Call<Kind> = Extract<SessionCall, { readonly kind: Kind }>

export interface PendingCall {
  readonly call: number
  readonly kind: 'request' | 'adopt' | 'convert'
  readonly mode: LockMode
  /** The call's `persistent`, which takes effect when the call is granted or queued. */
  readonly persistent: boolean | undefined
  /** True when the client may use the lock several times. */
  readonly keep?: boolean | undefined
  /** True when the client gets blocking notices. Without them it keeps no unused lock. */
  readonly notify?: boolean
  readonly calledAt: Instant
  cancelling: boolean
}

/** A call without an answer. */
export interface OpenCall {
  readonly kind: string
  readonly since: Instant
  readonly purge?: PurgeScope
  readonly subtree?: UnlockOptions['subtree'] | undefined
  /** The locks that end with the lockspace. */
  readonly dropped?: readonly ClientLock[]
}

/** A lock as its client sees it, from the request until the lock is gone. */
export interface ClientLock {
  readonly lock: number
  readonly resource: ResourceName
  readonly belief: Belief

  readonly parent: ClientLock | undefined
  readonly useValue: boolean
  /** Whether the lock stays when its session ends; `undefined` when nobody outside can tell. */
  persistent: boolean | undefined
  /** The granted mode, by the last event; `undefined` before the first grant. */
  granted: LockMode | undefined
  range: LockRange | undefined
  pending: PendingCall | undefined
  /** The uses of a lock that the client may keep; `undefined` after a conversion. */
  uses: KeptUses | undefined
  unlocking: boolean
  /** True once the client has called for the unlock of a subtree with this lock. No earlier refusal gives it back then. */
  goesWithTree?: true
}

export interface ClientSetup {
  readonly name: string
  readonly random: Random
  readonly clockRate: number
  readonly clockOffsetMs: Millis
  readonly limits: ClientLimits
  /** For how long the locks outlive a broken connection. `undefined`: the sessions of the client cannot move. */
  readonly outliveMs?: Millis | undefined
  /** True when a thread has the connections, so that the program may block. */
  readonly hasThread: boolean
  /** The average life of a connection that is cut at random, ms. Default 4,000. */
  readonly connectionMs?: Millis | undefined
  /** True when no fault of the world may cost the locks of a session that can move. */
  readonly keepsLocks: boolean
  readonly isExempt: IsExempt
  /** With tunnels: how late each side may hear that its connection has ended. */
  readonly tunnelMs?: Millis | undefined
  /** The longest delay in one direction between the client and a node. */
  readonly latencyMs: Millis
  /** True at the end of the world. No connection is cut then, because its session would stay for a while. */
  readonly isClosing: () => boolean
  readonly now: () => Instant
  readonly at: (time: Instant, action: () => void) => void
  /** The checkers hear what the client believes. */
  readonly tell: Hooks
  /** Returns `undefined` when no node accepts the connection. */
  readonly connect: (label: string, events: ConnectionEvents) => Connection | undefined
  readonly behaviour: ClientBehaviour
}

/** What a client does with its session. The client calls these functions when it may act. */
export interface ClientBehaviour {
  onOpened(client: Client): void
  onGranted(client: Client, lock: ClientLock): void
  onBlocking(client: Client, lock: ClientLock, mode: LockMode): void
  /** The call of the lock was denied, and the lock has no other open call. */
  onDenied(client: Client, lock: ClientLock): void
  /** An unlock of the lock was refused. */
  onKept?(client: Client, lock: ClientLock): void
  onEnded(client: Client): void
  /** The client's node leaves the cluster. */
  onLeaving?(client: Client): void
  /** The client's node cannot grant locks, so the session is not open yet. */
  onPowerless?(client: Client): void
}

interface OfClient {
  readonly parent?: ClientLock
}

export type RequestOptions = Omit<Call<'request'>, 'kind' | 'call' | 'lock' | 'parent'> & OfClient
export type AdoptOptions = Omit<Call<'adopt'>, 'kind' | 'call' | 'lock' | 'parent'> & OfClient

/** `value` is written in the cases of the conversion table, when the lock uses the value block. */
export type ConvertOptions = Omit<Call<'convert'>, 'kind' | 'call' | 'lock' | 'useValue'> & {
  readonly value: Uint8Array
}

export type UnlockOptions = Omit<Call<'unlock'>, 'kind' | 'call' | 'lock'>
export type CancelOptions = Omit<Call<'cancel'>, 'kind' | 'call' | 'lock'>
export type OpenSpaceOptions = Omit<Call<'open-space'>, 'kind' | 'call'>
export type LeaveSpaceOptions = Omit<Call<'leave-space'>, 'kind' | 'call'>
export type PurgeOptions = Omit<Call<'purge'>, 'kind' | 'call'>

export interface Client {
  readonly name: string
  /** True while the client may trust its locks. */
  readonly trusted: boolean
  readonly connected: boolean
  /** True when the client requests no new locks here, because the node leaves. */
  readonly retired: boolean
  readonly node: string | undefined
  /** True from a `confirm` until the session goes on. */
  readonly isMoving: boolean
  readonly locks: ReadonlyMap<number, ClientLock>
  /** By their numbers. */
  readonly openCalls: ReadonlyMap<number, OpenCall>
  open(): boolean
  /** Requests a lock, and returns it at once. */
  request(options: RequestOptions): ClientLock
  adopt(options: AdoptOptions): ClientLock
  convert(lock: ClientLock, options: ConvertOptions): void
  unlock(lock: ClientLock, options: UnlockOptions): void
  /** Ends the use of a lock but keeps the lock, and the belief in it. Returns false when the client has to unlock it instead. */
  rest(lock: ClientLock): boolean
  /** Starts a new use of a kept lock. Returns false when the lock cannot be used. */
  useAgain(lock: ClientLock): boolean
  cancel(lock: ClientLock, options?: CancelOptions): void
  openSpace(options: OpenSpaceOptions): void
  leaveSpace(options: LeaveSpaceOptions): void
  purge(options: PurgeOptions): void
  /** Runs the action after the delay, if the session still lives and the process runs then. */
  later(delayMs: Millis, action: () => void): void
  /** Cancels the waiting calls, and closes the session as soon as it holds no lock. */
  retire(): void
  /** Closes the session with a call. */
  close(): void
  /** Breaks the connection of the present route. Call this only for a session that outlives its connection. */
  cut(): void
  /** Like `cut`. With true a proxy also ends each further connection of this session, as soon as a move needs it. */
  breakMoves(isOn: boolean): void
  /** The process dies. The node hears of it after this time, or never. */
  crash(tellAfterMs: number | undefined): void
  /** The main thread of the program stands still for this long, while the thread of its connection runs, if it has one. */
  block(lengthMs: Millis): void
  /** The process stands still for this long, while its clock goes on. */
  hang(lengthMs: Millis): void
  /** The machine sleeps for this long, and its clock stands still. */
  suspend(lengthMs: Millis): void
  /** Sets the wall clock forward, or back. */
  stepClock(byMs: Millis): void
}
