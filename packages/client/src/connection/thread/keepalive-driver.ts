/** Runs a `KeepaliveSession` in the thread, for one block of one session. */

import { trustCas } from '@holdfast/driver/internal'
import type { Instant } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import {
  type KeepaliveInput,
  type KeepaliveOutput,
  KeepaliveSession,
  MirrorReader,
  type NodeStatus,
  type RouteState,
  type SessionPort,
  type SessionPortEvents,
} from '@holdfast/session/internal'
import { adoptHosts, isLate, knownHosts } from '@holdfast/transport/internal'
import { loadTransport } from '@holdfast/transport/internal/sockets'
import { timeOfDay } from '@holdfast/transport/timers'
import { createGuardedClock } from '../../base/guarded-clock.ts'
import { withClusterCheck } from '../cluster-id.ts'
import { createPortOpener, type DialOptions, dialOnce, withReports } from '../dial.ts'
import { type DialNext, Driver, type DriverOptions, FIRST } from '../driver.ts'
import { adoptCa } from '../fresh-ca.ts'
import { adoptLocalTokens } from '../local-tokens.ts'
import { createOtherNodes, type OtherNodes } from '../node-discovery.ts'
import { ThreadMemory } from './session-memory.ts'
import {
  type FoundMembers,
  HAS_LOCKS,
  type LeaseUpdate,
  type Nodes,
  type PublishedState,
  RENEWALS,
  UPDATES,
  type Watched,
} from './thread-messages.ts'

/** Less is the jitter of two readings of the clocks. */
const JUMP_MS_MIN = 20
const RESOLVE_MS = 250

interface Parts {
  readonly watched: Watched
  readonly version: number
  readonly memory: ThreadMemory
  readonly others: OtherNodes | undefined
}

/** Runs a `KeepaliveSession` for one block of a program. */
export class KeepaliveDriver extends Driver<KeepaliveInput, KeepaliveOutput> {
  static readonly trustCas: typeof trustCas = trustCas
  static readonly loadTransport: typeof loadTransport = loadTransport
  renewedAt: Instant | undefined
  readonly #machine: KeepaliveSession
  readonly #parts: Parts
  readonly #ending = new AbortController()

  /** Begins with a side connection to the node of the session's route. */
  static renew(
    watched: Watched,
    published: PublishedState,
    nodes: Nodes,
  ): KeepaliveDriver | undefined {
    adoptHosts(nodes.hosts)
    adoptLocalTokens(nodes.localTokens)
    adoptCa(nodes.dialing.tls ?? {})
    return KeepaliveDriver.#start(watched, published, dialsOf(nodes, published.state.opened.node))
  }

  /** The same in the thread of an embedded node, to which `dial` leads. */
  static renewEmbedded(
    watched: Watched,
    dial: () => Promise<SessionPort>,
  ): KeepaliveDriver | undefined {
    const { published } = watched.known
    const port = new SidePort(dial, '', published?.state.opened.node ?? '')
    return published && KeepaliveDriver.#start(watched, published, { port, dial, isEmbedded: true })
  }

  static #start(
    watched: Watched,
    published: PublishedState,
    { port, dial, others, isEmbedded = false }: Dials,
  ): KeepaliveDriver | undefined {
    const { words, secret, introduction, limits } = watched.request
    const { version, shared, wall } = published
    const now = (): Instant => watched.now()
    // The program's thread checks the lease, so this thread does not need the boot clock.
    const clock = createGuardedClock({
      now,
      readings: () => ({ monotonic: now(), uptime: now, wall: timeOfDay() }),
    })
    const memory = new ThreadMemory(words)
    // C2: the thread that has taken the session over may have left the program's route.
    if (memory.isTaken) return undefined
    const shiftMs = shared - published.now
    const jumpMs = timeOfDay() - wall - (now() - shared)
    const machine = new KeepaliveSession(
      {
        state: shifted(published.state, shiftMs),
        reportedUntil: watched.reportedUntil,
        lostMs: jumpMs < JUMP_MS_MIN ? 0 : jumpMs,
        ...{ secret, introduction, limits, first: FIRST, routes: memory, isEmbedded },
        takeOver(ledger) {
          if (!memory.takeOver(version)) return undefined
          watched.catchUp()
          const { log = new Uint8Array(), published: last = published } = watched.known
          const reader = new MirrorReader()
          if (!memory.read(log, reader)) return undefined
          reader.restore(ledger, shiftMs)
          return Math.max(last.state.baseUntil, last.state.extendedUntil) + last.shared - last.now
        },
      },
      now(),
    )
    return new KeepaliveDriver(machine, { port, dial, clock }, { watched, version, memory, others })
  }

  private constructor(machine: KeepaliveSession, options: DriverOptions, parts: Parts) {
    super(machine, options)
    this.#machine = machine
    this.#parts = parts
    this.listen()
    this.executeAll()
  }

  get reportedUntil(): Instant {
    return this.#machine.reportedUntil
  }

  /** After a take-over, the program relies on this thread until its own failover. */
  isNeeded(isBlocked: boolean): boolean {
    const { watched, version, memory } = this.#parts
    if (this.#ending.signal.aborted) return false
    if (this.#machine.isTaken) return memory.isTaken
    return isBlocked && watched.known.published?.version === version
  }

  end(kind: 'close' | 'stop'): void {
    this.put({ kind })
  }

  protected execute(output: KeepaliveOutput): void {
    const { watched, version } = this.#parts
    if (output.kind === 'status') void this.#learn(output.status)
    else if (output.kind === 'news') {
      if (output.news.kind === 'answered') {
        this.renewedAt = output.news.at
        const { words } = watched.request
        Atomics.add(words, RENEWALS, Atomics.load(words, HAS_LOCKS))
      }
      this.#post({ ...output.news, version })
    } else {
      this.#ending.abort()
      this.stop()
    }
  }

  async #learn(status: NodeStatus): Promise<void> {
    const { others } = this.#parts
    if (others === undefined) return
    const learning = others.learn(status, this.#ending.signal, false)
    const tell = (): void => {
      // Otherwise the program runs, and has asked by itself.
      if (this.#ending.signal.aborted) return
      const { tokens } = others
      this.#post({ kind: 'members', status, tokens, hosts: knownHosts(tokens.keys()) })
    }
    // One name or token that hangs must not keep the others from the program.
    if (await isLate(learning, RESOLVE_MS)) tell()
    await learning
    tell()
  }

  #post(message: LeaseUpdate | FoundMembers): void {
    const { port, words } = this.#parts.watched.request
    port.postMessage(message)
    Atomics.add(words, UPDATES, 1)
  }
}

function shifted(
  { baseUntil, extendedUntil, lastGrant, ...rest }: RouteState,
  ms: number,
): RouteState {
  return {
    ...rest,
    baseUntil: baseUntil + ms,
    extendedUntil: extendedUntil + ms,
    lastGrant: lastGrant && { ...lastGrant, at: lastGrant.at + ms },
  }
}

interface Dials {
  /** The side connection. */
  readonly port: SessionPort
  readonly dial: DialNext
  readonly others?: OtherNodes | undefined
  readonly isEmbedded?: boolean
}

type DialOwn = (signal: AbortSignal) => Promise<SessionPort>

function dialsOf({ address, clusterId, given, foundIn, dialing }: Nodes, node: string): Dials {
  const options = dialing as DialOptions
  const others =
    foundIn === undefined
      ? undefined
      : createOtherNodes(given[0] ?? '', options, dialing.tokens, foundIn)
  const once = others ? withReports(dialOnce, others.onReport) : dialOnce
  const openPort = createPortOpener(given, { ...options, patienceMs: 0 }, once)
  // A blocked program cannot stop its work, so its locks stay in their cluster. It judges when it runs again.
  const onLease = (id = clusterId): Promise<string> | undefined =>
    id === (clusterId ?? id) ? undefined : Promise.resolve('the node is of another cluster')
  return {
    others,
    port: new SidePort(
      async (signal) => (await once([address], { ...dialing, isUrgent: true }, signal)).port,
      address,
      node,
    ),
    dial: async (signal, _, seeker) =>
      withClusterCheck(await openPort(signal, others?.tokens, undefined, true, seeker), {
        onLease,
      }),
  }
}

/** A second connection to the node of a route. Behind a load balancer, it dials until it has reached that node. */
class SidePort implements SessionPort {
  readonly address: string
  readonly #dial: DialOwn
  readonly #node: string
  readonly #closing = new AbortController()
  #port: SessionPort | undefined
  #isOpen = false

  constructor(dial: DialOwn, address: string, node: string) {
    this.#dial = dial
    this.address = address
    this.#node = node
  }

  send(call: SessionCall): void {
    if (this.#isOpen) this.#port?.send(call)
  }

  receive(events: SessionPortEvents): void {
    const { signal } = this.#closing
    const onEvents = (some: readonly SessionEvent[]): void => {
      this.#isOpen ||= some.some((one) => one.kind === 'opened' && one.node === this.#node)
      if (this.#isOpen || !some.some(({ kind }) => kind === 'opened')) events.onEvents(some)
      else {
        this.#hangUp()
        this.receive(events)
      }
    }
    this.#dial(signal).then(
      (port) => {
        this.#port = port
        if (signal.aborted) this.#hangUp()
        else port.receive({ ...events, onEvents })
      },
      (error: unknown) => signal.aborted || events.onClose(String(error)),
    )
  }

  close(): void {
    this.#closing.abort()
    this.#hangUp()
  }

  /** It has no session of its own, so its `close` frees nothing. */
  #hangUp(): void {
    this.#port?.send({ kind: 'close', call: 0 })
    this.#port?.close('the client needs this connection no more')
  }
}
