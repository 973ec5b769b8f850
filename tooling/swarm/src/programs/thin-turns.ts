/** What the thin programs of a world ask for. */
import type { Random } from '@holdfast/primitives/internal'
import type { Entry } from './program-checker.ts'
import type { ThinRequest } from './thin-client.ts'
import { timeOfDay } from './virtual-system.ts'

interface Turn extends Pick<Entry, 'share'> {
  readonly request: ThinRequest
  /** More fields of the unlock. */
  readonly unlock?: object
}

export interface Turns {
  draw(random: Random): Turn
  /** The name of a resource whose holder an operator revokes. */
  drawRevoked(random: Random): string
}

/** The checker tells semaphores apart by their size. */
const SLOTS = 3

export const LOCK_TURNS: Turns = {
  draw(random) {
    const [name, mode] = [random.pick(['a', 'a', 'b']), random.pick(['EX', 'EX', 'PR'] as const)]
    return { request: { kind: 'request', name, mode, alone: true } }
  },
  drawRevoked: () => 'a',
}

export const RECIPE_TURNS: Turns = {
  draw(random) {
    const turn = random.pick([slot, slot, lead, runOnce])(random)
    const limit = random.chance(1, 4) && { timeoutMs: 1 + random.below(1_000) }
    return { ...turn, request: { ...turn.request, ...limit } }
  },
  drawRevoked: (random) => random.pick(['pool/1', 'pool/2', 'leader', 'job']),
}

function slot(random: Random): Turn {
  const share = { slots: SLOTS, weight: 1 + random.below(SLOTS) }
  return { request: { kind: 'slot', name: 'pool', ...share }, share }
}

function lead(): Turn {
  return { request: { kind: 'lead', name: 'leader' } }
}

function runOnce(random: Random): Turn {
  const times = { atLeastMs: random.pick([0, 500]), dueAt: Math.floor(timeOfDay()) }
  return {
    request: { kind: 'run-once', name: 'job', takeOver: random.chance(1, 2), ...times },
    unlock: { done: random.chance(1, 2) },
  }
}
