/**
 * The phases of a world whose clients are programs. They use the real, asynchronous client library, so the
 * simulation pauses after each event that ran program code, until all JavaScript promises have settled.
 */

import { setImmediate as settle } from 'node:timers/promises'
import type { Cluster } from '@holdfast/client'
import type { Instant } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { Violation } from '../checkers/checker.ts'
import { runFaults } from '../schedules/run-faults.ts'
import { leftInTables, missingRecovery, missingView } from '../world/conditions.ts'
import { drawClientTimeout } from '../world/timeouts.ts'
import type { World } from '../world/world.ts'
import { cacheUser } from './cache-job.ts'
import { stepClocks } from './clock-steps.ts'
import {
  addProxy,
  banSessions,
  cutConnections,
  cutsOfJobs,
  disconnectPrograms,
} from './connection-faults.ts'
import { connectEmbedded } from './embedded.ts'
import { guardNodes } from './guarded-nodes.ts'
import { crowdSemaphore, type Job, jobs, overstayer } from './jobs.ts'
import { lateCallbacks } from './late-callbacks.ts'
import { leader } from './leader-job.ts'
import { convertThenRelease, pruner } from './overlapping-jobs.ts'
import { createPersistentJob } from './persistent-jobs.ts'
import { type Clock, Process } from './process.ts'
import { connectTo, type Fate, Program, type ProgramSetup } from './program.ts'
import { ProgramChecker } from './program-checker.ts'
import { cached, orphanAdopter, rareJobs } from './rare-jobs.ts'
import { loadConnectionThread } from './replace-system.ts'
import { withOwnNode } from './replicas.ts'
import { createBacklogJob, reservationJobs } from './reservation-jobs.ts'
import { teamMember } from './rights-jobs.ts'
import { Sockets } from './sockets.ts'
import { detectsDeadlocks } from './task-cycles.ts'
import { createNester } from './task-jobs.ts'
import { createThinPrograms, type Runner } from './thin-programs.ts'
import { ticketJobs } from './ticket-jobs.ts'
import { findKeepingTimer, useSystem } from './virtual-system.ts'

const POLL_MS = 100
/** All programs together finish the jobs that they have begun within this time, ms. */
const FINISH_MS = 120_000
/** A process should end this soon after it has closed its cluster, ms. */
const EXIT_MS = 500
/** After a fault, a session may need this long to deliver its `close` at another node: see `closing.ts`. */
const CLOSING_MS = 2_000

export async function runWithPrograms(world: World): Promise<void> {
  const { options, simulation } = world
  await loadConnectionThread()
  await using loop = new Loop(world)
  const sockets = new Sockets(world)
  useSystem({
    random: simulation.random('system'),
    now: () => simulation.now,
    dial: (...how) => sockets.dial(...how),
  })
  await loop.run(options.warmUpMs)
  const checker = new ProgramChecker(world)
  const clock: Clock = { now: () => simulation.now, after: loop.after }
  const thin = createThinPrograms({ world, checker, sockets, clock, members: membersOf(world) })
  const programs = [...createPrograms(checker, world, sockets, clock), ...thin]
  if (options.hasAccessFile) guardNodes(world, checker.access, clock)
  const running = new Set(programs)
  for (const program of programs) void program.run().then(() => running.delete(program))

  world.pausePrograms = (forMs) => {
    // The lease of a thin client is shorter than the session timeout.
    for (const { process } of sockets.open)
      if (!process.isStalled && process.observed.onConfirm === undefined)
        process.stall(forMs, options.seed % 2 === 0)
  }
  const endFaults = runFaults(world)
  stepClocks(world)
  cutConnections(world, sockets, simulation.now + options.faultMs)
  addProxy(world, sockets, simulation.now + options.faultMs)
  banSessions(world, sockets, simulation.now + options.faultMs)
  await loop.run(simulation.now + options.faultMs)
  endFaults()
  for (const node of world.nodes) node.start()
  world.reconnectPeers()
  await loop.until('all nodes, healed', options.boundMs, () => missingView(world, world.nodes))
  await disconnectPrograms(world, sockets, (ms) => loop.run(simulation.now + ms))

  for (const program of programs) program.end()
  await loop.until('the last jobs', FINISH_MS, () => unfinished(running))
  const closedAt = simulation.now
  const wasSpared = ({ program }: Process): boolean => !world.faultLog.hadFailure(program, closedAt)
  await loop.until('all clusters are closed', EXIT_MS, () => leftInProcess(sockets, wasSpared))
  await loop.until('each close is delivered', CLOSING_MS, () => leftInProcess(sockets, () => true))
  await loop.until('all sessions have ended', options.boundMs, () => leftOfPrograms(world))
  void new Process('operator', [], clock).run(async () => {
    await using cluster = await connectTo(membersOf(world).map(sockets.addressOf))
    await assertOrphans(cluster, checker)
    // The cluster refuses a purge that races with a view change.
    await cluster.purge().catch(() => cluster.purge())
    for await (const { resource, node, session, lock } of cluster.locks({ scope: 'cluster' }))
      if (resource.name.endsWith('/ran')) await cluster.revoke(`${node}/${session}#${lock}`)
  })
  await loop.run(simulation.now + EXIT_MS)
  await loop.until('all orphans are purged', options.boundMs, () => leftInTables(world.nodes))
  world.inspect()
}

/** No graceful shutdown frees an orphan, or drops its program's name from lock listings. */
async function assertOrphans(
  cluster: Cluster,
  { expectedOrphans, isExempt }: ProgramChecker,
): Promise<void> {
  const missing = new Set(expectedOrphans.keys())
  for await (const { resource, program } of cluster.locks({ scope: 'cluster' })) {
    const { name } = resource
    const hasEndedInMove = expectedOrphans.get(name)?.observed.isMoving === true
    if (name.endsWith(` of ${program?.name}`) || isExempt('nameless-orphan', { hasEndedInMove }))
      missing.delete(name)
  }
  if (missing.size === 0) return
  throw new Violation('programs', `the orphans ${[...missing]} or their programs are unknown`)
}

function membersOf({ options }: World): readonly string[] {
  return options.nodes.filter(({ witness }) => !witness).map(({ name }) => name)
}

/** Some programs know one node, and ask it for the others. Some share a machine with one node, or with all. */
function createPrograms(
  checker: ProgramChecker,
  world: World,
  sockets: Sockets,
  clock: Clock,
): readonly Program[] {
  const members = membersOf(world)
  const all = members.map(sockets.addressOf)
  const shared = world.simulation.random('programs')
  const { mayLose, crashesAlone, sessions, hasAccessFile, nestsCalls = false } = world.options
  const menu = nestsCalls ? [createNester(checker)] : drawJobs(world, shared)
  const detects = (name: string): boolean => nestsCalls && detectsDeadlocks(name)
  const fates: Fate[] = ['finishes', 'finishes', 'finishes', 'closes', 'closes-in-move', 'killed']
  const mayCut = cutsOfJobs(world, sockets)
  // A program that stalls for long loses its locks.
  if (mayLose === undefined) fates.push('stands-still')
  const habits = world.simulation.random('habits')
  const habit = habits.pick(['none', 'threads', 'embedded'])
  const haste = world.simulation.random('haste')
  const busyShare = haste.pick([0, 0, 0, 0, 1, 2])
  const asLeader = world.options.hasLeaders ? { jobs: [leader], alwaysJobs: [], isBusy: false } : {}
  const setups = Array.from({ length: 2 + shared.below(5) }, (_, at): ProgramSetup => {
    const name = `p${at + 1}`
    const random = world.simulation.random(name)
    checker.access.addUser(name)
    const addresses = random.chance(1, 4) ? [random.pick(all)] : all
    const isNear = crashesAlone === 'near' || sessions === 'near' || random.chance(1, 4)
    const neighbours = isNear ? random.pick([[random.pick(members)], members]) : []
    const usual: ProgramSetup = {
      name,
      jobs: menu,
      alwaysJobs: alwaysJobsOf(at, menu),
      detectDeadlocks: detects(name),
      fate: random.pick(fates),
      leavesOrphan: mayLose === 'nothing' && at === 0,
      // Busy programs take most of a world's CPU time, so most worlds have just one.
      isBusy: at === 1 || haste.chance(busyShare, 3),
      checker,
      random,
      start: () => new Process(name, neighbours, clock),
      connect: (options) => connectTo(addresses, options),
      kill: sockets.kill,
      mayCut,
      ...asLeader,
    }
    const setup = withOwnTimeout(usual, world)
    // A node without a thread opens no branches.
    if (habit === 'none' || at === 1 || habits.chance(1, 3)) return setup
    if (habit === 'threads') return withThread(setup, world, habits)
    // An embedded program loses its locks with its node, and is no user.
    if (mayLose !== undefined || hasAccessFile) return setup
    const node = world.simulation.node(habits.pick(members))
    return {
      ...setup,
      fate: habits.pick(['finishes', 'closes']),
      start: () => new Process(name, [], clock, node),
      connect: (options) => connectEmbedded(world, node, options),
    }
  })
  // Beside other clients, a node's exit would be waited out.
  const areAllReplicas = world.options.schedule === 'busy-replicas' && world.options.seed % 3 > 0
  return setups
    .slice(0, areAllReplicas ? world.nodes.length : undefined)
    .map((setup, at) => new Program(withOwnNode(setup, at, world, { clock, sockets })))
}

/** Every other program uses semaphores, unless the world is about a single job. */
function alwaysJobsOf(at: number, menu: readonly Job[]): readonly Job[] {
  return at % 2 === 0 && menu.length > 1 ? [crowdSemaphore] : []
}

function drawJobs({ simulation, options }: World, random: Random): readonly Job[] {
  const rare = [...rareJobs, orphanAdopter]
  const usual = random.chance(1, 3) ? [rare, rare, jobs].map((some) => random.pick(some)) : jobs
  const menu = random.chance(1, 3)
    ? [...usual.slice(0, 2), convertThenRelease, convertThenRelease, pruner]
    : usual
  const persistent = createPersistentJob()
  if (options.reservations && options.schedule?.endsWith('-alone')) {
    const backlog = createBacklogJob()
    return reservationJobs.flatMap((job) => [job, backlog, backlog]).concat(persistent)
  }
  if (options.reservations)
    return [...reservationJobs, ...reservationJobs, ...ticketJobs, persistent, persistent]
  if (options.hasAccessFile) return jobs.flatMap((job) => [job, teamMember, teamMember])
  if (options.schedule === 'cached-locks') return [cached]
  if (options.schedule === 'locked-caches') return [cacheUser]
  if (options.schedule === 'late-callbacks') return [lateCallbacks]
  if (options.limitsHolds) return jobs.flatMap((job) => [job, overstayer])
  return options.handsOver || simulation.random('tickets').chance(1, 6) ? ticketJobs : menu
}

/** The program blocks its event loop, and may limit that. */
function withThread(setup: ProgramSetup, { options }: World, random: Random): ProgramSetup {
  // A program that blocks for longer than it has announced loses its locks.
  const mayBlockMs = random.pick([options.mayLose === undefined ? 4_000 : 60_000, 60_000])
  // A stall would add to the script's outage.
  const blocks = random.chance(2, 3) && options.needsFullTimeout !== true
  const fate = blocks ? 'stands-still' : setup.fate
  if (random.chance(2, 3)) return { ...setup, fate }
  return {
    ...setup,
    fate,
    start: () => Object.assign(withTimeoutOf(setup.start(), mayBlockMs), { limitsBlocks: true }),
    connect: (given) => setup.connect({ ...given, mayBlockMs }),
  }
}

function withOwnTimeout(setup: ProgramSetup, { options, simulation }: World): ProgramSetup {
  const sessionTimeoutMs = drawClientTimeout(options, simulation.random(`timeout of ${setup.name}`))
  if (sessionTimeoutMs === (options.timeoutMs ?? 0)) return setup
  return {
    ...setup,
    start: () => withTimeoutOf(setup.start(), sessionTimeoutMs),
    connect: (given) => setup.connect({ ...given, limits: { sessionTimeoutMs } }),
  }
}

function withTimeoutOf(process: Process, timeoutMs: number): Process {
  process.timeoutMs = Math.min(process.timeoutMs, timeoutMs)
  return process
}

function leftOfPrograms(world: World): string | undefined {
  const { nodes } = world
  // A single-node cluster that restarts may still restore locks.
  const leaver = nodes.find((one) => one.machine?.status(one.localNow()).state === 'leaving')
  if (leaver !== undefined) return `${leaver.name} leaves`
  const away = missingView(world, nodes) ?? missingRecovery(nodes)
  if (away !== undefined) return away
  const node = nodes.find(({ machine }) => machine?.engine.held().some(({ orphan }) => !orphan))
  return node && `${node.name} still has a lock that is no orphan`
}

function unfinished(running: ReadonlySet<Runner>): string | undefined {
  if (running.size === 0) return undefined
  return `${[...running].map(({ doing }) => doing).join(', ')} still run`
}

function leftInProcess(
  { open }: Sockets,
  counts: (process: Process) => boolean,
): string | undefined {
  const socket = [...open].find(({ process }) => counts(process))
  if (socket !== undefined)
    return `${socket.process.program} has a connection to ${socket.remote.node}`
  const timer = findKeepingTimer(counts)
  return timer && `a timer of ${timer.delayMs} ms keeps a process alive`
}

/** The event loop of all programs. An error that no program catches ends the world. */
class Loop implements AsyncDisposable {
  readonly #world: World
  readonly #errors: unknown[] = []
  #isAwake = false

  constructor(world: World) {
    this.#world = world
    process.on('uncaughtException', this.#onError).on('unhandledRejection', this.#onError)
  }

  readonly #onError = (error: unknown): void => void this.#errors.push(error)

  readonly after = (delayMs: number, action: () => void): void =>
    this.#world.simulation.after(delayMs, () => {
      this.#isAwake = true
      action()
    })

  async run(until: Instant): Promise<void> {
    do {
      await settle()
      if (this.#errors.length > 0) throw this.#errors[0]
      this.#isAwake = false
      this.#world.simulation.run(until, () => this.#isAwake)
    } while (this.#isAwake)
  }

  /** Lets time pass until nothing is missing. */
  async until(what: string, boundMs: number, missing: () => string | undefined): Promise<void> {
    const { simulation } = this.#world
    const end = simulation.now + boundMs
    while (missing() !== undefined) {
      if (simulation.now >= end) {
        throw new Violation('programs', `${what}: ${missing()} after ${boundMs} ms`)
      }
      await this.run(simulation.now + POLL_MS)
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await settle()
    process.off('uncaughtException', this.#onError).off('unhandledRejection', this.#onError)
  }
}
