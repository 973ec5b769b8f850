/** A program's link to the keepalive thread, which renews its leases while its event loop is blocked. */

import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import type { Instant, Millis } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import type { LeaseNews, RoutedOptions, RouteState } from '@holdfast/session/internal'
import { LONG_BLOCK_MS, slackUntil } from '@holdfast/session/internal'
import type { TransportModule } from '@holdfast/transport'
import { adoptHosts, knownHosts } from '@holdfast/transport/internal'
import { sharedNow, timeOfDay } from '@holdfast/transport/timers'
import { resolveAhead } from '@holdfast/transport-ws/internal'
import { type Dial, type Dialing, dialOnce } from '../dial.ts'
import { withFreshCa, withLastCa } from '../fresh-ca.ts'
import type { Keepalive, KeepaliveLink } from '../keepalive-contract.ts'
import { knownLocalTokens } from '../local-tokens.ts'
import type { OtherNodes } from '../node-discovery.ts'
import type { PortWithToken } from '../token-reporting.ts'
import { lastTurn } from './last-turn.ts'
import { ProgramMemory } from './session-memory.ts'
import { shareCas, threadPort } from './start-thread.ts'
import {
  type FoundMembers,
  type LeaseUpdate,
  type LoadRequest,
  type Nodes,
  RENEWALS,
  type ToThread,
  UPDATES,
  type WatchRequest,
  WORDS,
} from './thread-messages.ts'

/** How often the thread gets the newest token and addresses. */
const NODES_MS: Millis = 2_000
/** How often host names are resolved and the CA file is read, so that a failover has recent values to fall back on. */
const REFRESH_MS: Millis = 30_000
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
  /** Absent without discovery. */
  readonly others: OtherNodes | undefined
}

/** Resolves when the thread has loaded the module or has failed. After the first lock, its files may be gone. */
export async function loadInThread(transport: TransportModule): Promise<void> {
  const thread = threadPort()
  if (thread === undefined) return
  const { port1, port2: port } = new MessageChannel()
  thread.postMessage({ transport, port } satisfies LoadRequest, [port])
  // Only a port that listens for messages keeps the process alive.
  await new Promise((resolve) => port1.on('message', resolve).once('close', resolve))
}

/** The request for a thread, without its port. */
export function watchRequestOf(
  { offer, introduction, limits }: RoutedOptions,
  mayBlockMs: Millis,
): Omit<WatchRequest, 'port'> {
  const turnAt = lastTurn()
  // Only watched sessions report their turns.
  turnAt[0] = sharedNow()
  return {
    ...{ turnAt, mayBlockMs, introduction, secret: offer?.secret ?? '' },
    words: new Int32Array(new SharedArrayBuffer(WORDS * Int32Array.BYTES_PER_ELEMENT)),
    // With a cap, a hung program keeps its locks only for the base lease beyond it.
    limits: mayBlockMs < Infinity ? { ...limits, sessionTimeoutMs: 0 } : limits,
  }
}

export class ThreadKeepalive implements Keepalive {
  readonly settings: KeepaliveSettings
  readonly #sharedTurnAt = lastTurn()
  #turnAt: Instant = sharedNow()
  /** The words of the newest session. */
  #words: Int32Array | undefined
  #renewals = 0
  #refreshedAt: Instant = sharedNow()

  constructor(settings: KeepaliveSettings) {
    this.settings = settings
  }

  onTurn(): void {
    const now = sharedNow()
    const [blockedMs, renewals] = [now - this.#turnAt, this.#words?.[RENEWALS] ?? 0]
    // In a pause of the whole process, the thread renews nothing.
    const wasRenewed = renewals > this.#renewals
    this.#turnAt = now
    this.#sharedTurnAt[0] = now
    this.#renewals = renewals
    if (blockedMs < LONG_BLOCK_MS || !wasRenewed) return
    const text = `this program blocked with locks.
Its event loop did not run for ${Math.round(blockedMs / 1_000)} s, so it could release none of them.
Move long synchronous work to a worker, or limit it with mayBlockMs.`
    process.emitWarning(text, 'HoldfastBlockWarning')
  }

  watch(options: RoutedOptions, route: number, portOf: PortOf, now: () => Instant): KeepaliveLink {
    const { mayBlockMs, others } = this.settings
    const request = watchRequestOf(options, mayBlockMs)
    this.#words = request.words
    this.#turnAt = sharedNow()
    let watcher: MessagePort | undefined
    return new SessionLink(request.words, route, now, {
      newPort() {
        const thread = threadPort()
        if (thread === undefined || thread === watcher) return undefined
        watcher = thread
        const { port1, port2: port } = new MessageChannel()
        thread.postMessage({ ...request, port } satisfies WatchRequest, [port])
        return port1
      },
      nodesOf: (connection) => this.#nodesOf(portOf(connection)),
      onMembers({ status, tokens, hosts }) {
        adoptHosts(hosts)
        others?.adopt(tokens)
        void others?.learn(status, AbortSignal.abort(), false)
      },
    })
  }

  #nodesOf(port: RedialablePort | undefined): Nodes | undefined {
    if (port?.dialing === undefined) return undefined
    const { others } = this.settings
    // Signals and callbacks cannot be sent to a thread.
    const { cluster, tls, outliveMs, members, transport } = port.dialing
    const [address, clusterId] = [port.address ?? '', port.clusterId?.()]
    const given = members?.map((member) => member.address) ?? this.settings.given
    const tokens = others?.tokens ?? new Map()
    const urls = transport === undefined ? [address, ...given, ...tokens.keys()] : []
    if (transport !== undefined || urls.some((one) => /^(wss|tls):/i.test(one))) shareCas()
    this.#refresh(urls, tls)
    const dialing = defined<Dialing>({
      ...{ cluster, outliveMs, members, transport, tokens },
      token: port.newestToken?.() ?? port.dialing.token,
      tls: tls && withLastCa(tls),
    })
    const [hosts, localTokens] = [
      knownHosts(urls),
      knownLocalTokens([address, ...given, ...tokens.keys()]),
    ]
    return { address, clusterId, given, foundIn: others?.epoch(), dialing, hosts, localTokens }
  }

  #refresh(urls: readonly string[], tls: Dialing['tls']): void {
    if (sharedNow() < this.#refreshedAt + REFRESH_MS) return
    this.#refreshedAt = sharedNow()
    void Promise.allSettled([resolveAhead(urls), tls && withFreshCa(tls)])
  }
}

type PortOf = (connection: number) => RedialablePort | undefined

/** What a link to the keepalive thread needs of its program. */
interface LinkOwner {
  /** Lets a thread that has started since the last call watch the session, and returns the port to it. */
  newPort(): MessagePort | undefined
  nodesOf?(connection: number): Nodes | undefined
  onMembers?(found: FoundMembers): void
}

export class SessionLink extends ProgramMemory implements KeepaliveLink {
  readonly #words: Int32Array
  readonly #now: () => Instant
  #owner: LinkOwner | undefined
  /** Absent until a thread has started. */
  #port: MessagePort | undefined
  #log: Uint8Array | undefined
  #told = { connection: 0, at: -Infinity }
  #updates = 0

  constructor(words: Int32Array, route: number, now: () => Instant, owner: LinkOwner) {
    super(words, route, (log) => {
      this.#log = log
      this.#port?.postMessage({ log } satisfies ToThread)
    })
    this.#words = words
    this.#now = now
    this.#owner = owner
  }

  publish(state: RouteState): void {
    this.#followThread()
    // In this order, a pause between the readings makes the thread underestimate the lease.
    const [shared, now] = [sharedNow(), this.#now()]
    const times = { now, shared, wall: timeOfDay(), slackUntil: -Infinity }
    if (state.phase === 'serving') times.slackUntil = slackUntil(state) + shared - now
    const published = { state, version: this.version, ...times }
    const isKnown = state.connection === this.#told.connection && now < this.#told.at + NODES_MS
    const nodes = isKnown ? undefined : this.#owner?.nodesOf?.(state.connection)
    if (nodes !== undefined) this.#told = { connection: state.connection, at: now }
    this.#port?.postMessage({ published, ...(nodes && { nodes }) } satisfies ToThread)
  }

  /** The program has the session while it publishes, so the old port has at most renewals, which it can do without. */
  #followThread(): void {
    const port = this.#owner?.newPort()
    if (port === undefined) return
    this.#port?.close()
    this.#port = port
    this.#told = { connection: 0, at: -Infinity }
    if (this.#log) port.postMessage({ log: this.#log } satisfies ToThread)
  }

  /** The thread's lease updates since the last call, converted to the clock of `now`. */
  readNews(now: Instant): Iterable<LeaseNews> {
    const updates = Atomics.load(this.#words, UPDATES)
    if (updates === this.#updates || this.#port === undefined) return NOTHING
    this.#updates = updates
    return this.#read(this.#port, now)
  }

  *#read(port: MessagePort, now: Instant): Iterable<LeaseNews> {
    for (;;) {
      const update: LeaseUpdate | FoundMembers | undefined = receiveMessageOnPort(port)?.message
      if (update === undefined) return
      if (update.kind === 'members') this.#owner?.onMembers?.(update)
      else if (update.version >= this.confirmedVersion)
        yield update.kind === 'ended' ? update : { ...update, at: now - (sharedNow() - update.at) }
    }
  }

  close(): void {
    this.#port?.close()
    this.#owner = undefined
  }
}
