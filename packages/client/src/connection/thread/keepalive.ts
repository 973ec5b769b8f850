/** A program's link to the keepalive thread, which renews its leases while its event loop is blocked. */

import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import type { Instant, Millis } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import type { RoutedOptions, RouteState, StandInNews } from '@holdfast/session/internal'
import { LONG_BLOCK_MS } from '@holdfast/session/internal'
import { sharedNow, timeOfDay } from '@holdfast/transport/timers'
import { type Dial, type Dialing, dialOnce } from '../dial.ts'
import type { Keepalive, KeepaliveLink } from '../keepalive-contract.ts'
import type { PortWithToken } from '../token-reporting.ts'
import { ProgramMemory } from './session-memory.ts'
import { shareCas, threadPort } from './start-thread.ts'
import {
  type LeaseUpdate,
  type Nodes,
  RENEWALS,
  SESSIONS_WITH_LOCKS,
  type SharedSessionParts,
  type ToThread,
  UPDATES,
  type WatchRequest,
} from './thread-messages.ts'

/** How often the thread gets the newest token and addresses. */
const NODES_MS: Millis = 2_000
const NOTHING: readonly never[] = []

interface RedialablePort extends PortWithToken {
  readonly dialing?: Dialing
  clusterId?(): string | undefined
}

/** Dials as `dialOnce` does, and lets the thread do the same later. */
export const dialForThread: Dial = async (addresses, dialing, signal) => {
  const { port, at } = await dialOnce(addresses, dialing, signal)
  return { port: { ...port, dialing } as RedialablePort, at }
}

interface KeepaliveSettings extends Pick<Nodes, 'given'> {
  readonly mayBlockMs: Millis
  /** The discovered addresses. Absent without discovery. */
  readonly tokens: ReadonlyMap<string, string> | undefined
}

export class ThreadKeepalive implements Keepalive {
  readonly settings: KeepaliveSettings
  readonly ofProgram: Int32Array = new Int32Array(new SharedArrayBuffer(8))
  readonly turnAt: Float64Array = new Float64Array(new SharedArrayBuffer(8))
  #renewals: number | undefined = 0

  constructor(settings: KeepaliveSettings) {
    this.settings = settings
  }

  onTurn(): void {
    const now = sharedNow()
    const blockedMs = now - (this.turnAt[0] as Instant)
    // In a pause of the whole process, the thread renews nothing.
    const wasRenewed = this.ofProgram[RENEWALS] !== this.#renewals
    this.turnAt[0] = now
    this.#renewals = this.ofProgram[RENEWALS]
    if (blockedMs < LONG_BLOCK_MS || !wasRenewed) return
    const text = `this program blocked with locks.
Its event loop did not run for ${Math.round(blockedMs / 1_000)} s, so it could release none of them.
Move long synchronous work to a worker, or limit it with mayBlockMs.`
    process.emitWarning(text, 'HoldfastBlockWarning')
  }

  watch(options: RoutedOptions, route: number, portOf: PortOf): KeepaliveLink | undefined {
    const thread = threadPort()
    if (thread === undefined || options.offer === undefined) return undefined
    const { port1, port2: port } = new MessageChannel()
    const { mayBlockMs } = this.settings
    // Only watched sessions report their turns.
    if (this.ofProgram[SESSIONS_WITH_LOCKS] === 0) this.turnAt[0] = sharedNow()
    const request: WatchRequest = {
      ...{ port, ofProgram: this.ofProgram, turnAt: this.turnAt, mayBlockMs },
      ofSession: new Int32Array(new SharedArrayBuffer(12)),
      secret: options.offer.secret,
      introduction: options.introduction,
      // With a cap, a hung program keeps its locks only for the base lease beyond it.
      limits: mayBlockMs < Infinity ? { ...options.limits, sessionTimeoutMs: 0 } : options.limits,
    }
    thread.postMessage(request, [port])
    return new SessionLink({ ...request, port: port1 }, route, (connection) =>
      this.#nodesOf(portOf(connection)),
    )
  }

  #nodesOf(port: RedialablePort | undefined): Nodes | undefined {
    if (port?.dialing === undefined) return undefined
    const { tokens } = this.settings
    // Signals and callbacks cannot be sent to a thread.
    const { cluster, tls, outliveMs, members, transport } = port.dialing
    const given = members?.map(({ address }) => address) ?? this.settings.given
    const isTls = (one = ''): boolean => /^(wss|tls):/i.test(one)
    if (transport !== undefined || [port.address, ...given].some(isTls)) shareCas()
    const token = port.newestToken?.() ?? port.dialing.token
    const dialing = defined<Dialing>({
      cluster,
      token,
      tls,
      outliveMs,
      members,
      transport,
      tokens: tokens ?? new Map(),
    })
    const [address, clusterId] = [port.address ?? '', port.clusterId?.()]
    return { address, clusterId, given, follows: tokens !== undefined, dialing }
  }
}

type PortOf = (connection: number) => RedialablePort | undefined

type NodesOf = (connection: number) => Nodes | undefined

export class SessionLink extends ProgramMemory implements KeepaliveLink {
  readonly #request: SharedSessionParts
  readonly #nodesOf: NodesOf
  #told = { connection: 0, at: -Infinity }
  #updates = 0

  constructor(request: SharedSessionParts, route: number, nodesOf: NodesOf) {
    super(request, route, (log) => request.port.postMessage({ log } satisfies ToThread))
    this.#request = request
    this.#nodesOf = nodesOf
  }

  publish(state: RouteState, now: Instant): void {
    const published = { state, version: this.version, now, shared: sharedNow(), wall: timeOfDay() }
    const isKnown = state.connection === this.#told.connection && now < this.#told.at + NODES_MS
    const nodes = isKnown ? undefined : this.#nodesOf(state.connection)
    if (nodes !== undefined) this.#told = { connection: state.connection, at: now }
    this.#request.port.postMessage({ published, ...(nodes && { nodes }) } satisfies ToThread)
  }

  /** The thread's lease updates since the last call, converted to the clock of `now`. */
  readNews(now: Instant): Iterable<StandInNews> {
    const updates = Atomics.load(this.#request.ofSession, UPDATES)
    if (updates === this.#updates) return NOTHING
    this.#updates = updates
    return readLeaseUpdates(this.#request.port, now, this.confirmedVersion)
  }

  close(): void {
    this.#request.port.close()
  }
}

/** The lease updates that another thread has posted, converted to the clock of `now`. */
export function* readLeaseUpdates(
  port: MessagePort,
  now: Instant,
  fromVersion = 0,
): Iterable<StandInNews> {
  for (;;) {
    const update: LeaseUpdate | undefined = receiveMessageOnPort(port)?.message
    if (update === undefined) return
    if ((update.version ?? 0) < fromVersion) continue
    yield update.kind === 'ended' ? update : { ...update, at: now - (sharedNow() - update.at) }
  }
}
