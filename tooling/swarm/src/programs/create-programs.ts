import type { Millis } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { drawClientTimeout } from '../world/timeouts.ts'
import type { World } from '../world/world.ts'
import { cacheUser } from './cache-job.ts'
import { cutsOfJobs } from './connection-faults.ts'
import { connectEmbedded } from './embedded.ts'
import { crowdSemaphore, type Job, jobs, overstayer } from './jobs.ts'
import { lateCallbacks } from './late-callbacks.ts'
import { leader } from './leader-job.ts'
import { convertThenRelease, pruner } from './overlapping-jobs.ts'
import { createPersistentJob } from './persistent-jobs.ts'
import { type Clock, Process } from './process.ts'
import { connectTo, type Fate, Program, type ProgramSetup } from './program.ts'
import type { ProgramChecker } from './program-checker.ts'
import { cached, orphanAdopter, rareJobs } from './rare-jobs.ts'
import { withOwnNode } from './replicas.ts'
import { createBacklogJob, reservationJobs } from './reservation-jobs.ts'
import { teamMember } from './rights-jobs.ts'
import type { Sockets } from './sockets.ts'
import { detectsDeadlocks } from './task-cycles.ts'
import { createNester } from './task-jobs.ts'
import { ticketJobs } from './ticket-jobs.ts'

/** The lengths of synchronous steps: from less than the time between two pings, to most of a lease. */
const STEPS_MS = [50, 400, 900, 1_300, 2_000]
/** About as long as the first lease of a new route. */
const LONG_STEPS_MS = [2_300, 2_600, 2_900]

export function membersOf({ options }: World): readonly string[] {
  return options.nodes.filter(({ witness }) => !witness).map(({ name }) => name)
}

/** Some programs know one node, and ask it for the others. Some share a machine with one node, or with all. */
export function createPrograms(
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
  const fates = fatesOf(world)
  const mayCut = cutsOfJobs(world, sockets)
  const habits = world.simulation.random('habits')
  const habit = habits.pick(world.options.blocks ? ['none'] : ['none', 'threads', 'embedded'])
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
      stepMs: drawStepMs(world, name),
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
    // A node without a thread opens no links.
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

function fatesOf({ options }: World): readonly Fate[] {
  if (options.blocks !== undefined) return ['stands-still']
  const fates: Fate[] = [
    'finishes',
    'finishes',
    'finishes',
    'closes',
    'closes-in-failover',
    'killed',
  ]
  // A program that is paused for long loses its locks.
  return options.mayLose === undefined ? [...fates, 'stands-still'] : fates
}

function drawStepMs({ options, simulation }: World, program: string): Millis | undefined {
  const random = simulation.random(`steps of ${program}`)
  const isInSteps = options.blocks === undefined ? random.chance(1, 3) : options.blocks === 'steps'
  const areLong = options.blocks === 'steps' && options.seed % 3 === 0
  return isInSteps ? random.pick(areLong ? LONG_STEPS_MS : STEPS_MS) : undefined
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
    start: () => Object.assign(withTimeoutOf(setup.start(), mayBlockMs), { mayBlockMs }),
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
