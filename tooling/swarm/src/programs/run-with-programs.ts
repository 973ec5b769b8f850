/**
 * The phases of a world whose clients are programs. They use the real, asynchronous client library, so the
 * simulation pauses after each event that ran program code, until all JavaScript promises have settled.
 */

import { setImmediate as settle } from 'node:timers/promises'
import type { Cluster } from '@holdfast/client'
import type { Instant } from '@holdfast/primitives'
import { Violation } from '../checkers/checker.ts'
import { runFaults } from '../schedules/run-faults.ts'
import { leftInTables, missingRecovery, missingView } from '../world/conditions.ts'
import { type Goal, stepsTo } from '../world/within.ts'
import type { World } from '../world/world.ts'
import { stepClocks } from './clock-steps.ts'
import { addProxy, banSessions, cutConnections, disconnectPrograms } from './connection-faults.ts'
import { createPrograms, membersOf } from './create-programs.ts'
import { guardNodes } from './guarded-nodes.ts'
import { createLinkBreakers } from './link-breaks.ts'
import { type Clock, Process } from './process.ts'
import { connectTo } from './program.ts'
import { ProgramChecker } from './program-checker.ts'
import { loadConnectionThread } from './replace-system.ts'
import { Sockets } from './sockets.ts'
import { createThinPrograms, type Runner } from './thin-programs.ts'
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
  const create = options.schedule === 'links-break' ? createLinkBreakers : createPrograms
  const programs = [...create(checker, world, sockets, clock), ...thin]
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
  const missing = (): string | undefined => missingView(world, world.nodes)
  await loop.reach({ checker: 'service-returns', boundMs: options.boundMs, missing })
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
    await assertOrphans(cluster, checker, options.backlogFrom === 0)
    // The cluster refuses a purge that races with a view change.
    await cluster.purge().catch(() => cluster.purge())
    for await (const { resource, node, session, lock } of cluster.locks({ scope: 'cluster' }))
      if (resource.name.endsWith('/ran')) await cluster.revoke(`${node}/${session}#${lock}`)
  })
  await loop.run(simulation.now + EXIT_MS)
  await loop.until('all orphans are purged', options.boundMs, () => leftInTables(world.nodes))
  world.inspect()
}

/** No graceful shutdown frees an orphan, or drops its program's name from lock listings. Only a backlog has no names. */
async function assertOrphans(
  cluster: Cluster,
  { expectedOrphans, isExempt }: ProgramChecker,
  isBacklog: boolean,
): Promise<void> {
  const missing = new Set(expectedOrphans.keys())
  for await (const { resource, program } of cluster.locks({ scope: 'cluster' })) {
    const { name } = resource
    const hasEndedInFailover = expectedOrphans.get(name)?.observed.isFailingOver === true
    if (
      name.endsWith(` of ${program?.name}`) ||
      (isBacklog && program === undefined) ||
      isExempt('nameless-orphan', { hasEndedInFailover })
    )
      missing.delete(name)
  }
  if (missing.size === 0) return
  throw new Violation('programs', `the orphans ${[...missing]} or their programs are unknown`)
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
    const lacking = (): string | undefined => {
      const one = missing()
      return one && `${what}: ${one}`
    }
    await this.reach({ checker: 'programs', boundMs, missing: lacking })
  }

  async reach(goal: Goal): Promise<void> {
    for (const until of stepsTo(this.#world, goal, POLL_MS)) await this.run(until)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await settle()
    process.off('uncaughtException', this.#onError).off('unhandledRejection', this.#onError)
  }
}
