/** Opens, leaves, locks, deaths and views in any order. */

import { createRandom } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { expect, test } from 'vitest'
import type { EngineEvent } from '../src/model/messages.ts'
import { modes } from './harness/specification.ts'
import { partOf } from './harness/sweep.ts'
import { type Session, World } from './harness/world.ts'
import { type Answered, internalLocks, leave, open } from './spaces/calls.ts'

const seeds = partOf(400)
const steps = 80

/** Five nodes with one session each. */
class Game {
  readonly #random: Random
  readonly #world: World
  /** The calls that want a new lockspace: `session call`. */
  readonly #new = new Set<string>()
  /** The attributes for each session that has the lockspace open. */
  readonly #open = new Map<Session, string>()
  readonly #asked: (readonly [Session, Answered])[] = []
  opened = 0
  lost = 0

  constructor(seed: number) {
    this.#random = createRandom(`game ${seed}`)
    this.#world = new World({
      nodes: 5,
      seed,
      onEvent: (_process, number, event) =>
        this.#hear(this.#world.sessions[number - 1] as Session, event),
    })
    for (const { id } of this.#world.running) this.#world.session(id)
  }

  get #living(): readonly Session[] {
    return this.#world.sessions.filter(({ process }) => process.state === 'up')
  }

  play(): void {
    for (let step = 0; step < steps; step += 1) this.#act()
    this.#world.changeView()
    this.#checkOpens()
    this.#checkDiscards()
  }

  #act(): void {
    const [random, world] = [this.#random, this.#world]
    const session = random.pick(this.#living)
    const action = random.below(24)
    if (action < 5) this.#openFor(session)
    else if (action < 8) this.#leave(session)
    else if (action < 12) this.#lock(session)
    else if (action === 12 && this.#living.length > 2) {
      world.halt(session.process.id, { mute: random.chance(1, 2) })
      world.installAll(world.propose({ knowsLastActive: random.chance(1, 2) }))
    } else if (action === 13) world.changeView()
    else for (let left = random.below(8); left > 0; left -= 1) world.cluster.deliverOne()
  }

  /** A new lock, at the root or below another one of the session, or another mode for an old one. */
  #lock(session: Session): void {
    const [mode, name] = [this.#random.pick(modes), this.#random.pick(['n', 'm'])]
    const old = session.locks.get(1 + this.#random.below(1 + session.locks.size))
    const terms = { useValue: true, alone: false }
    if (old === undefined || this.#random.chance(1, 3))
      this.#world.request(session, name, mode, terms)
    else if (this.#random.chance(1, 2)) this.#world.convert(old, mode)
    else this.#world.request(session, name, mode, { ...terms, parent: old })
  }

  #leave(session: Session): void {
    this.#open.delete(session)
    this.#asked.push([session, leave(this.#world, session, 'discard')])
  }

  #openFor(session: Session): void {
    const valueBytes = this.#random.pick([16, 32])
    const options = this.#random.pick([
      { create: 'existing' },
      { create: 'new', attributes: { valueBytes } },
      { attributes: { valueBytes } },
    ] as const)
    if (options.create === 'new') this.#new.add(`${session.number} ${session.calls + 1}`)
    this.#asked.push([session, open(this.#world, session, options)])
  }

  #hear(session: Session, event: EngineEvent): void {
    if (event.kind === 'lost') this.lost += 1
    if (event.kind !== 'space' || event.outcome !== 'opened') return
    this.opened += 1
    const others = this.#living.filter((other) => other !== session && this.#open.has(other))
    if (this.#new.has(`${session.number} ${event.call}`)) expect(others).toHaveLength(0)
    this.#open.set(session, JSON.stringify(event.attributes))
    for (const other of others) expect(this.#open.get(other)).toBe(this.#open.get(session))
  }

  /** Each open and each leave has its answer. Exactly the nodes that have the lockspace open have a lock on it. */
  #checkOpens(): void {
    const nodes = this.#living.filter((one) => this.#open.has(one)).map(({ process }) => process.id)
    const holders = internalLocks(this.#world).map((words) => words.replace(/^\d+: /, ''))
    expect(holders.sort()).toEqual(nodes.map((node) => `${node} PR`).sort())
    const unanswered = this.#asked.filter(
      ([one, answer]) => one.process.state === 'up' && !answer().said,
    )
    expect(unanswered).toHaveLength(0)
  }

  /** When all have left, every call has ended, and nothing is left of any lock. */
  #checkDiscards(): void {
    for (const session of this.#living) open(this.#world, session)
    this.#world.settle()
    for (const session of this.#living) this.#leave(session)
    this.#world.settle()
    for (const { answers, completions, calls, process } of this.#living) {
      expect(answers.size + completions.size).toBe(calls)
      expect(process.engine.idle).toBe(true)
    }
  }
}

test('all who have it open agree, one that is new is alone, and every call is answered', () => {
  let opened = 0
  let lost = 0
  for (let seed = 0; seed < seeds; seed += 1) {
    const game = new Game(seed)
    try {
      game.play()
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error })
    }
    opened += game.opened
    lost += game.lost
  }
  expect(opened).toBeGreaterThan(seeds)
  expect(lost).toBeGreaterThan(seeds)
})
