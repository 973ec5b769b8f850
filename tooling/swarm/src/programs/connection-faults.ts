/**
 * Breaks the connections of programs: a single one, all of a program's at once, and the new ones during a
 * session failover.
 */
import { TIMING_DEFAULT } from '@holdfast/membership'
import type { Instant, Millis } from '@holdfast/primitives'
import { drawExponential } from '@holdfast/simulator'
import { NO_CUTS_MS } from '../world/options.ts'
import type { World } from '../world/world.ts'
import type { Process } from './process.ts'
import type { Sockets } from './sockets.ts'

/** How many times the failovers of all programs are interrupted at the end of a world. */
const BROKEN_FAILOVERS = 3

export function cutConnections(world: World, sockets: Sockets, until: Instant): void {
  const { simulation, options } = world
  const { connectionMs, mayLose, timing } = options
  const random = simulation.random('cuts')
  const tunnels = simulation.random('tunnels')
  const outages = simulation.random('outages')
  if (connectionMs === undefined || connectionMs === NO_CUTS_MS) return
  const hasTunnels = mayLose === undefined && tunnels.chance(1, 2)
  // Several breaks within one lease may use up all the time that a program has for its failover.
  const gapMs = mayLose === undefined ? 0 : timing.promiseMs
  const isOutage = (): boolean => mayLose === undefined && outages.chance(1, 3)
  const cutLater = (): void =>
    simulation.after(gapMs + drawExponential(random, connectionMs), () => {
      if (simulation.now >= until) return
      cutLater()
      // A local connection is reset, as by `ss -K`.
      const open = [...sockets.open]
      if (open.length === 0) return
      const socket = random.pick(open)
      simulation.trace.add(simulation.now, socket.process.program, 'cut from', socket.remote.node)
      // A tunnel stops forwarding, and later closes each side separately.
      if (hasTunnels) return socket.cut(tunnels.below(1_000), tunnels.below(5_000))
      const others = open.filter((one) => one !== socket && one.process === socket.process)
      const notifyAfterMs = random.chance(1, 2) ? random.below(50) : undefined
      if (!isOutage()) return socket.cutWith([], notifyAfterMs)
      breakFailovers(world, sockets, socket.process)
      socket.cutWith(others, notifyAfterMs)
    })
  cutLater()
}

/** In some worlds the first program sits behind a proxy that lets only a few calls through each connection. */
export function addProxy({ simulation, options }: World, sockets: Sockets, until: Instant): void {
  const random = simulation.random('proxy')
  if (options.mayLose !== undefined || random.chance(2, 3)) return
  sockets.proxied.set('p1', random.pick([300, 600, 2_000]))
  simulation.at(until, () => sockets.proxied.clear())
}

/**
 * In some worlds individual sessions of a busy program can no longer reach any node, while its other sessions
 * continue.
 */
export function banSessions(
  { simulation, options }: World,
  sockets: Sockets,
  until: Instant,
): void {
  const random = simulation.random('bans')
  if (options.mayLose !== undefined || random.chance(1, 2)) return
  const ban = (): void => {
    if (simulation.now >= until) return
    simulation.after(1 + random.below(3_000), ban)
    const open = [...sockets.open]
    const busy = new Set(open.filter(({ isLink }) => isLink).map(({ process }) => process))
    const fit = open.filter(({ process, secret }) => busy.has(process) && secret !== undefined)
    if (fit.length === 0) return
    const { process, secret = '' } = random.pick(fit)
    simulation.trace.add(simulation.now, process.program, 'is banned with', secret)
    sockets.banned.add(secret)
  }
  simulation.at(until, () => sockets.banned.clear())
  ban()
}

/** Returns the function with which a job has its connections cut, once they have carried its last calls. */
export function cutsOfJobs(
  { simulation, options }: World,
  sockets: Sockets,
): (process: Process) => void {
  const random = simulation.random('cuts of jobs')
  return (process) => {
    if (options.mayLose !== undefined || random.chance(1, 2)) return
    process.after(options.clientLatencyMs / 4, () => {
      const own = [...sockets.open].filter((one) => one.process.program === process.program)
      for (const socket of own) if (!socket.isDirect) socket.cut(random.below(50))
    })
  }
}

/**
 * Breaks all connections of each program at once. No lock may be lost, so this happens while no node is
 * leaving: the two together could use up the time for a failover.
 */
export async function disconnectPrograms(
  world: World,
  sockets: Sockets,

  pass: (ms: Millis) => Promise<void>,
): Promise<void> {
  const { simulation, options } = world
  const { promiseMs } = options.timing
  if (options.connectionMs === undefined || options.mayLose !== 'nothing') return
  // A shorter lease leaves no time for several failovers.
  const brokenFailovers = promiseMs < TIMING_DEFAULT.promiseMs ? 0 : BROKEN_FAILOVERS
  await pass(3 * promiseMs)
  // The node of a single-node cluster may still wait for its previous incarnation's sessions before it shuts
  // down.
  if (world.nodes.some((one) => one.machine?.status(one.localNow()).state === 'leaving')) return
  for (let outage = 0; outage <= brokenFailovers; outage += 1) {
    const remote = [...sockets.open].filter(({ isDirect }) => !isDirect)
    // In the last outage a program notices the loss of its links before that of its home.
    if (outage === BROKEN_FAILOVERS) remote.reverse()
    for (const [process, [socket, ...others]] of Map.groupBy(remote, (one) => one.process)) {
      simulation.trace.add(simulation.now, process.program, 'cut from', 'all nodes')
      if (outage > 0) breakFailovers(world, sockets, process)
      socket?.cutWith(others, undefined)
    }
    await pass(1.5 * promiseMs)
  }
}

/** The next one or two connections of the process break during the failover to them. */
function breakFailovers({ simulation }: World, sockets: Sockets, process: Process): void {
  const random = simulation.random(`failovers of ${process.program} at ${simulation.now}`)
  const frames = Array.from({ length: random.pick([1, 1, 2]) }, () => random.below(5))
  simulation.trace.add(simulation.now, process.program, 'failovers break after frames', frames)
  sockets.fragile.set(process, frames)
}
