/**
 * One incarnation of a member: runs the membership state machine on a real clock, with WebSockets to its
 * peers.
 */
import { randomBytes } from 'node:crypto'
import {
  createClockGuard,
  createPeerDirectory,
  createSystemClock,
  drive,
  PEER_LIMITS,
} from '@holdfast/driver'
import { type Driver, foundingTime, type PeerDirectory } from '@holdfast/driver/internal'
import {
  createMembership,
  type Membership,
  type MembershipInput,
  type MembershipOutput,
  type View,
} from '@holdfast/membership'
import { driftUpgradeCommand, TIMINGS } from '@holdfast/membership/internal'
import { createRandom } from '@holdfast/primitives'
import { isWildcard } from '@holdfast/store/internal/own-place'
import {
  type Channel,
  createPacketCodec,
  type PeerIdentity,
  type Transport,
} from '@holdfast/transport'
import { customTransport, loadTransport } from '@holdfast/transport/internal/sockets'
import { delay } from '@holdfast/transport/timers'
import { webSocketTransport } from '@holdfast/transport-ws'
import type { Backend } from './backend.ts'
import type { JoinOptions } from './options.ts'
import { clusterView } from './view.ts'

export type IncarnationOptions = JoinOptions & {
  readonly name: string
  readonly cluster: string
  /** As JSON. */
  readonly data: string | undefined
  /** True when the program has given `timing` to an earlier incarnation. */
  readonly hadTiming?: boolean
}

export interface IncarnationEnd {
  readonly why: 'left' | 'evicted' | 'halted' | 'closed'
  readonly reason: string
}

export async function startIncarnation(
  options: IncarnationOptions,
  backend: Backend,
): Promise<MemberIncarnation> {
  const { cluster, name: node, listen = {}, peerToken, tls, transport: custom } = options
  const { host, peerKeys } = backend
  const identity: PeerIdentity = {
    cluster,
    node,
    incarnation: randomBytes(8).toString('hex'),
    role: 'peer',
  }
  const common = { identity, tokens: peerToken === undefined ? {} : { peer: peerToken }, peerKeys }
  const place = { host: listen.host ?? host, port: listen.port ?? 0 }
  const transport = custom
    ? await customTransport(await loadTransport(custom), common)
    : webSocketTransport({ ...common, listen: place, ...(tls && { tls }) })
  // A channel that comes before the state machine exists is dialed again.
  let accept = (channel: Channel): void => channel.close('this member is starting')
  transport.onChannel((channel) => accept(channel))
  const listened = await transport.listen().catch(async (error: unknown) => {
    await transport.close()
    throw error
  })
  const address = options.advertise ?? (custom ? listened : reachable(listened, place.host, host))
  const started = new MemberIncarnation(options, backend, transport, address)
  accept = (channel) => started.accept(channel)
  return started
}

function reachable(listened: string, bound: string, host: string): string {
  const url = new URL(listened)
  if (isWildcard(bound)) url.hostname = host.includes(':') ? `[${host}]` : host
  return url.origin
}

export class MemberIncarnation {
  readonly #options: IncarnationOptions
  readonly #backend: Backend
  readonly #transport: Transport
  readonly #clock = createSystemClock()
  readonly #guard = createClockGuard(this.#clock)
  readonly #machine: Membership
  readonly #peers: PeerDirectory
  readonly #driver: Driver<MembershipInput>
  readonly #over = Promise.withResolvers<IncarnationEnd>()
  /** The last view reported to the application. */
  #view: View | undefined
  /** The promises of `onView` that have not settled. */
  readonly #handlers = new Set<Promise<unknown>>()
  /** True once `onView` has had the view without members. */
  #hasLostWork = false
  #onHandlersEnd: (() => void) | undefined
  #isOver = false
  isHandingOver = false

  constructor(
    options: IncarnationOptions,
    backend: Backend,
    transport: Transport,
    address: string,
  ) {
    const { cluster, node, incarnation } = transport.local
    const { data } = options
    const clock = this.#clock
    this.#options = options
    this.#backend = backend
    this.#transport = transport
    this.#machine = createMembership({
      ...backend.options(),
      cluster,
      self: { node, incarnation, address, votes: backend.votes, ...(data && { data }) },
      founded: foundingTime(),
      random: createRandom(randomBytes(16).toString('hex')),
      ...(options.timing && { timing: TIMINGS[options.timing] }),
    })
    this.#peers = createPeerDirectory({
      transport,
      clock,
      codec: createPacketCodec({ limits: { frameBytesMax: transport.limits.frameBytesMax } }),
      // Assume WAN timeouts until a view supplies the cluster's timing.
      limits: { silenceMs: 2 * TIMINGS.wan.heartbeatMs, dialMs: TIMINGS.wan.suspectMs / 2 },
      onUp: (peer) => this.#driver.push({ kind: 'reached', node: peer.node }),
      onPacket: (peer, { datagrams }) => {
        const from = { node: peer.node, incarnation: peer.incarnation }
        for (const message of datagrams) this.#driver.push({ kind: 'received', from, message })
      },
    })
    this.#driver = drive<MembershipInput, MembershipOutput>({
      machine: this.#machine,
      clock,
      execute: (outputs) => {
        for (const output of outputs) this.#execute(output)
      },
      guard: this.#guard,
      clockJumped: (lostMs) => ({ kind: 'clock-jumped', lostMs }),
    })
  }

  accept(channel: Channel): void {
    if (channel.remote.role === 'peer') this.#peers.accept(channel)
    else channel.close('a member of joinCluster serves no clients')
  }

  /** Resolves when this incarnation has stopped and its port is free. */
  get ended(): Promise<IncarnationEnd> {
    return this.#over.promise
  }

  mayContinue(): boolean {
    // After a suspend the program may run before the driver has noticed it.
    const lostMs = this.#guard.check()
    if (lostMs !== undefined) {
      this.#machine.handle({ kind: 'clock-jumped', lostMs }, this.#clock.now())
      this.#driver.push({ kind: 'tick' })
    }
    return !this.#isOver && this.#machine.mayContinue(this.#clock.now())
  }

  publish(data: string): void {
    this.#driver.push({ kind: 'publish', data })
  }

  /** Call this between two turns of the driver. Else the machine might acknowledge a view that `onView` never gets. */
  async leave(withinMs: number): Promise<void> {
    if (this.#isOver) return
    this.#machine.handle({ kind: 'hand-over', withinMs }, this.#clock.now())
    this.#driver.push({ kind: 'tick' })
    this.isHandingOver = true
    try {
      this.#report(undefined, false)
      if (this.#handlers.size > 0)
        await new Promise<void>((end) => {
          this.#onHandlersEnd = end
        })
    } finally {
      this.isHandingOver = false
      this.#driver.push({ kind: 'leave' })
      this.#driver.push({ kind: 'handed-over' })
    }
  }

  /** The view without members is the last one, and only follows another. */
  #report(view: View | undefined, isActive: boolean): void {
    if (this.#hasLostWork) return
    this.#hasLostWork = view === undefined
    if (this.#view === undefined) return
    const result = Object(this.#options.onView(clusterView(view, isActive)))
    if (typeof result.then !== 'function') return
    // Nothing handles this promise, so a rejection is still an unhandled one.
    const handler = Promise.resolve(result).finally(() => {
      this.#handlers.delete(handler)
      if (this.#handlers.size === 0) this.#onHandlersEnd?.()
    })
    this.#handlers.add(handler)
  }

  #execute(output: MembershipOutput): void {
    void this.#backend.serve(output)?.then((answer) => this.#driver.push(answer))
    switch (output.kind) {
      case 'send':
        this.#peers.send(output.to, { datagrams: [output.message] })
        break
      case 'installed':
        this.#onInstalled(output.view)
        break
      case 'activated':
        this.#report(this.#view, true)
        this.#upgradeTiming()
        break
      case 'observed':
        this.#options.onEvent?.(output.fact)
        break
      case 'left':
        this.end({ why: 'left', reason: 'it has left' })
        break
      case 'evicted':
      case 'halted':
        this.end({ why: output.kind, reason: output.reason })
        break
      default:
        return
    }
  }

  #onInstalled(view: View): void {
    const { heartbeatMs, suspectMs } = view.timing
    this.#peers.adjust({
      silenceMs: Math.max(PEER_LIMITS.silenceMs, 2 * heartbeatMs),
      dialMs: Math.max(PEER_LIMITS.dialMs, suspectMs / 2),
    })
    this.#view = view
    this.#report(view, false)
  }

  /**
   * Operators cannot send admin commands to these members, so they upgrade the timing of 0.2.0 themselves.
   * Not in a program that names its timing.
   */
  #upgradeTiming(): void {
    if (this.#options.timing !== undefined || this.#options.hadTiming === true) return
    const order = driftUpgradeCommand(this.#machine.timing)
    if (order !== undefined) this.#driver.push({ kind: 'order', number: 1, order })
  }

  /** Idempotent. */
  end(end: IncarnationEnd): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#driver.stop()
    this.#backend.noteEnd?.(this.#transport.local)
    void this.#closeAll().then(() => this.#over.resolve(end))
    this.#report(undefined, false)
  }

  async #closeAll(): Promise<void> {
    // Let the last batch of messages go out first.
    await delay(1)
    this.#peers.close()
    await this.#transport.close()
  }
}
