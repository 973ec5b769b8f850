/**
 * Plays a recipe in several programs at once, and holds what happens against a simple model: a room, and
 * a rule for who may be inside together.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { createRandom } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import type { Cluster } from '../../src/cluster/cluster.ts'
import { createEngineNode } from '../support/engine-node.ts'
import { turn } from '../support/setting.ts'

/** Far longer than a run takes, as machines may be slow. */
const HANG_MS = 300_000

export class Room<Guest> {
  readonly #inside = new Set<Guest>()
  readonly #mayEnter: (guest: Guest, inside: readonly Guest[]) => boolean
  readonly #turnsMax: number
  /** The most guests that were inside at a time. */
  most = 0

  constructor(mayEnter: (guest: Guest, inside: readonly Guest[]) => boolean, turnsMax = 6) {
    this.#turnsMax = turnsMax
    this.#mayEnter = mayEnter
  }

  /** Stays inside for some turns, or until the signal says that the lock is lost. */
  async visit(guest: Guest, signal: AbortSignal, random: Random): Promise<void> {
    const inside = [...this.#inside]
    if (!this.#mayEnter(guest, inside)) {
      throw new Error(`${JSON.stringify(guest)} is inside with ${JSON.stringify(inside)}`)
    }
    this.#inside.add(guest)
    this.most = Math.max(this.most, this.#inside.size)
    signal.addEventListener('abort', () => this.#inside.delete(guest))
    for (let turns = random.below(this.#turnsMax); turns > 0; turns -= 1) await turn()
    this.#inside.delete(guest)
  }
}

export interface Player {
  readonly cluster: Cluster
  readonly random: Random
  /** Aborts soon, late or never. */
  readonly signal: AbortSignal
}

/**
 * Each seed is another interleaving of 30 tasks in 3 programs. In every second one the connections of all
 * programs are cut once. A task may fail because its signal aborted or its lock was lost.
 */
export async function playSeeds(
  seeds: number,
  begin: () => (player: Player) => Promise<void>,
): Promise<void> {
  for (let seed = 1; seed <= seeds; seed += 1) {
    try {
      await Promise.race([playOne(seed, begin()), hang()])
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error })
    }
  }
}

async function hang(): Promise<never> {
  await delay(HANG_MS, undefined, { ref: false })
  throw new Error('a task waits for ever')
}

async function playOne(seed: number, play: (player: Player) => Promise<void>): Promise<void> {
  const random = createRandom(seed)
  const node = createEngineNode(seed)
  const clusters = await Promise.all([node.connect(), node.connect(), node.connect()])
  const players = Array.from({ length: 30 }, async (_, task) => {
    const mine = random.fork(`${task}`)
    const controller = new AbortController()
    for (let turns = mine.below(40); turns > 0; turns -= 1) await turn()
    const cluster = mine.pick(clusters)
    const { signal } = controller
    const playing = play({ cluster, random: mine, signal }).catch((error: unknown) => {
      if (error !== givenUp && !isLoss(error)) throw error
    })
    if (mine.chance(1, 4)) {
      for (let turns = mine.below(20); turns > 0; turns -= 1) await turn()
      controller.abort(givenUp)
    }
    await playing
  })
  if (seed % 2 === 0) {
    for (let turns = random.below(60); turns > 0; turns -= 1) await turn()
    node.cut()
  }
  await Promise.all(players)
  for (let turns = 0; node.busyCount > 0; turns += 1) {
    if (turns > 1_000) throw new Error(`${node.busyCount} locks are left behind`)
    await turn()
  }
  await Promise.all(clusters.map((cluster) => cluster.close()))
}

const givenUp = new Error('the task gave up')

function isLoss(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'lock-lost'
}
