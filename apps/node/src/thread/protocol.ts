/**
 * The calls between a program and the worker thread of its node.
 *
 *     program's thread       node's thread
 *     threaded-node.ts  <->  serve-node.ts        start, stop, status, events
 *     program-ports.ts  <->  thread-sessions.ts   sessions
 *     program-store.ts  <->  thread-store.ts      the store
 *
 * Invariant: the program relies on a lock only during its session lease, as a remote client does. It may be
 * running while its node stops, restarts or crashes, and learns of that only later.
 */
import type { MessagePort } from 'node:worker_threads'
import type { MemberDialing, WatchRequest } from '@holdfast/client/internal'
import type { NodeStatus } from '@holdfast/session/internal'
import type { Store } from '@holdfast/store'
import type { StoreSpec } from '@holdfast/store/internal'
import type { ProofOfDeath } from '@holdfast/store/register'
import type { NodeEvent } from '../options/events.ts'
import type { NodeOptions, NodeTls } from '../options/options.ts'
import type { Node, StartEnd } from '../run/node.ts'
import type { CloneableError } from './cloneable.ts'
import type { Rpc } from './rpc.ts'

export type StoreMethod =
  'check' | 'noteStart' | 'read' | 'timeline' | 'swap' | 'readRows' | 'swapRows'

export interface StoreOutline
  extends Pick<Store, 'description' | 'host' | 'defaultOutageMs' | 'writeLimit'> {
  /** The optional methods that the store has. */
  readonly has: Readonly<Record<'place' | 'noteStart' | 'timeline' | 'rows', boolean>>
}

export interface StartRequest {
  readonly options: Partial<Omit<NodeOptions, 'store' | 'fence' | 'onEvent'>>
  readonly store: StoreOutline | undefined
  readonly hasFence: boolean
  /** A test runner may give the program another `process.env` than the one that a thread inherits. */
  readonly env: NodeJS.ProcessEnv
}

export type Started = Pick<Node, 'name' | 'address' | 'httpAddress'>

interface ThreadApi {
  trustCas(cas: readonly string[]): void
  start(request: StartRequest): Promise<Started>
  status(): Promise<NodeStatus>
  leave(permanent: boolean, withinMs: number): Promise<void>
  renewTls(tls: NodeTls): Promise<void>
  reloadAccess(): Promise<void>
  close(): Promise<void>
  /**
   * The program exits: it has dropped its locks, and blocks meanwhile. The thread may use its store, or else `spec`,
   * for `storeMs`.
   */
  exit(storeMs: number, spec: StoreSpec | undefined): Promise<void>
  /** The same for a node on the program's event loop. This thread runs no node then. */
  publishDeaths(storeMs: number, spec: StoreSpec, proof: ProofOfDeath): Promise<void>
  /** Resolves with true if the session may open links. */
  openSession(session: number): Promise<boolean>
  reach(node: string): Promise<MemberDialing>
  /** `port` is that of the request. */
  watch(request: Omit<WatchRequest, 'port'>, port: MessagePort): void
  /** The program is ready for the session's events. */
  listen(session: number): void
  calls(session: number, frame: string): void
  closeSession(session: number): void
}

interface ProgramApi {
  loaded(): void
  ping(): void
  event(event: NodeEvent): void
  warning(warning: CloneableError): void
  stopped(end: StartEnd): void
  fence: NonNullable<NodeOptions['fence']>
  events(session: number, frame: string): void
  sessionFailed(session: number, reason: string): void
  /** The current settings of the store, or why the thread cannot open it. */
  storeSpec(): Promise<StoreSpec | string>
  storePassword(parameters: object): Promise<unknown>
  storeCall(
    id: number,
    method: StoreMethod,
    args: readonly unknown[],
  ): Promise<{ readonly value: unknown; readonly place: string | undefined }>
  abortStoreCall(id: number): void
  closeStore(): Promise<void>
}

export type ToThread = Rpc<ProgramApi, ThreadApi>
/** The node thread's end of its connection to the program. */
export type ToProgram = Rpc<ThreadApi, ProgramApi>
