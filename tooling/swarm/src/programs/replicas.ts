/**
 * Programs that call the shipped `embed` on a store, at once or lazily. Their node's thread crashes or is
 * terminated while they compute, or they exit with slow exit handlers. The next process starts the node again.
 */
import type { Cluster, ConnectOptions } from '@holdfast/client'
import { createGuardedClock } from '@holdfast/client/internal'
import { type EmbedOptions, embed, NodeError } from '@holdfast/node'
import { type DaemonNode, Rpc, serveNode, type ToProgram } from '@holdfast/node/internal/embed'
import type { Instant } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import type { WorldNode } from '../base/world-node.ts'
import { Violation } from '../checkers/checker.ts'
import { clocksOf } from '../faults/clock-faults.ts'
import { withReplicas } from '../schedules/programs/replicas.ts'
import type { World } from '../world/world.ts'
import { holding, type Job, take } from './jobs.ts'
import { createNodeInThread } from './node-in-thread.ts'
import { type Clock, currentProcess } from './process.ts'
import type { ProgramSetup } from './program.ts'
import { type NodeWorker, OsProcess, ReplicaThread } from './replica-process.ts'
import type { Sockets } from './sockets.ts'
import { delay } from './virtual-system.ts'

const ENDS = ['thread throws', 'thread throws', 'thread is terminated', 'exits'] as const
const DEATH_POLL_MS = 500
const unused = async (): Promise<never> => Promise.reject(new Error('the world runs the register'))
const STORE = {
  description: 'the store of the world',
  check: unused,
  read: unused,
  swap: unused,
  close: unused,
}

interface Surroundings {
  readonly clock: Clock
  readonly sockets: Sockets
}

/** In the scripts with replicas, makes the program with this index one, if the world has a node for it. */
export function withOwnNode(
  setup: ProgramSetup,
  at: number,
  world: World,
  { clock, sockets }: Surroundings,
): ProgramSetup {
  const node = world.nodes[at]
  if (!node || !withReplicas.some(({ name }) => name === world.options.schedule)) return setup
  const replica = new Replica(setup.name, world, { clock, sockets }, node)
  const { isBusy } = replica
  const blocks = isBusy && setup.random.chance(1, 2)
  const fate = blocks
    ? 'stands-still'
    : setup.random.pick(['stays', 'finishes', 'closes', 'stands-still'] as const)
  const { start, connect, job, blocker } = replica
  replicasOf.set(world, [...(replicasOf.get(world) ?? []), replica])
  return {
    ...setup,
    fate,
    isBusy,
    jobs: [isBusy ? blocker : job],
    start,
    connect,
    alwaysJobs: [...(isBusy ? Array(6).fill(blocker) : [job]), setup.random.pick(setup.jobs)],
  }
}

const replicasOf = new WeakMap<World, readonly Replica[]>()

class Replica {
  /** True if its program opens links. */
  readonly isBusy: boolean
  readonly #sockets: Sockets
  readonly #name: string
  readonly #world: World
  readonly #clock: Clock
  readonly #node: WorldNode
  readonly #random: Random
  readonly #faultsUntil: Instant
  #main: ReplicaThread | undefined
  #worker: NodeWorker | undefined
  #failedStarts = 0
  /** Set while the node is down because of this replica. */
  #endFault: (() => void) | undefined

  constructor(name: string, world: World, { clock, sockets }: Surroundings, node: WorldNode) {
    this.isBusy = world.options.schedule?.startsWith('busy-replicas') === true
    this.#sockets = sockets
    this.#name = name
    this.#world = world
    this.#clock = clock
    this.#node = node
    this.#random = world.simulation.random(`replica ${name}`)
    this.#faultsUntil = clock.now() + world.options.faultMs
    world.simulation.at(this.#faultsUntil, () => this.#startNode())
  }

  get #mayFail(): boolean {
    return this.#clock.now() < this.#faultsUntil
  }

  readonly start = (): ReplicaThread => {
    this.#main?.kill()
    const main = new ReplicaThread(this.#name, new OsProcess(this.#world, this.#clock, this.#node))
    main.onWorker = (worker) => worker.thread.after(0, () => this.#serve(worker))
    main.onUncaught = (error) => {
      if (!NodeError.is(error)) throw error
      this.#exit(main)
    }
    // A process notices its death at its next event.
    const poll = (): void => main.after(DEATH_POLL_MS, poll)
    poll()
    void main.death.promise.then(() => this.#sockets.kill(main))
    this.#main = main
    return main
  }

  readonly connect = async (options: ConnectOptions): Promise<Cluster> => {
    const { clocks } = clocksOf(this.#world, this.#node)
    const mayBlockMs = this.#random.pick([this.isBusy ? Infinity : 0, 7_000, 7_000])
    currentProcess().mayBlockMs = mayBlockMs
    const connect = { ...options, mayBlockMs, clock: createGuardedClock(clocks, clocks.wall) }
    const lazy = this.#random.chance(1, 2)
    const given = { store: lazy ? () => STORE : STORE, lazy, connect, onEvent: () => undefined }
    const cluster = await embed(given as unknown as EmbedOptions)
    if (lazy) await this.#startByCalls(cluster)
    return cluster
  }

  /** Several first calls share one start. If that fails, the next ones try again. */
  async #startByCalls(cluster: Cluster): Promise<void> {
    this.#world.counts.lazyStarts += 1
    await delay(this.#random.below(1_000))
    for (;;) {
      const failures = this.#failedStarts
      const first = cluster.lockspace('replicas').request(this.#name, () => undefined)
      const ends = await Promise.allSettled([first, cluster.ready()])
      const failed = ends.find((one) => one.status === 'rejected')
      if (failed === undefined) return
      if (!NodeError.is(failed.reason) || failed.reason.code !== 'store-unusable') return
      if (this.#failedStarts === failures)
        throw new Violation('programs', `${this.#name} did not try to start its node again`)
    }
  }

  /** All replicas take turns at one lock, and some end while they hold it. */
  readonly job: Job = async (context) => {
    const { cluster, process, random } = context
    const entry = await take(context, cluster.lockspace('replicas'), 'replicas/shared', {
      mode: 'EX',
    })
    await holding(context, entry, async () => {
      await delay(random.below(200))
      const worker = this.#worker as NodeWorker
      if (random.chance(1, 8))
        worker.thread.after(0, () => this.#end(process as ReplicaThread, worker))
      await delay(10 + random.below(200))
    })
  }

  /** Holds locks that the replicas share, most of them on its links, and blocks. Some replica may end meanwhile. */
  readonly blocker: Job = async (context) => {
    const { cluster, process, checker, random } = context
    const key = `replicas/${random.pick(['a', 'b', 'c'])}`
    const entry = await take(context, cluster.lockspace('replicas'), key, { mode: 'EX' })
    await holding(context, entry, async () => {
      await delay(random.below(200))
      if (!this.#mayFail || random.chance(3, 4)) return
      const forMs = random.below(Math.ceil(random.pick([1, 2, 5]) * checker.promiseMs))
      const others = replicasOf.get(this.#world)?.filter((one) => one !== this) ?? []
      if (others.length > 0 && random.chance(2, 3)) random.pick(others).#endWithin(forMs / 2)
      checker.noteStall(process, 'block', forMs)
      process.stall(forMs, random.chance(1, 2))
      await delay(1)
    })
  }

  #endWithin(ms: number): void {
    const [main, worker] = [this.#main, this.#worker]
    if (main && worker)
      worker.thread.after(this.#random.below(1 + Math.floor(ms)), () => this.#end(main, worker))
  }

  /** Does what `node-thread.ts` does. */
  #serve(worker: NodeWorker): void {
    const program: ToProgram = new Rpc(worker.port as never)
    program.serve({
      start: (request) => serveNode(program, () => this.#createNode(worker), request),
    })
    program.notify('loaded')
  }

  async #createNode(worker: NodeWorker): Promise<DaemonNode> {
    const [world, random] = [this.#world, this.#random]
    const { promiseMs } = world.options.timing
    await delay(random.below(300))
    if (this.#mayFail && random.chance(1, 6)) {
      this.#failedStarts += 1
      world.faultLog.add({ kind: 'severe', program: this.#name }, 0)
      throw new NodeError('the store refuses the login', { code: 'store-unusable' })
    }
    this.#startNode()
    this.#worker = worker
    if (!this.isBusy) this.#endWithin(16 * promiseMs)
    return createNodeInThread(world, worker.thread, { random, sockets: this.#sockets }, () =>
      this.#onDown(),
    )
  }

  #end(main: ReplicaThread, worker: NodeWorker): void {
    const [{ counts, simulation }, how] = [
      this.#world,
      this.isBusy && this.#random.chance(1, 2) ? 'exits' : this.#random.pick(ENDS),
    ]
    if (!this.#mayFail || main.isExiting || this.#node.state !== 'running') return
    counts[how === 'exits' ? 'replicaExits' : 'threadEnds'] += 1
    simulation.trace.add(simulation.now, this.#name, how, undefined)
    if (how === 'exits') main.after(0, () => this.#exit(main))
    else this.#endThread(main, worker, how === 'thread throws')
  }

  #endThread(main: ReplicaThread, worker: NodeWorker, hasExitEvent: boolean): void {
    const { promiseMs } = this.#world.options.timing
    if (!main.isStalled) main.stall(this.#random.below(Math.ceil(2 * promiseMs)), true)
    if (hasExitEvent) worker.thread.emitExit()
    else main.os.outlive(() => this.#node.crash())
    worker.thread.kill()
    this.#onDown()
    main.after(0, () => worker.emit('exit', 1))
  }

  #exit(main: ReplicaThread): void {
    const handlersMs = this.#random.pick([1, this.#world.options.timing.promiseMs])
    this.#world.faultLog.add({ kind: 'severe', program: this.#name }, handlersMs)
    main.emitExit()
    this.#clock.after(handlersMs, () => {
      main.kill()
      main.os.end()
    })
  }

  #onDown(): void {
    this.#endFault ??= this.#world.faultLog.add({ kind: 'severe' })
    if (!this.#mayFail) this.#startNode()
  }

  #startNode(): void {
    if (this.#endFault === undefined) return
    this.#endFault()
    this.#endFault = undefined
    if (!this.#world.abandoned.has(this.#node.name)) this.#node.start()
  }
}
