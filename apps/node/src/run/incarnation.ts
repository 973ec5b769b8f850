/**
 * Runs one incarnation of a node. Connects the state machine to real I/O: executes its outputs, and turns
 * external events into inputs.
 */

import { randomInt } from 'node:crypto'
import { getHeapStatistics } from 'node:v8'
import {
  type Clock,
  createClockGuard,
  createPeerDirectory,
  createSystemClock,
  drive,
  PEER_LIMITS,
} from '@holdfast/driver'
import type { Driver, PeerDirectory, PeerFact } from '@holdfast/driver/internal'
import { TIMINGS } from '@holdfast/membership/internal'
import type { Incarnation, Instant, Millis } from '@holdfast/primitives'
import { unreachable } from '@holdfast/primitives/internal'
import type { SessionEvent } from '@holdfast/session'
import type { NodeStatus } from '@holdfast/session/internal'
import { type Channel, createPacketCodec, type Transport } from '@holdfast/transport'
import {
  type RenewableTransport,
  SHARED_FRAME_BYTES,
  waitByTimer,
} from '@holdfast/transport/internal'
import { setImmediate, timeOfDay } from '@holdfast/transport/timers'
import { acceptChannel } from '../gateway/accept-channel.ts'
import { createGateway, GATEWAY_LIMITS, type Gateway } from '../gateway/gateway.ts'
import { hotMessages } from '../gateway/hot-messages.ts'
import type { EngineNow, Reach } from '../gateway/local-port.ts'
import { PeerWatch } from '../gateway/peer-watch.ts'
import {
  type AnswerNow,
  createSessionDispatcher,
  type SessionDispatcher,
} from '../gateway/session-dispatcher.ts'
import { idOfSecret } from '../gateway/session-id.ts'
import { watchLongWaits } from '../host/long-waits.ts'
import { watchMemory } from '../host/memory.ts'
import type { RecordStore } from '../host/record-store.ts'
import { releaseOfNode } from '../host/release.ts'
import { setRestartFile } from '../host/restart-file.ts'
import { checkSelf } from '../host/self-check.ts'
import type { Running } from '../http/metrics.ts'
import {
  createNodeMachine,
  type NodeInput,
  type NodeMachine,
  type NodeOutput,
  nodeLanes,
  type Packet,
  type PacketSource,
} from '../machine/index.ts'
import { timingOf } from '../options/check-options.ts'
import { messageOf } from '../options/errors.ts'
import type { NodeEvent } from '../options/events.ts'
import { announceExit } from './announce-exit.ts'
import { isDiskless, membershipOptions } from './membership-options.ts'
import type { StartEnd } from './node.ts'
import { reachOf } from './reach-member.ts'
import type { IncarnationOptions } from './transport-setup.ts'

interface Parts {
  readonly options: IncarnationOptions
  readonly store: RecordStore
  readonly transport: Transport
  readonly incarnation: Incarnation
  readonly address: string
  /** The address for peers. Differs from `address` only with a store. */
  readonly peerAddress: string
  /** The local listen address. */
  readonly listened: string
  readonly markedAt: number | undefined
  /** Removes the files that announce this incarnation on its machine. */
  readonly withdraw: (end: StartEnd) => Promise<void>
  readonly listenMs: Millis
}

/** One incarnation of a node: its state machine, clock, sockets and disk. */
export class RunningIncarnation {
  /** The address that others dial. */
  readonly address: string
  readonly dispatcher: SessionDispatcher
  readonly #parts: Parts
  readonly #gateway: Gateway
  readonly #peers: PeerDirectory
  readonly #over = Promise.withResolvers<StartEnd>()
  #keepsAlive = true
  readonly #clock: Clock = {
    ...createSystemClock(),
    after: (ms, task) => waitByTimer(ms, task, this.#keepsAlive),
  }
  readonly #clockGuard = createClockGuard(this.#clock)
  readonly #peerWatch = new PeerWatch((event) => this.#notify(event), this.#clock.now)
  /** True while the calls of the present frame may skip the driver. They must overtake no input (Q3). */
  #isBypassing = false
  #driver: Driver<NodeInput> | undefined
  #machine: NodeMachine | undefined
  #closing: Promise<void> | undefined
  #takesPackets = true
  #endSelfCheck: (() => void) | undefined
  #endMemoryWatch: (() => void) | undefined

  constructor(parts: Parts) {
    const { options, transport } = parts
    this.address = parts.address
    this.#parts = parts
    this.dispatcher = createSessionDispatcher((input) => this.put(input), this.#answerNow)
    this.#gateway = createGateway({
      dispatcher: this.dispatcher,
      beginFrame: this.#beginFrame,
      frameBytesMax: SHARED_FRAME_BYTES,
      limits: { ...GATEWAY_LIMITS, allUnreadMax: memoryForUnread(), ...options.limits },
      onTurnedAway: (client, reason) =>
        this.#notify({ kind: 'client-turned-away', client, reason }),
      onSession: (event) => this.#notify(event),
      forUser: options.access?.guard({
        dispatcher: this.dispatcher,
        put: (input) => this.put(input),
        engine: () => this.#machine?.engine,
        notify: (event) => this.#notify(event),
      }),
    })
    const { frameBytesMax } = transport.limits
    const codec = createPacketCodec({ limits: { frameBytesMax }, hot: hotMessages })
    this.#peers = createPeerDirectory({
      transport,
      clock: this.#clock,
      codec: options.tally?.counting(codec) ?? codec,
      onPacket: (from, packet) => this.#onPacket(from, packet),
      onUp: (peer) => this.put({ kind: 'peer-up', peer }),
      observe: (fact) => this.#onPeerFact(fact),
    })
  }

  /** `undefined` where this node's program can open no links. */
  get reach(): Reach | undefined {
    const { options, incarnation } = this.#parts
    return reachOf(options, incarnation, () => this.#machine?.view)
  }

  readonly engineNow: EngineNow = (now) => {
    const isAllowed =
      this.#driver?.isIdle(now) === true && this.#machine?.allowsDirectCalls(now) === true
    return isAllowed ? this.#machine?.engine : undefined
  }

  /** A frame skips the driver when that would only pass its calls on: no input waits, and no clock has jumped. */
  readonly #beginFrame = (calls: number): Instant => {
    const now = this.#clock.now()
    this.#isBypassing =
      this.#driver?.mayBypass(calls, now) === true && this.#clockGuard.isSteady(now, timeOfDay())
    return now
  }

  readonly #answerNow: AnswerNow = (session, call, now) => {
    if (!this.#isBypassing) return undefined
    const event = this.#machine?.answerNow(session, call, now)
    if (event !== undefined) this.#parts.options.tally?.onSessionEvent(session, event)
    return event
  }

  /** True as soon as this incarnation stops responding. */
  get isOver(): boolean {
    return this.#closing !== undefined
  }

  /** Resolves when this incarnation has ended and all its parts are closed. */
  get ended(): Promise<StartEnd> {
    return this.#over.promise
  }

  get transport(): Transport {
    return this.#parts.transport
  }

  run(): void {
    const { options, store, incarnation, peerAddress: address, listenMs } = this.#parts
    const { value: record, notice } = store
    if (notice !== undefined) this.#notify({ kind: 'store-repaired', reason: notice })
    const machine = createNodeMachine({
      membership: membershipOptions(options, { incarnation, address, record, listenMs }),
      storeName: options.store?.description,
      storePlace: () => options.store?.place?.(),
      markedAt: this.#parts.markedAt,
      isDiskless: isDiskless(options),
      timeOfDay: timeOfDay(),
      release: releaseOfNode(),
      idOf: idOfSecret,
      hashSeed: randomInt(2 ** 30),
      ...(options.limits === undefined ? {} : { limits: options.limits }),
    })
    this.#machine = machine
    options.tally?.availability.onIncarnation()
    this.#adjustPeerLimits()
    this.#driver = drive<NodeInput, NodeOutput>({
      machine,
      clock: this.#clock,
      guard: this.#clockGuard,
      execute: (outputs) => this.#execute(outputs),
      clockJumped: (lostMs) => ({ kind: 'clock-jumped', lostMs }),
      // Each turn costs a write to each peer, and a message to the program's thread.
      isBatched: ({ kind }) => kind === 'packet' || options.isThreaded === true,
      lanes: { ...nodeLanes, hasRoom: (lane) => this.#hasRoom(lane) },
    })
    if (options.access) this.put({ kind: 'access-read', digest: options.access.users.digest })
    this.#endMemoryWatch = watchMemory({
      put: (input) => this.put(input),
      notify: (event) => this.#notify(event),
    })
    this.#endSelfCheck = this.#checkSelf(machine)
    const { onEvent: notify } = options
    const watch = { engine: machine.engine, now: this.#clock.now, isOver: () => this.isOver }
    if (notify !== undefined) void watchLongWaits({ ...watch, notify })
  }

  #checkSelf(machine: NodeMachine): () => void {
    const { options, store, transport } = this.#parts
    const { sessionsMax = Infinity, locksMax = Infinity } = options.limits ?? {}
    return checkSelf({
      probes: {
        disk: () => store.check(),
        listener: async () => (transport as Partial<RenewableTransport>).checkListener?.(),
        store: async () => machine.membership.status(this.#clock.now()).store?.failure,
        async capacity() {
          if (machine.sessionCount >= sessionsMax) return `it serves ${sessionsMax} sessions`
          if (machine.engine.lockCount >= locksMax) return `it has ${locksMax} locks`
          return machine.engine.memoryFault
        },
      },
      onChecked: (impairments) => this.put({ kind: 'checked', impairments }),
      notify: (event) => this.#notify(event),
    })
  }

  accept(channel: Channel): void {
    const { register } = this.#parts.options
    acceptChannel(channel, { peers: this.#peers, gateway: this.#gateway, register })
  }

  put(input: NodeInput): boolean {
    this.#isBypassing = false
    this.#parts.options.tally?.onInput(input)
    return this.#driver === undefined || this.#closing !== undefined || this.#driver.push(input)
  }

  /**
   * Drops a packet when too many inputs wait, as if the network had lost it. The link sends important messages
   * again.
   */
  #onPacket(from: PacketSource, packet: Packet): void {
    if (this.#takesPackets) this.#takesPackets = this.put({ kind: 'packet', from, packet })
  }

  #hasRoom(session: number | undefined): void {
    if (session === undefined) this.#takesPackets = true
    else this.dispatcher.hasRoom(session)
  }

  /** The state of the node and its cluster, as this incarnation sees it. */
  status(): NodeStatus {
    if (this.#machine === undefined) throw new Error('a start runs before anybody has it')
    return this.#machine.status(this.#clock.now())
  }

  /** The state machine and its clock, for metrics. */
  get running(): Running | undefined {
    return this.#machine && { machine: this.#machine, now: this.#clock.now }
  }

  /** Starts a graceful shutdown. `ended` resolves when it completes. */
  leave(permanent: boolean, withinMs: number): void {
    this.put({ kind: 'leave', permanent, withinMs, timeOfDay: timeOfDay() })
  }

  unref(): void {
    this.#keepsAlive = false
    this.transport.unref?.()
  }

  /** Stops, and tells the peers, without the event loop. */
  exit(): void {
    this.#stopActing()
    const [machine, { register }] = [this.#machine, this.#parts.options]
    if (machine === undefined) return
    const parts = { machine, dispatcher: this.dispatcher, register }
    for (const { to, packet } of announceExit(parts, this.#clock.now()))
      this.#peers.send(to, { datagrams: packet.datagrams })
  }

  #stopActing(): void {
    const { options, incarnation } = this.#parts
    this.#isBypassing = false
    this.#driver?.stop()
    options.register?.noteEnd?.({ node: options.name, incarnation })
  }

  /** Stops this incarnation immediately. Idempotent. */
  close(): Promise<void> {
    this.#closing ??= this.#close({ why: 'closed', reason: 'closed by this process' })
    return this.#closing
  }

  /** Delivers consecutive events of a session together, because the client reads its clocks once for each delivery. */
  #execute(outputs: readonly NodeOutput[]): void {
    let events: SessionEvent[] = []
    for (let at = 0; at < outputs.length; at += 1) {
      const output = outputs[at] as NodeOutput
      if (output.kind !== 'session') {
        this.#carryOut(output)
        continue
      }
      this.#parts.options.tally?.onSessionEvent(output.session, output.event)
      events.push(output.event)
      const next = outputs[at + 1]
      if (next?.kind === 'session' && next.session === output.session) continue
      this.dispatcher.deliver(output.session, events)
      events = []
    }
  }

  #carryOut(output: Exclude<NodeOutput, { readonly kind: 'session' }>): void {
    switch (output.kind) {
      case 'send':
        this.#peers.send(output.to, output.packet)
        break
      case 'store':
        void this.#store(output)
        break
      case 'register-request':
        void this.#parts.options.register
          ?.answer(output)
          .then((answer) => this.put({ ...answer, timeOfDay: timeOfDay() }))
        break
      case 'fence':
        void this.#fence(output.node, output.incarnation)
        break
      case 'observed':
        if (output.fact.kind === 'membership') this.#peerWatch.onFact(output.fact.fact)
        if (output.fact.kind === 'installed') this.#onInstalled()
        this.#notify(output.fact)
        break
      case 'stopped':
        this.#closing ??= this.#close({ why: output.why, reason: output.reason })
        break
      default:
        unreachable(output)
    }
  }

  #onInstalled(): void {
    const view = this.#machine?.view
    if (view !== undefined) this.#parts.options.tally?.availability.onView(view)
    this.#adjustPeerLimits()
    this.#peerWatch.onMembers((view?.members ?? []).map(({ node }) => node))
  }

  /**
   * Scales the peer timeouts to the cluster's timing, whose heartbeat interval reflects the expected latency.
   * A peer is silent after two missed heartbeats. A dial may take half of `suspectMs` for its four round
   * trips: TCP, TLS or token proof, upgrade, and greeting. With no view and no configured timing, assume a
   * WAN.
   */
  #adjustPeerLimits(): void {
    const { heartbeatMs, suspectMs } =
      this.#machine?.view?.timing ?? timingOf(this.#parts.options) ?? TIMINGS.wan
    this.#peers.adjust({
      silenceMs: Math.max(PEER_LIMITS.silenceMs, 2 * heartbeatMs),
      dialMs: Math.max(PEER_LIMITS.dialMs, suspectMs / 2),
    })
  }

  async #store(output: Extract<NodeOutput, { kind: 'store' }>): Promise<void> {
    const { write, record, hasSaved, isLog } = output
    try {
      await this.#parts.store[isLog ? 'writeLog' : 'write'](record)
      if (hasSaved !== undefined) await setRestartFile(this.#parts.listened, hasSaved)
      this.put({ kind: 'stored', write, timeOfDay: timeOfDay() })
    } catch (error) {
      const reason = messageOf(error)
      this.#notify({ kind: 'store-failed', reason })
      this.put({ kind: 'store-failed', write, reason })
    }
  }

  async #fence(node: string, incarnation: Incarnation): Promise<void> {
    try {
      const fenced = await this.#parts.options.fence?.(node, incarnation)
      this.put({ kind: 'fenced', node, incarnation, withClients: fenced === 'node-and-clients' })
    } catch (error) {
      const reason = messageOf(error)
      this.#notify({ kind: 'fence-failed', node, reason })
      this.put({ kind: 'fence-failed', node, incarnation })
    }
  }

  async #close(end: StartEnd): Promise<void> {
    this.#endMemoryWatch?.()
    this.#endSelfCheck?.()
    this.#stopActing()
    // The last messages to sessions and peers were queued in this turn, and need an event loop iteration to
    // be flushed.
    await new Promise((resolve) => setImmediate(resolve))
    this.dispatcher.closeAll()
    await new Promise((resolve) => setImmediate(resolve))
    this.#peers.close()
    await this.#parts.transport.close()
    await this.#parts.withdraw(end)
    const isAsked = end.why === 'closed' || end.why === 'left'
    const record = isAsked ? this.#machine?.lastRecord?.(this.#clock.now()) : undefined
    // Without this write the next start is only slower.
    if (record !== undefined) await this.#parts.store.write(record).catch(() => undefined)
    this.#over.resolve(end)
  }

  #onPeerFact(fact: PeerFact): void {
    if (fact.kind === 'dropped') return
    this.#peerWatch.onFact(fact)
    if (fact.kind === 'dial-failed') {
      this.put({ kind: 'peer-down', node: fact.node, reason: fact.reason })
    }
    this.#notify({ kind: 'peer', fact })
  }

  #notify(event: NodeEvent): void {
    this.#parts.options.onEvent?.(event)
  }
}

/** The memory budget for unread responses: 268 MB with a 4.3 GB heap. */
function memoryForUnread(): number {
  return getHeapStatistics().heap_size_limit / 16
}
