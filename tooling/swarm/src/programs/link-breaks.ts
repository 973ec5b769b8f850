/**
 * The programs of `links-break`. Each opens its links, takes locks over them, and then has one fault of its own connections.
 * No node fails, so only the rules for links can save those locks.
 */
import type { Lock } from '@holdfast/client'
import type { Millis } from '@holdfast/primitives'
import { Violation } from '../checkers/checker.ts'
import type { World } from '../world/world.ts'
import { holding, type Job, type JobContext } from './jobs.ts'
import { type Clock, Process } from './process.ts'
import { connectTo, Program } from './program.ts'
import type { ProgramChecker } from './program-checker.ts'
import type { Socket, Sockets } from './sockets.ts'
import { delay } from './virtual-system.ts'

/** Enough for each node to be the master of some. */
const NAMES = 16
/** A program that has no links after so many requests will open none. */
const REQUESTS_MAX = 400
/** Time for the home to record a link, and for the nodes to poll each other. */
const MOMENT_MS: Millis = 300
/** How long the program takes to notice the end of a connection behind a tunnel. */
const TUNNEL_MS: Millis = 8_000

interface Scene extends JobContext {
  readonly world: World
  readonly home: Socket
  /** A link with locks. */
  readonly link: Socket
  readonly atHome: readonly Lock[]
  readonly onLinks: readonly Lock[]
}

/** The scene runs under all locks of the links, and under no other. None of them may be lost. */
function keeping(play: (scene: Scene) => Promise<void>): (scene: Scene) => Promise<void> {
  return async (scene) => {
    const { process, checker, atHome, onLinks } = scene
    await Promise.all(atHome.map((lock) => lock.unlock()))
    const entries = onLinks.map((lock) => ({ process, key: `links/${lock.resource.name}`, lock }))
    for (const entry of entries) checker.enter(entry)
    const work = play(scene).then(() => delay(checker.promiseMs / 2))
    await Promise.all(entries.map((entry) => holding(scene, entry, () => work)))
  }
}

async function expectFailover({ process }: Scene, withinMs: Millis): Promise<void> {
  const { failovers } = process.observed
  await delay(withinMs)
  if (process.observed.failovers > failovers) return
  const sentence = `${process.program} has not failed over ${withinMs} ms after the loss of a link`
  throw new Violation('script', sentence)
}

function pause({ process, checker }: Scene, forMs: Millis): Promise<void> {
  checker.noteStall(process, 'pause', forMs)
  for (const one of [process, process.thread]) one.stall(forMs, true)
  return delay(forMs + MOMENT_MS)
}

const SCENES: readonly ((scene: Scene) => Promise<void>)[] = [
  // Only the program notices the end of a link (Z2, Z3).
  keeping((scene) => {
    scene.link.cut(undefined)
    return expectFailover(scene, 2 * scene.checker.promiseMs)
  }),
  // Only the link's node notices, and its poll reaches the home before the program can fail over (Z3, Z4).
  keeping(async (scene) => {
    scene.link.cut(0, TUNNEL_MS)
    await Promise.all([expectFailover(scene, 4 * MOMENT_MS), pause(scene, MOMENT_MS)])
  }),
  // The program then fails over to a member that has already answered that poll (Z4).
  keeping((scene) => {
    scene.link.cut(0)
    scene.home.cut(undefined)
    return pause(scene, MOMENT_MS)
  }),
  // The home has no lock, and its base lease expires. Its extension still covers the locks of the links (C6).
  keeping((scene) => {
    scene.home.cut(0)
    return pause(scene, 1.5 * scene.checker.promiseMs)
  }),
  // The keepalive thread renews for a while, and is then paused until the extension has expired, too (C7, C9).
  async ({ process, checker, world, atHome, onLinks }) => {
    const locks = [...atHome, ...onLinks]
    const [renewsMs, forMs] = [2 * checker.promiseMs, 6 * checker.promiseMs]
    checker.noteStall(process, 'pause', forMs)
    process.stall(forMs, true)
    world.simulation.after(renewsMs, () => process.thread.stall(forMs - renewsMs, true))
    world.simulation.after(forMs - 1, () => {
      if (process.run(() => locks.some(({ held }) => held)))
        throw new Violation('script', `${process.program} relies on an expired renewal`)
    })
    await delay(forMs + MOMENT_MS)
    if (locks.every(({ signal }) => signal.aborted)) return
    throw new Violation('script', `${process.program} has not lost all locks with its session`)
  },
]

/** Returns the open connections of the program's session, once it has a link to each node but its home. */
async function openLinks(context: JobContext, world: World, sockets: Sockets): Promise<Socket[]> {
  const { cluster, process, checker } = context
  const own = (): Socket[] => [...sockets.open].filter((one) => one.process === process)
  const lockOne = async (): Promise<void> =>
    (await cluster.lockspace('links').acquire(checker.newOwner(process.program))).unlock()
  for (let made = 0; own().filter(({ isLink }) => isLink).length < world.nodes.length - 1;) {
    if (made >= REQUESTS_MAX) throw new Violation('script', `${process.program} opens no links`)
    made += (await Promise.all(Array.from({ length: 8 }, lockOne))).length
  }
  await delay(MOMENT_MS)
  return own()
}

async function setScene(context: JobContext, world: World, sockets: Sockets): Promise<Scene> {
  const { cluster, process, checker } = context
  const open = await openLinks(context, world, sockets)
  const names = Array.from({ length: NAMES }, () => checker.newOwner(process.program))
  const locks = await Promise.all(names.map((name) => cluster.lockspace('links').acquire(name)))
  const locksAt = ({ remote }: Socket): readonly Lock[] => {
    const held = world.simulation.node(remote.node).machine?.engine.held() ?? []
    return locks.filter((_, at) => held.some(({ resource }) => resource.name === names[at]))
  }
  const home = open.find(({ isLink }) => !isLink)
  const link = open.find((one) => one.isLink && locksAt(one).length > 0)
  if (home === undefined || link === undefined)
    throw new Violation('script', `${process.program} has no lock on a link`)
  const atHome = locksAt(home)
  return {
    ...context,
    world,
    home,
    link,
    atHome,
    onLinks: locks.filter((one) => !atHome.includes(one)),
  }
}

export function createLinkBreakers(
  checker: ProgramChecker,
  world: World,
  sockets: Sockets,
  clock: Clock,
): readonly Program[] {
  const addresses = world.nodes.map(({ name }) => sockets.addressOf(name))
  return SCENES.map((play, at) => {
    const name = `p${at + 1}`
    let hasBegun = false
    const breakLinks: Job = async (context) => {
      if (hasBegun) return await delay(checker.promiseMs / 3)
      hasBegun = true
      await play(await setScene(context, world, sockets))
    }
    return new Program({
      ...{ name, checker, jobs: [breakLinks], alwaysJobs: [], fate: 'stays', stepMs: undefined },
      ...{ detectDeadlocks: false, leavesOrphan: false, isBusy: false },
      random: world.simulation.random(name),
      start: () => new Process(name, [], clock),
      connect: (options) => connectTo(addresses, options),
      kill: sockets.kill,
      mayCut: () => undefined,
    })
  })
}
