import type { Instant, Millis } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import type { SessionCall } from '@holdfast/session'
import type {
  ClientLimits,
  KeptUses,
  LockMode,
  LockRange,
  ResourceName,
} from '@holdfast/session/internal'
import type { Belief, PurgeScope } from '../base/facts.ts'
import type { Hooks } from '../checkers/checker.ts'
import type { IsExempt } from '../checkers/exemptions.ts'
import type { Report } from '../checkers/failures.ts'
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

/** A call in flight. */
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
  /** Whether the lock outlives its session; `undefined` when an observer cannot tell. */
  persistent: boolean | undefined
  /** The granted mode, by the last event; `undefined` before the first grant. */
  granted: LockMode | undefined
  range: LockRange | undefined
  pending: PendingCall | undefined
  /** The uses of a lock that the client may keep; `undefined` after a conversion. */
  uses: KeptUses | undefined
  unlocking: boolean
  /**
   * True once the client has sent the unlock of a subtree that includes this lock. The refusal of an earlier
   * unlock then does not restore it.
   */
  goesWithTree?: true
}

export interface ClientSetup {
  readonly name: string
  readonly random: Random
  readonly clockRate: number
  readonly clockOffsetMs: Millis
  readonly limits: ClientLimits
  /**
   * As the option of `connect`. With 0 the client runs beside its nodes, which see its death. So does one with
   * `undefined`, whose sessions cannot fail over.
   */
  readonly outliveMs?: Millis | undefined
  /** True when the session has a keepalive thread, so that the program may block. */
  readonly hasThread: boolean
  /** True if that thread asks for no extension of the lease, as with `mayBlockMs`. */
  readonly limitsBlocks?: boolean
  /** True if the process never exits before it has delivered a `close`. */
  readonly deliversClose?: boolean
  /**
   * True if the session fails over as with 0.5.0 on either side. It asks for its extension before the `confirm`, names no
   * lease there, and relies on the offer at once.
   */
  readonly hasOlderFailover?: boolean
  /** True if the client never sends the end of a replay, although it goes on pinging. */
  readonly stallsReplays?: boolean
  /** The mean lifetime of a connection that is broken at random, ms. Default 4,000. */
  readonly connectionMs?: Millis | undefined
  /** True when a session that can fail over must keep its locks through all faults of the world. */
  readonly keepsLocks: boolean
  readonly isExempt: IsExempt
  readonly report: Report
  /** With tunnels: how late each side may notice that its connection has ended. */
  readonly tunnelMs?: Millis | undefined
  /** The longest delay in one direction between the client and a node. */
  readonly latencyMs: Millis
  /** True in the world's final phase. No connection is broken then, because its session would linger. */
  readonly isClosing: () => boolean
  readonly now: () => Instant
  readonly at: (time: Instant, action: () => void) => void
  /** Reports the client's beliefs to the checkers. */
  readonly tell: Hooks
  /** Returns `undefined` when no node accepts the connection. `node`: no other will do. */
  readonly connect: (
    label: string,
    events: ConnectionEvents,
    node?: string,
  ) => Connection | undefined
  readonly behaviour: ClientBehaviour
}

/** With `side` only the keepalive thread's pings leave during a loop, as over TLS. */
export type LoopPings = 'own' | 'side'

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
  onNoAuthority?(client: Client): void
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
  /** True while the client's session lease is valid. */
  readonly trusted: boolean
  readonly connected: boolean
  /** True when the client requests no new locks here, because the node leaves. */
  readonly retired: boolean
  readonly node: string | undefined
  /** True during a failover, from the `confirm` until the session resumes. */
  readonly isFailingOver: boolean
  readonly locks: ReadonlyMap<number, ClientLock>
  /** Keyed by call id. */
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
  /**
   * Breaks the connection to the session's current node. Call this only for a session that survives a broken
   * connection.
   */
  cut(): void
  /** Like `cut`, but neither side notices. */
  cutSilently(): void
  /**
   * Like `cut`. With true, a proxy also breaks each further connection of this session as soon as a failover
   * needs it.
   */
  breakFailovers(isOn: boolean): void
  /** The process dies. The node notices after this time, or never. */
  crash(notifyAfterMs: number | undefined): void
  /** The program's main thread stalls for this long, while its connection thread, if any, keeps running. */
  block(lengthMs: Millis): void
  /** The program makes calls in a loop for this long: it pings, but reads nothing. */
  loop(lengthMs: Millis, pings?: LoopPings): void
  /** The whole process stalls for this long, while its clock keeps running. */
  hang(lengthMs: Millis): void
  /** The machine is suspended for this long, and its monotonic clock stops. */
  suspend(lengthMs: Millis): void
  /** Sets the wall clock forward, or back. */
  stepClock(byMs: Millis): void
}
