/**
 * Simulates programs in other languages, which contend for locks or recipes through their agents. An
 * operator revokes some of their locks.
 */
import type { Cluster, Lock } from '@holdfast/client'
import type { Random } from '@holdfast/primitives/internal'
import { Violation } from '../checkers/checker.ts'
import type { World } from '../world/world.ts'
import { AgentPair, type PairSetup, PROCESS_STATES } from './agent-pair.ts'
import { type Clock, Process } from './process.ts'
import { connectTo } from './program.ts'
import type { Entry, ProgramChecker } from './program-checker.ts'
import type { Sockets } from './sockets.ts'
import { THIN_SPACE, type ThinLock } from './thin-client.ts'
import { LOCK_TURNS, RECIPE_TURNS, type Turns } from './thin-turns.ts'
import { delay } from './virtual-system.ts'

/** A program of any kind, as the phases of a world see it. */
export interface Runner {
  /** What it is doing, for the message about one that never ends. */
  readonly doing: string
  /** Resolves after `end`, when all its connections are closed. */
  run(): Promise<void>
  end(): void
}

export interface Environment {
  readonly world: World
  readonly checker: ProgramChecker
  readonly sockets: Sockets
  readonly clock: Clock
  readonly members: readonly string[]
}

type PairFault = (pair: AgentPair, random: Random) => void

const pauseMs = (random: Random): number => random.below(random.pick([300, 3_000, 6_000]))
const pauseProgram: PairFault = ({ program }, random) => {
  if (!program.isStalled) program.stall(pauseMs(random), random.chance(1, 2))
}

const ENDS_AGENT: readonly PairFault[] = [
  (pair, random) => [pauseProgram(pair, random), pair.killAgent()],
  (pair, random) => [pauseProgram(pair, random), pair.stopAgent()],
]

/** What happens to a pair while its program holds a lock. */
const PAIR_FAULTS: readonly PairFault[] = [
  pauseProgram,
  pauseProgram,
  ({ agent }, random) => agent.isStalled || agent.stall(pauseMs(random), random.chance(1, 2)),
  (pair) => pair.cutAgent(),
  (pair, random) => [pauseProgram(pair, random), pair.cutAgent()],
  (pair) => pair.killProgram(),
  (pair) => pair.agent.isStalled || pair.freezeProgram(),
  ...ENDS_AGENT,
]

const silence: PairFault = (pair, random) => {
  const state = random.chance(1, 3) ? 'running' : random.pick(PROCESS_STATES)
  if (!pair.agent.isStalled) pair.freezeProgram(state)
}
const WATCHED_FAULTS: readonly PairFault[] = PAIR_FAULTS.flatMap((fault) => [fault, silence])

/** A third of the worlds with programs has these, too. */
export function createThinPrograms(environment: Environment): readonly Runner[] {
  const { world, sockets, members, clock, checker } = environment
  const shared = world.simulation.random('agents')
  if (!shared.chance(1, 3)) return []
  const turns = world.simulation.random('agent recipes').chance(1, 3) ? RECIPE_TURNS : LOCK_TURNS
  const scoped = world.simulation.random('scoped locks').chance(1, 3)
  const isWatched = world.simulation.random('watched processes').chance(1, 3)
  const pairFaults = isWatched ? WATCHED_FAULTS : PAIR_FAULTS
  const all = members.map(sockets.addressOf)
  const mayLose = world.options.mayLose === undefined
  const { crashesAlone, sessions } = world.options
  const programs = Array.from({ length: 2 + shared.below(3) }, (_, at) => {
    const name = `t${at + 1}`
    const random = world.simulation.random(name)
    const isNear = crashesAlone === 'near' || sessions === 'near' || random.chance(1, 2)
    const first = random.below(all.length)
    const setup = {
      name,
      addresses: [...all.slice(first), ...all.slice(0, first)],
      neighbours: isNear ? members : [],
      clock,
      sockets,
      latencyMs: random.pick(mayLose ? [0.1, 5, 50] : [0.1, 5]),
      isWatched,
      note: (what: string, detail?: unknown) => checker.note(name, what, detail),
    }
    const faults = mayLose ? pairFaults : []
    return new ThinProgram(setup, { checker, random, turns, faults, scoped })
  })
  return mayLose ? [...programs, new Revoker(environment, all, shared, turns)] : programs
}

interface ThinWorkload {
  readonly checker: ProgramChecker
  readonly random: Random
  readonly turns: Turns
  readonly faults: readonly PairFault[]
  /** The agent keeps a revoked lock until the program's unlock. */
  readonly scoped: boolean
}

class ThinProgram implements Runner {
  readonly doing: string
  readonly #setup: PairSetup
  readonly #workload: ThinWorkload
  #isEnding = false

  constructor(setup: PairSetup, workload: ThinWorkload) {
    this.doing = setup.name
    this.#setup = setup
    this.#workload = workload
  }

  async run(): Promise<void> {
    for (let pid = 1; !this.#isEnding; pid += 1) {
      const pair = new AgentPair(this.#setup, pid)
      const life = pair.program.run(() => this.#live(pair))
      await Promise.race([life, pair.program.death.promise])
      await pair.over.promise
    }
  }

  end(): void {
    this.#isEnding = true
  }

  async #live(pair: AgentPair): Promise<void> {
    const { client } = pair
    const { random } = this.#workload
    await client.opened.promise
    const work = async (): Promise<void> => {
      while (!this.#isEnding && client.end === undefined) await this.#takeTurn(pair)
    }
    await Promise.all(Array.from({ length: 1 + random.below(2) }, work))
    client.close({ reason: 'asked' })
    await delay(random.below(300))
  }

  async #takeTurn(pair: AgentPair): Promise<void> {
    const { checker, random, turns, faults, scoped } = this.#workload
    const { client, program: process } = pair
    const { request, share, unlock } = turns.draw(random)
    // A program does not learn which slots it has, so only their sum is checked.
    const name = share === undefined ? request.name : checker.newOwner(process.program)
    let entry: Entry<ThinLock> | undefined
    const lock = await client.lock({ ...request, scoped }, (held) => {
      entry = { process, key: `${THIN_SPACE}/${name}`, lock: held, ...(share && { share }) }
      checker.enter(entry)
      followDoubts(checker, entry)
      if (share !== undefined) checker.assertWithinLimit(entry, share.slots)
      else if (held.mode === 'EX') checker.assertNewest(entry as unknown as Entry<Lock>)
    })
    await delay(random.below(random.pick([10, 300, 2_000])))
    if (lock === undefined || entry === undefined) return
    if (lock.held && faults.length > 0 && random.chance(1, 4)) {
      this.#setup.note('has a mishap')
      const fault = random.pick(faults)
      fault(pair, random)
      const stallMs = Math.max(process.stallLeftMs, pair.agent.stallLeftMs)
      // A thin client's own lease is short, whatever the session timeout.
      const isSevere = ENDS_AGENT.includes(fault) || stallMs > checker.promiseMs / 6
      checker.faults.add(
        { kind: isSevere ? 'severe' : 'outage', program: process.program },
        stallMs,
      )
      await delay(random.below(1_000))
    }
    checker.leave(entry)
    await client.unlock(lock, unlock)
  }
}

/** Checks wait while a lock is in doubt. A pong then vouches that nobody else has had the lock meanwhile. */
function followDoubts(checker: ProgramChecker, entry: Entry<ThinLock>): void {
  const { process, key, lock, share } = entry
  lock.onDoubt = (isInDoubt) => {
    if (isInDoubt) return checker.leave(entry)
    checker.enter(entry)
    if (share !== undefined) return checker.assertWithinLimit(entry, share.slots)
    if (lock.mode === 'EX' && checker.lastTokenOf(key) !== lock.token)
      throw new Violation('agents', `${process.program} went on with ${key} after another holder`)
  }
}

class Revoker implements Runner {
  readonly doing = 'the revoker'
  readonly #process: Process
  readonly #checker: ProgramChecker
  readonly #addresses: readonly string[]
  readonly #random: Random
  readonly #turns: Turns
  #isEnding = false

  constructor(
    { clock, checker }: Environment,
    addresses: readonly string[],
    random: Random,
    turns: Turns,
  ) {
    this.#process = new Process('revoker', [], clock)
    this.#checker = checker
    this.#addresses = addresses
    this.#random = random
    this.#turns = turns
  }

  run(): Promise<void> {
    // Faults end or refuse many of its calls, and the other programs check those errors.
    const ignore = (): undefined => undefined
    return this.#process.run(async () => {
      await using cluster = await connectTo(this.#addresses).catch(ignore)
      while (cluster !== undefined && !this.#isEnding) {
        await delay(this.#random.below(4_000))
        await this.#revokeOne(cluster).catch(ignore)
      }
    })
  }

  end(): void {
    this.#isEnding = true
  }

  async #revokeOne(cluster: Cluster): Promise<void> {
    const filter = { resource: { space: THIN_SPACE, name: this.#turns.drawRevoked(this.#random) } }
    for await (const { sessionId, lock, granted, program } of cluster.locks({ filter })) {
      if (granted === undefined || sessionId === undefined) continue
      const end = this.#checker.faults.add({ kind: 'revocation', program: program?.name })
      const target = this.#random.chance(2, 3) ? `${sessionId}#${lock}` : sessionId
      return await cluster.revoke(target).finally(end)
    }
  }
}
