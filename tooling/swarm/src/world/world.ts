/** A world: whole nodes, virtual clients and the checkers, created from the drawn options. */
import type { MembershipTiming, View } from '@holdfast/membership'
import type { NodeInput, NodeMachine, NodeOutput } from '@holdfast/node/internal/machine'
import type { Incarnation, Instant, Millis, NodeName } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { CLIENT_LIMITS } from '@holdfast/session'
import type { LockCall } from '@holdfast/session/internal'
import { createSimulation, drawExponential, type Simulation } from '@holdfast/simulator'
import { Addresses } from '../base/addresses.ts'
import { isNewer } from '../base/newer-view.ts'
import type { WorldNode } from '../base/world-node.ts'
import { createCheckers } from '../checkers/all.ts'
import {
  createExemptions,
  createNodePicker,
  type IsExempt,
  Reopenings,
} from '../checkers/exemptions.ts'
import { type Failure, labelOf, type Report } from '../checkers/failures.ts'
import type { FaultLog } from '../checkers/fault-log.ts'
import { createWorkload } from '../client/behaviours/create-workload.ts'
import type { Workload } from '../client/behaviours/workload.ts'
import { createClient } from '../client/client.ts'
import {
  type Connection,
  type ConnectionEvents,
  createConnection,
  type Intercept,
} from '../client/connection.ts'
import type { Client, ClientBehaviour, ClientSetup } from '../client/contract.ts'
import { createCounts } from './counts.ts'
import { describeTrace } from './describe-trace.ts'
import { createNodeProgram } from './node-program.ts'
import { type ClientOptions, NO_CUTS_MS, type SwarmOptions } from './options.ts'
import type { Carried } from './packet-path.ts'
import { pressSwitch } from './power-switch.ts'
import { Registers } from './store/registers.ts'
import { SimStore } from './store/sim-store.ts'
import { createFaultLog, drawClientTimeout } from './timeouts.ts'
import { createWatch, type Watch } from './watch.ts'

/** A client together with its behaviour. */
export interface WorkingClient {
  readonly client: Client
  readonly workload: Workload
}

/** How many times all tables are read per lease duration. */
const INSPECTIONS_PER_LEASE = 3

export function createWorld(
  options: SwarmOptions,
  given: { readonly traceEntriesMax: number },
): World {
  const world = new World(options, given.traceEntriesMax)
  world.begin()
  return world
}

export class World {
  readonly options: SwarmOptions
  readonly simulation: Simulation<NodeInput, NodeOutput, Carried, NodeMachine>
  readonly workingClients: readonly WorkingClient[]
  readonly counts = createCounts()
  readonly isExempt: IsExempt
  /** The first failure of each label. */
  readonly failures: Failure[] = []
  readonly store: SimStore
  readonly registers: Registers
  /** The nodes whose requests go to another store than `store`. */
  readonly otherStores = new Map<NodeName, SimStore>()
  /** The nodes that run on machines of their own, although the others share one. */
  readonly farNodes = new Set<NodeName>()
  /** The record that each running node has last given to its disk, which may not have it yet. */
  readonly lastWrites = new Map<NodeName, unknown>()
  sessionsAwaitedUntil: number = Number.NEGATIVE_INFINITY
  readonly addresses = new Addresses()
  /** Nodes that are not started again, and to which no client connects. */
  readonly abandoned = new Set<NodeName>()
  readonly switchFailures = new Map<Incarnation, number>()
  /** The timing that an operator gives to the next start of a node. */
  readonly givenTimings = new Map<NodeName, MembershipTiming>()
  /**
   * The id of the real cluster, in a script that creates a second one with the same name. Clients and
   * checkers then ignore the processes that are not in this cluster.
   */
  rightfulCluster: string | undefined
  /** Until then the cluster may agree on fewer voters. */
  votersShrinkUntil: Instant = 0
  /** Until then no packet passes between a client and a node. */
  clientsCutUntil: Instant = 0
  pausePrograms: ((forMs: Millis) => void) | undefined
  intercept: Intercept | undefined
  onNodeEnd: ((node: WorldNode) => void) | undefined
  readonly faultLog: FaultLog
  readonly #watch: Watch
  readonly #connections = new Map<
    string,
    Pick<Connection, 'incarnation' | 'deliver' | 'lose' | 'jam'>
  >()
  readonly #chance: Random
  readonly #waitCycles = { clients: [] }
  #sessions = 0
  #closing = false
  #values = 0

  constructor(options: SwarmOptions, traceEntriesMax: number) {
    this.options = options
    this.faultLog = createFaultLog(options, () => this.simulation.now)
    const reopenings = new Reopenings()
    this.isExempt = createExemptions(this.counts.exemptions, {
      mayLose: options.mayLose,
      reopenings,
      awaitsLostView: () => this.newestView()?.ghosts.some((one) => one.isUnconfirmed) === true,
    })
    this.#watch = createWatch({
      checkers: (locks) => [...createCheckers(options, locks, this), reopenings],
      counts: this.counts,
      now: () => this.simulation.now,
      afterTurn: (action) => this.simulation.after(0, action),
      nodes: () => this.nodes,
      hasFailedOver: () => this.store.hasFailedOver,
      isLeftOut: (node) => this.#isLeftOut(node),
      onSession: (node, { session, event }) =>
        this.#connections.get(`${node.incarnation}/${session}`)?.deliver(event),
      onFence: (node, ghost) => pressSwitch(this, this.#chance, node, ghost),
      onRequest: (node, request) => this.registers.serve(node, request),
      onAwaiting: (forMs) => {
        this.sessionsAwaitedUntil = this.simulation.now + forMs
      },
      onWrite: ({ name }, record) => this.lastWrites.set(name, record),
      onEnd: (node, why) => this.#onNodeEnd(node, why),
    })
    this.simulation = createSimulation({
      seed: options.seed,
      nodes: options.nodes.map(({ name, clockRate, clockOffsetMs }) => ({
        name,
        clockRate,
        clockOffsetMs,
        timerLateMs: options.timerLateMs,
        inputMs: options.inputMs,
      })),
      program: createNodeProgram(options, this.addresses, this.givenTimings),
      observer: this.#watch.observer,
      traceEntriesMax,
    })
    this.simulation.network.setDefaultPath(options.path)
    this.store = new SimStore(this.simulation, options.store?.latencyMs ?? 0)
    if (options.store?.hasTimeline === true) this.store.timeline = 'first'
    if (options.store?.addressesDiffer === true) this.store.addressOf = (node) => `${node}.straße`
    this.registers = new Registers(this)
    this.#chance = this.simulation.random('world')
    this.workingClients = options.clients.map((client) => this.#createWorkingClient(client))
  }

  get nodes(): readonly WorldNode[] {
    return this.simulation.nodes
  }

  readonly report: Report = (finding) => {
    if (this.failures.some((one) => labelOf(one) === labelOf(finding))) return
    const { now, trace } = this.simulation
    this.failures.push({ ...finding, at: now, trace: describeTrace(trace) })
  }

  begin(): void {
    for (const { name, startsAtMs } of this.options.nodes) {
      const node = this.simulation.node(name)
      node.disk.setBehaviour(this.options.disk)
      this.simulation.at(startsAtMs, () => node.start())
    }
    for (const { client } of this.workingClients)
      this.#dialLater(client, drawExponential(this.#chance, 200))
    this.#inspectLater()
  }

  /**
   * Breaks all connections between nodes and makes new ones, so that the nodes send unacknowledged messages
   * again.
   */
  reconnectPeers(): void {
    const running = this.nodes.filter((node) => node.state === 'running')
    for (const node of running) {
      for (const peer of running) {
        const { name, incarnation } = peer
        if (peer === node || incarnation === undefined) continue
        this.simulation.after(1, () =>
          node.give({ kind: 'peer-up', peer: { node: name, incarnation } }),
        )
      }
    }
  }

  /** Creates an extra client at one node, for the final checks. */
  visit(node: WorldNode, name: string, workload: Workload): Client {
    const pick = (): WorldNode | undefined => (node.state === 'down' ? undefined : node)
    const client = this.createClient({ name, clockRate: 1, clockOffsetMs: 0 }, workload, pick)
    this.redial(client)
    return client
  }

  /** Opens a connection to a node whose process is there. */
  connect(node: WorldNode, label: string, random: Random, events: ConnectionEvents): Connection {
    const { simulation } = this
    const maxMs = this.options.clientLatencyMs
    const latency = { kind: 'uniform', minMs: maxMs / 4, maxMs } as const
    this.#sessions += 1
    this.counts.sessions += 1
    this.registers.acceptClient(node, events.hello?.node)
    const session = this.#sessions
    const time = {
      now: () => simulation.now,
      at: simulation.at,
      cutUntil: () => this.clientsCutUntil,
    }
    const setup = { node, session, label, latency, random, intercept: this.intercept, ...time }
    const connection = createConnection(setup, events)
    this.#connections.set(`${node.incarnation}/${session}`, connection)
    return connection
  }

  /**
   * Allocates a session id for a program embedded in a node. `show` reports a synchronously completed call to
   * the checkers.
   */
  embed(
    node: WorldNode,
    deliver: Connection['deliver'],
  ): { readonly session: number; show(call: LockCall): void } {
    const incarnation = node.incarnation as Incarnation
    this.#sessions += 1
    const session = this.#sessions
    this.#connections.set(`${incarnation}/${session}`, {
      incarnation,
      deliver,
      lose: () => undefined,
      jam: () => undefined,
    })
    return { session, show: (call) => this.#watch.onShortcut(node, session, call) }
  }

  /** Jams a third of all connections of clients. */
  jamSome(random: Random, forMs: Millis): void {
    for (const connection of this.#connections.values())
      if (random.chance(1, 3)) connection.jam(forMs)
  }

  /** Opens a session as soon as a node accepts the client. */
  redial(client: Client): void {
    this.#dialLater(client, 20)
  }

  /** Returns the newest view that a live process has installed. */
  newestView(): View | undefined {
    let newest: View | undefined
    for (const { machine } of this.nodes) {
      const view = machine?.view
      if (view !== undefined && (newest === undefined || isNewer(view, newest))) newest = view
    }
    return newest
  }

  /** Tells the checkers that all disks were emptied or restored, so that epochs may come again. */
  forgetEpochs(): void {
    this.#watch.forgetEpochs()
  }

  /** Tells the checkers that an operator may free orphans on this resource, until the returned function is called. */
  revokesOrphan(resource: string): () => void {
    const scope = { resource }
    this.#watch.tell.onPurging(scope, 'asked')
    return () => this.#watch.tell.onPurging(scope, 'purged')
  }

  /** Tells the checkers that an operator's backup may bring an orphan on this resource back. */
  restoresOrphan(resource: string): void {
    const unknown = { owner: undefined, range: undefined, mode: undefined }
    const belief = { client: 'backup', lock: 0, resource, trust: { until: 0 }, ...unknown }
    const fact = { at: this.simulation.now, belief, former: belief, incarnation: '' }
    this.#watch.tell.onOrphan({ ...fact, certain: false })
  }

  inspect(): void {
    this.#watch.inspect()
  }

  /** Ends the sessions of all working clients, and lets none of them connect again. The adopter of their locks still may. */
  closeSessions(): void {
    this.#closing = true
    for (const { client, workload } of this.workingClients) {
      workload.stop()
      client.close()
    }
  }

  #inspectLater(): void {
    this.simulation.after(this.options.timing.promiseMs / INSPECTIONS_PER_LEASE, () => {
      this.inspect()
      this.#inspectLater()
    })
  }

  #createWorkingClient(options: ClientOptions): WorkingClient {
    const random = this.simulation.random(`client ${options.name}`)
    const workload = createWorkload({
      options: this.options.workload,
      random,
      kind: options.kind,
      place: options.place,
      waitCycles: this.#waitCycles,
      reconnect: (client, delayMs) => this.#dialLater(client, delayMs),
      nextValue: () => this.nextValue(),
    })
    const mustOutlastOutage = (): boolean =>
      this.#keepsLocks && this.faultLog.exceeds({ program: options.name, timeoutMs: 0 })
    const pick = createNodePicker<WorldNode>(random, this.isExempt, mustOutlastOutage)
    const client = this.createClient(options, workload, () => this.#pickNode(pick))
    return { client, workload }
  }

  /** What `options` leaves open is drawn. */
  createClient(
    options: Omit<ClientOptions, 'kind' | 'place'> & Partial<ClientSetup>,
    behaviour: ClientBehaviour,
    pick: () => WorldNode | undefined,
  ): Client {
    const random = this.simulation.random(`connection ${options.name}`)
    const now = (): Instant => this.simulation.now
    const at = (time: Instant, action: () => void): void => this.simulation.at(time, action)
    return createClient({
      random,
      limits: {
        ...CLIENT_LIMITS,
        pingMsMax: this.options.pingMs,
        guardMs: this.options.timing.guardMs,
        sessionTimeoutMs: drawClientTimeout(
          this.options,
          this.simulation.random(`timeout of ${options.name}`),
        ),
      },
      outliveMs: this.#drawOutliveMs(options.name),
      hasThread: this.simulation.random(`thread of ${options.name}`).chance(1, 2),
      connectionMs: this.options.connectionMs,
      keepsLocks: this.#keepsLocks,
      isExempt: this.isExempt,
      report: this.report,
      tunnelMs: this.options.tunnelMs,
      latencyMs: this.options.clientLatencyMs,
      isClosing: () => this.#closing,
      now,
      at,
      tell: this.#watch.tell,
      behaviour,
      connect: (label, events, only) => {
        const node = only ? this.nodes.find((one) => one.name === only && one.machine) : pick()
        return node && this.connect(node, label, random, events)
      },
      ...options,
    })
  }

  /** A broken connection would be a second fault, which may use up the time for a session failover. */
  get #keepsLocks(): boolean {
    const { mayLose, connectionMs } = this.options
    return connectionMs === NO_CUTS_MS && (mayLose === 'nothing' || mayLose === 'no lock')
  }

  /** Uses its own random stream, so that the rest of a world does not depend on it. */
  #drawOutliveMs(client: string): Millis | undefined {
    const { sessions } = this.options
    if (sessions !== undefined) return { outlive: 10_000, near: 0, fixed: undefined }[sessions]
    // The connections of such a client are broken at random, which a fault-free world must not have.
    const long = this.options.calm || this.options.crashesAlone === 'near' ? 0 : 10_000
    return this.simulation.random(`survival of ${client}`).pick([undefined, 0, long, long])
  }

  /** A paused node still accepts connections; a dead node does not. */
  #pickNode(pick: (nodes: readonly WorldNode[]) => WorldNode): WorldNode | undefined {
    const open = this.nodes.filter(
      (node) => node.state !== 'down' && !this.abandoned.has(node.name) && !this.#isLeftOut(node),
    )
    return open.length === 0 ? undefined : pick(open)
  }

  #isLeftOut({ machine }: WorldNode): boolean {
    return this.rightfulCluster !== undefined && machine?.view?.clusterId !== this.rightfulCluster
  }

  #dialLater(client: Client, delayMs: Millis): void {
    this.simulation.after(delayMs, () => {
      if (this.#closing && this.workingClients.some((working) => working.client === client)) return
      if (!client.open()) this.#dialLater(client, drawExponential(this.#chance, 200))
    })
  }

  #onNodeEnd(node: WorldNode, why: 'crash' | 'stop'): void {
    this.onNodeEnd?.(node)
    this.lastWrites.delete(node.name)
    this.registers.noteEnd(node, why)
    for (const [key, connection] of this.#connections) {
      if (connection.incarnation !== node.incarnation) continue
      this.#connections.delete(key)
      // When only the process dies, its host resets the connections. When the host dies, nothing is sent.
      const isReset = this.options.crashesAlone !== undefined || this.#chance.chance(2, 3)
      connection.lose(isReset ? this.#chance.below(20) : undefined)
    }
    if (why === 'stop') {
      this.simulation.after(drawExponential(this.#chance, 300), () => this.#restart(node))
    }
  }

  #restart(node: WorldNode): void {
    if (!this.abandoned.has(node.name)) node.start()
  }

  /** Each value in a world is different. */
  nextValue(): Uint8Array {
    this.#values += 1
    return Uint8Array.of(1, this.#values >>> 16, (this.#values >>> 8) & 255, this.#values & 255)
  }
}
