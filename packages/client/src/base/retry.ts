/** The client's retry conditions and backoff. */
import { randomInt } from 'node:crypto'
import type { Millis } from '@holdfast/primitives'
import { ConnectError } from './errors.ts'

/** The pause between two searches for a node, in ms. Each search has pauses of its own. */
export const SEARCH_PAUSE_MS = 100

/**
 * Exponential backoff: at least `firstMs` in round 0, doubling each round. Jitter keeps clients from retrying
 * together.
 */
export function backoffMs(firstMs: Millis, round: number, roundMax: number): Millis {
  return randomInt(firstMs, 2 * firstMs) * 2 ** Math.min(round, roundMax)
}

/** True when no node could be reached, and each of them may still come up. */
export function isNoNodeUp(error: unknown): boolean {
  return ConnectError.is(error) && error.attempts.every(({ mayPass }) => mayPass)
}
