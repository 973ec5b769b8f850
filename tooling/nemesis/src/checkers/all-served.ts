import type { Event } from '../history/event.ts'
import { readUses, type Use } from '../history/uses.ts'
import type { Checker, Violation } from './checker.ts'

/** Liveness: every call completes, unless its client was killed. */
export const allServed: Checker = {
  name: 'all-served',
  check(history) {
    const waiting = readUses(history).filter(({ endedAt }) => endedAt === undefined)
    return waiting.filter((use) => !wasKilled(use, history)).map(describe)
  },
}

function wasKilled(use: Use, history: readonly Event[]): boolean {
  return history.some(
    (event) =>
      event.kind === 'client-killed' && event.client === use.client && event.at >= use.askedAt,
  )
}

function describe({ client, name, askedAt, grantedAt }: Use): Violation {
  const what =
    grantedAt === undefined
      ? `${client} asked for ${name} and was never served`
      : `${client} was granted ${name} and could never give it back`
  return { at: askedAt, what }
}
