/** The programs' connections to the nodes. Calls and events pass through the real wire format. */
import type { Instant, Millis } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { CLIENT_LIMITS, type SessionCall, type SessionEvent } from '@holdfast/session'
import { offerIn } from '@holdfast/session/internal'
import { createCallReader, createEventWriter, PeerVersion } from '@holdfast/session/wire'
import {
  type Channel,
  type ChannelEvents,
  type PeerIdentity,
  TransportError,
} from '@holdfast/transport'
import { SHARED_FRAME_BYTES } from '@holdfast/transport/internal'
import type { WorldNode } from '../base/world-node.ts'
import { Violation } from '../checkers/checker.ts'
import { GrantedLease } from '../checkers/granted-lease.ts'
import type { Connection } from '../client/connection.ts'
import type { World } from '../world/world.ts'
import { currentProcess, type Process } from './process.ts'
import { delay, performance } from './virtual-system.ts'

/** The handshake timeout, as in the transport. */
const HANDSHAKE_MS = 5_000
const POLL_MS = 50
/** As in the gateway. */
const CLOSING_MS = 1_000
const REOPENING_MS = 10_000

/** The client library limits the dials to each address, for the whole process. So each world has addresses of its own. */
let worlds = 0

export class Sockets {
  readonly open = new Set<Socket>()
  /**
   * The next connections of a process that will break during a failover: for each, how many frames it
   * delivers after its `attach`.
   */
  readonly fragile = new Map<Process, number[]>()
  /** The programs behind a proxy that ends each connection after so many bytes. */
  readonly proxied = new Map<string, number>()
  /** The secrets of the sessions whose connections a middlebox closes at once. */
  readonly banned = new Set<string>()
  /** The lease of each session's current route, by secret. */
  readonly leases = new Map<string | undefined, GrantedLease>()
  readonly #world: World
  readonly #random: Random
  readonly #domain: string

  constructor(world: World) {
    this.#world = world
    this.#random = world.simulation.random('sockets')
    worlds += 1
    this.#domain = `world-${worlds}`
  }

  readonly addressOf = (node: string): string => `wss://${node}.${this.#domain}`

  withAddresses(event: SessionEvent): SessionEvent {
    if (event.kind !== 'report' || event.status === undefined) return event
    const members = event.status.members.map((one) => ({
      ...one,
      address: this.addressOf(one.node),
    }))
    return { ...event, status: { ...event.status, members } }
  }

  /** The system closes the connections of a killed process. */
  readonly kill = (process: Process): void => {
    process.kill()
    for (const socket of this.open) if (socket.process.isKilled) socket.close()
  }

  /** The host of a dead node refuses the dial, or is silent. */
  async dial(
    address: string,
    client: PeerIdentity,
    signal: AbortSignal | undefined,
  ): Promise<Channel> {
    const node = this.#world.nodes.find(({ name }) => this.addressOf(name) === address)
    const wait = (ms: Millis): Promise<void> => delay(ms, undefined, signal && { signal })
    const { options, simulation } = this.#world
    const cutMs = (): Millis => Math.max(0, this.#world.clientsCutUntil - simulation.now)
    await wait(3 * options.clientLatencyMs + cutMs())
    // A script may have extended the cut meanwhile.
    while (cutMs() > 0) await wait(Math.ceil(cutMs()))
    // A frozen node completes the handshake when it resumes. Only a session timeout lasts that long.
    let leftMs = HANDSHAKE_MS
    const isFrozen = (): boolean => node?.state === 'paused' || node?.state === 'suspended'
    for (; options.timeoutMs && isFrozen() && leftMs > 0; leftMs -= POLL_MS) await wait(POLL_MS)
    if (node?.state === 'running') {
      return new Socket(this, { world: this.#world, node, client, random: this.#random })
    }
    const mayBeSilent = this.#world.options.mayLose !== 'nothing'
    const isSilent = node?.state !== 'down' || (mayBeSilent && this.#random.chance(1, 3))
    if (!isSilent) throw new TransportError('unreachable', address, 'refused')
    await wait(leftMs)
    throw new TransportError('handshake-timeout', address, 'no answer')
  }
}

interface SocketSetup {
  readonly world: World
  readonly node: WorldNode
  /** The client's hello. */
  readonly client: PeerIdentity
  readonly random: Random
}

export class Socket implements Channel {
  readonly remote: Channel['remote']
  readonly dialed = true
  readonly queuedBytes = 0
  readonly process: Process = currentProcess()
  readonly isDirect: boolean
  /** The secret of the session on this connection. A side connection has none. */
  secret: string | undefined
  isLink = false
  readonly #sockets: Sockets
  readonly #setup: SocketSetup
  #connection: Connection
  readonly #random: Random
  readonly #world: World
  /** What has arrived, and what the program has not read yet. */
  readonly #unread: SessionEvent[] = []
  /** The gateway's own events, which come before the node's next one. */
  readonly #owed: SessionEvent[] = []
  readonly #wire = { frameBytesMax: SHARED_FRAME_BYTES, peer: new PeerVersion() }
  readonly #reader = createCallReader(this.#wire)
  readonly #writer = createEventWriter(this.#wire)
  /** The owner of each request in EX, by its lock. */
  readonly #owners = new Map<number, string>()
  #events: ChannelEvents | undefined
  /** How many more frames the program gets before this connection breaks. */
  #framesLeft: number | undefined
  #sentBytes = 0
  #hasSentClose = false
  #isCloseUndelivered = false
  #lease = new GrantedLease(expiryOf)

  constructor(sockets: Sockets, setup: SocketSetup) {
    const { world, node, random } = setup
    this.#sockets = sockets
    this.#setup = setup
    this.#random = random
    this.#world = world
    this.isDirect = this.process.neighbours.includes(node.name)
    this.#connection = this.#connect()
    const { incarnation } = this.#connection
    this.remote = { cluster: 'swarm', node: node.name, incarnation, role: 'peer' }
    sockets.open.add(this)
  }

  #connect(): Connection {
    const { world, node, client, random } = this.#setup
    return world.connect(node, this.process.program, random, {
      onEvent: (event) => {
        for (const one of [...this.#owed.splice(0), event]) this.#deliver(one)
      },
      onExpired: () => undefined,
      onCut: () => this.#end(),
      hello: client,
      process: this.isDirect
        ? { name: client.node, isDead: () => this.process.main.isKilled }
        : undefined,
    })
  }

  /** As in the gateway. A socket that is broken stays so. */
  #reopen(): void {
    const [{ node }, last] = [this.#setup, this.#connection]
    if (!last.isOpen || node.state === 'down' || node.incarnation !== last.incarnation) return
    last.cut(0)
    this.#owed.push({ kind: 'reopened' })
    this.isLink = false
    this.#lease = new GrantedLease(expiryOf)
    this.#connection = this.#connect()
  }

  receive(events: ChannelEvents): void {
    this.#events = events
    // A channel holds back its close event until it has a receiver, as the transport contract requires.
    if (this.#isCloseUndelivered) this.process.after(0, () => this.#deliverClose())
    else if (this.#unread.length > 0) this.process.after(0, () => this.#read())
  }

  send(frame: Uint8Array): 'sent' {
    const read = this.#reader.decode(frame)
    if (!read.ok) throw new Violation('programs', `a node refuses a frame: ${read.reason}`)
    this.#sentBytes += frame.length
    const bytesMax = this.#sockets.proxied.get(this.process.program) ?? Number.POSITIVE_INFINITY
    for (const call of read.items) this.secret ??= secretIn(call)
    const isBanned = this.#sockets.banned.has(this.secret ?? '')
    if (!this.isDirect && (isBanned || this.#sentBytes > bytesMax)) this.cut(0)
    for (const call of read.items) {
      if (call.kind === 'reopen') this.#reopen()
      else this.#connection.call(withoutProcess(call, this.process))
      this.#note(call)
    }
    if (
      !this.isDirect &&
      this.#sockets.open.has(this) &&
      read.items.some(({ kind }) => kind === 'attach')
    )
      this.#framesLeft ??= this.#sockets.fragile.get(this.process)?.shift()
    return 'sent'
  }

  #note(call: SessionCall): void {
    if (call.kind === 'close' || call.kind === 'reopen') this.#hasSentClose = call.kind === 'close'
    if (call.kind === 'link') this.#world.counts.links += 1
    this.isLink ||= call.kind === 'link'
    if (call.kind === 'confirm') this.#onConfirm(call.entries !== undefined, call.leaseMs)
    if (call.kind === 'attach') this.process.observed.failovers += 1
    if (call.kind === 'request' && this.isLink) this.#world.counts.linkWorlds = 1
    if (call.kind === 'ticket') this.#onHandshake()
    if (call.kind !== 'request') return
    this.process.observed.requesters.get(call.resource.name)?.add(this.secret)
    if (call.owner !== undefined && call.mode === 'EX') this.#owners.set(call.lock, call.owner)
  }

  #onHandshake(): void {
    this.process.observed.secret = this.secret
    this.#sockets.leases.set(this.secret, this.#lease)
    this.process.observed.isOpening = true
  }

  #onConfirm(hasLedger: boolean, leaseMs = -Infinity): void {
    const last = this.#sockets.leases.get(this.secret)
    if (last !== undefined) this.#lease.keep(last, performance.now() + leaseMs)
    this.#sockets.leases.set(this.secret, this.#lease)
    this.#noteFailover(true)
    this.process.observed.failover.resolve()
    // An earlier session may still fail over to deliver its `close`.
    if (hasLedger || this.secret === this.process.observed.secret)
      this.process.observed.onConfirm?.(this.#lease.until)
  }

  #noteFailover(isFailingOver: boolean): void {
    // The failover that delivers a `close` resumes without the session's locks.
    if (this.#hasSentClose && !isFailingOver) return
    this.process.observed.isFailingOver = isFailingOver
  }

  /** The client library never pauses reading. */
  readonly pause = (): void => undefined
  readonly resume = (): void => undefined

  close(): void {
    this.#sockets.open.delete(this)
    this.#connection.cut(0)
  }

  /**
   * A middlebox closes the connection. The node notices after `notifyAfterMs`, or never. Behind a tunnel the
   * program notices only after `silentMs`.
   */
  cut(notifyAfterMs: Millis | undefined, silentMs?: Millis): void {
    this.#logCut(silentMs ?? 0)
    this.#connection.cut(notifyAfterMs)
    if (silentMs === undefined) this.#end()
    else this.process.after(silentMs, () => this.#end())
  }

  /**
   * Like `cut`, together with these other connections of the process. The program sees all of them close
   * before any promise settles.
   */
  cutWith(others: readonly Socket[], notifyAfterMs: Millis | undefined): void {
    this.#logCut(0)
    for (const socket of [this, ...others]) socket.#connection.cut(notifyAfterMs)
    this.#end(others)
  }

  #logCut(forMs: Millis): void {
    if (this.#sockets.open.has(this))
      this.#world.faultLog.add({ kind: 'outage', program: this.process.program }, forMs)
  }

  #end(others: readonly Socket[] = []): void {
    const ended = [this, ...others].filter((socket) => this.#sockets.open.delete(socket))
    if (ended.length === 0) return
    this.process.after(0, () => {
      for (const socket of ended) socket.#deliverClose()
    })
  }

  #deliverClose(): void {
    this.#isCloseUndelivered = this.#events === undefined
    this.#read()
    this.#events?.onClose('the connection has ended')
  }

  /** Events that arrive within a short time share a frame. */
  #deliver(event: SessionEvent): void {
    const { now } = this.#world.simulation
    this.#lease.onEvent(event, now)
    if (event.kind === 'route-lost') this.#world.counts.lostRoutes += 1
    const home = this.isLink ? this.#sockets.leases.get(this.secret) : this.#lease
    if (event.kind === 'completion' && event.outcome === 'granted' && !home?.isRegistered)
      this.process.observed.unregisteredGrants.set(this.secret, now)
    if (this.#unread.push(this.#sockets.withAddresses(event)) > 1) return
    this.process.after(this.#random.pick([0, 0, 1]), () => this.#read())
  }

  /** The gateway closes the connection some time after the last event of a session. That frees no lock. */
  #read(): void {
    const events = this.#events === undefined ? [] : this.#unread.splice(0)
    if (events.length === 0) return
    if (events.some(({ kind }) => kind === 'resumed')) this.#noteFailover(false)
    if (events.some(({ kind }) => kind === 'pong')) this.process.observed.isOpening = false
    if (this.#framesLeft === 0) {
      this.cut(undefined)
      return
    }
    if (this.#framesLeft !== undefined) this.#framesLeft -= 1
    for (const event of events) this.#noteRead(event)
    for (const frame of this.#writer.encode(events)) this.#events?.onFrame(frame)
    const connection = this.#connection
    const isOver = events.findLast(({ kind }) => kind === 'closed' || kind === 'reopened')
    if (isOver?.kind === 'closed' && this.#owed.length === 0 && this.#sockets.open.has(this))
      this.process.after(this.isLink ? REOPENING_MS : CLOSING_MS, () => {
        if (connection !== this.#connection) return
        // This is no fault, so it is not logged.
        this.#connection.cut(undefined)
        this.#end()
      })
  }

  #noteRead(event: SessionEvent): void {
    const { observed, hasJustWoken } = this.process
    const owner = event.kind === 'queued' ? this.#owners.get(event.lock) : undefined
    if (observed.queuedAt.get(owner) === Infinity)
      observed.queuedAt.set(owner, this.#world.simulation.now)
    // After a stall the lease may have expired before this read.
    if (event.kind === 'registered' && !hasJustWoken)
      observed.unregisteredGrants.delete(this.secret)
  }
}

/** A client must allow for drift and for undetected clock jumps. */
function expiryOf(sent: Instant, forMs: Millis): Instant {
  return sent + (forMs * 0.99) / 1.01 - CLIENT_LIMITS.guardMs
}

function secretIn(call: SessionCall): string | undefined {
  if ('secret' in call) return call.secret
  return call.kind === 'ticket' ? offerIn(call.ticket)?.secret : undefined
}

/** Replaces the real host name and pid, on which a run must not depend. The owner of a marker names the host, too. */
export function withoutProcess(call: SessionCall, { pid }: Process): SessionCall {
  if (call.kind === 'request' && call.owner?.startsWith('by '))
    return { ...call, owner: 'by swarm' }
  return call.kind === 'introduce' ? { ...call, host: 'swarm', pid } : call
}
