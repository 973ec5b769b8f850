/**
 * Two clusters that get the same steps. In one of them locks may be compact, in the other one they never are. The
 * events, the locks and the answers of queries must be the same. Only the numbers in tokens may differ.
 */
import { createRandom } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import type { LockMode, LockReport } from '../../src/model/messages.ts'
import { type Held, type Session, World } from '../harness/world.ts'
import { shorten } from '../model/shorten.ts'

const modes: readonly LockMode[] = ['NL', 'CR', 'CW', 'PR', 'PW', 'EX', 'EX', 'EX']
const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g']

export interface LifeOptions {
  readonly seed: string
  readonly nodes: number
  readonly steps: number
}

export interface Life {
  readonly fault: string | undefined
  readonly steps: readonly string[]
  /** The sum of the compact locks after each step. */
  readonly compact: number
}

/** Each step has random numbers of its own, so that a life can run again with fewer steps. */
export function liveTwice(options: LifeOptions): Life {
  const all = Array.from({ length: options.steps }, (_, index) => index)
  const life = play(options, all)
  if (life.fault === undefined) return life
  return play(
    options,
    shorten(all, (some) => play(options, some).fault !== undefined),
  )
}

function play({ seed, nodes }: LifeOptions, steps: readonly number[]): Life {
  const variants = [true, false].map((loneLocks) => new Variant(nodes, loneLocks))
  const told: string[] = []
  let compact = 0
  for (const step of steps) {
    const words = variants.map((variant) => variant.step(createRandom(`${seed}/${step}`)))
    told.push(words[0] ?? '')
    const [short, long] = variants.map((variant) => variant.seen())
    if (short !== long) {
      return { fault: `compact: ${short}\nnever: ${long}`, steps: told, compact }
    }
    compact += variants[0]?.compactCount ?? 0
  }
  return { fault: undefined, steps: told, compact }
}

class Variant {
  readonly #world: World
  readonly #nodes: number
  readonly #locks: Held[] = []
  readonly #tokens = new Map<string, bigint>()
  #heard: string[] = []

  constructor(nodes: number, loneLocks: boolean) {
    this.#nodes = nodes
    this.#world = new World({
      nodes,
      loneLocks,
      limits: { idleMs: 1_000, locksPerSessionMax: 6 },
      onEvent: (_process, session, event) => this.#hear(session, event),
    })
    for (let id = 1; id <= nodes; id += 1) for (let count = 0; count < 3; count += 1) this.#open(id)
  }

  get compactCount(): number {
    return this.#processes()
      .map(({ engine }) => engine.describe().split(' compact: ').length - 1)
      .reduce((sum, count) => sum + count, 0)
  }

  #processes() {
    return this.#world.cluster.processes.filter(({ state }) => state === 'up')
  }

  #open(node: number): void {
    this.#world.session(node)
  }

  /** The events of this step, the held locks, and the answers of queries. */
  seen(): string {
    const heard = this.#heard.sort()
    this.#heard = []
    const held = this.#processes().flatMap(({ engine }) => engine.held().map(inWords))
    for (const { engine } of this.#processes()) engine.checkInvariants()
    return [...heard, ...held.sort()].join('; ')
  }

  #hear(session: number, event: object): void {
    const { token, resource, ...rest } = event as { token?: bigint; resource?: unknown }
    void resource
    const locks = (rest as { locks?: readonly LockReport[] }).locks
    const told = locks === undefined ? rest : { ...rest, locks: locks.map(inWords).sort() }
    this.#heard.push(`${session} ${JSON.stringify(told)}`)
    if (token !== undefined) this.#checkToken(session, rest as { lock: number }, token)
  }

  /** Of a grant, only what a store would notice: whether the tokens of one name rise. */
  #checkToken(session: number, { lock }: { lock: number }, token: bigint): void {
    const held = this.#locks.find((one) => one.session.number === session && one.number === lock)
    const name = held === undefined ? this.#asked : this.#names.get(held)
    if (name === undefined) return
    const last = this.#tokens.get(name) ?? 0n
    // A conversion in place, such as from EX to PW, keeps its token.
    if (token < last) this.#heard.push(`token ${token} of ${name} after ${last}`)
    this.#tokens.set(name, token)
  }

  readonly #names = new Map<Held, string>()
  #asked: string | undefined

  step(random: Random): string {
    const draw = random.below(100)
    if (draw < 45) return this.#request(random)
    if (draw < 75) return this.#unlock(random)
    if (draw < 83) return this.#convert(random)
    if (draw < 86) return this.#close(random)
    if (draw < 90) return this.#query(random)
    if (draw < 95) return this.#pass(random)
    return this.#changeView(random)
  }

  #session(random: Random): Session | undefined {
    const open = this.#world.sessions.filter(
      ({ closed, process }) => !closed && process.state === 'up',
    )
    return open.length === 0 ? undefined : random.pick(open)
  }

  #request(random: Random): string {
    const session = this.#session(random)
    if (session === undefined) return 'no session'
    const name = random.pick(names)
    const mode = random.pick(modes)
    const options = {
      noQueue: random.chance(1, 3),
      notify: random.chance(1, 2),
      useValue: random.chance(1, 12),
      ...(random.chance(1, 12) ? { owner: 'pair' } : {}),
      ...(random.chance(1, 12) ? { persistent: true } : {}),
    }
    this.#asked = name
    const held = this.#world.request(session, name, mode, options)
    this.#names.set(held, name)
    this.#locks.push(held)
    this.#world.settle()
    return `s${session.number} requests ${mode} on ${name} ${JSON.stringify(options)}`
  }

  #lock(random: Random): Held | undefined {
    const own = this.#locks.filter(
      ({ session: { closed, process } }) => !closed && process.state === 'up',
    )
    return own.length === 0 ? undefined : random.pick(own.slice(-12))
  }

  #unlock(random: Random): string {
    const held = this.#lock(random)
    if (held === undefined) return 'no lock'
    this.#world.unlock(held)
    this.#world.settle()
    return `s${held.session.number} unlocks ${held.number}`
  }

  #convert(random: Random): string {
    const held = this.#lock(random)
    if (held === undefined) return 'no lock'
    const mode = random.pick(modes)
    const isCancel = random.chance(1, 4)
    if (isCancel) this.#world.cancel(held)
    else this.#world.convert(held, mode, { noQueue: random.chance(1, 2) })
    this.#world.settle()
    return `s${held.session.number} ${isCancel ? 'cancels' : `converts to ${mode}`} ${held.number}`
  }

  #close(random: Random): string {
    const session = this.#session(random)
    if (session === undefined) return 'no session'
    this.#world.close(session)
    this.#open(session.process.id)
    this.#world.settle()
    return `s${session.number} ends`
  }

  #query(random: Random): string {
    const session = this.#session(random)
    if (session === undefined) return 'no session'
    const filter = random.pick([
      undefined,
      { resource: { space: 'test', name: random.pick(names) } },
      { node: `n${1 + random.below(this.#nodes)}`, details: true },
    ])
    this.#world.query(session, filter === undefined ? {} : { filter })
    this.#world.settle()
    return `s${session.number} asks for ${JSON.stringify(filter)}`
  }

  #pass(random: Random): string {
    const ms = random.pick([10, 700, 3_000])
    this.#world.cluster.pass(ms)
    return `${ms} ms pass`
  }

  #changeView(random: Random): string {
    const id = 1 + random.below(this.#nodes)
    if (this.#nodes === 1 || random.chance(1, 2)) {
      this.#world.changeView({ knowsLastActive: random.chance(3, 4) })
      return 'a view like the last'
    }
    this.#world.halt(id)
    this.#world.changeView()
    this.#world.boot(id)
    this.#world.changeView()
    for (let count = 0; count < 3; count += 1) this.#open(id)
    return `node ${id} dies and comes back`
  }
}

/** Leaves out what depends on when something was done, or on which node masters a name. */
function inWords(report: object): string {
  const { token, forMs, since, master, directory, ...rest } = report as Record<string, unknown>
  void [token, forMs, since, master, directory]
  return JSON.stringify(Object.entries(rest).sort())
}
