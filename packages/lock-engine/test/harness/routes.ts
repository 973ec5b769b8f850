/** Does by hand what nodes and clients do when a session moves. */
import type { LedgerEntry, LedgerPlace } from '@holdfast/lock-engine/internal'
import type { NodeId } from '@holdfast/primitives'
import type { Held, Session, World } from './world.ts'

export function routed(world: World, node: NodeId, number = 1, id = 'program'): Session {
  const session = world.session(node)
  world.cluster.give(session.process, {
    kind: 'session-route',
    session: session.number,
    route: { id, number },
    replays: number > 1,
  })
  return session
}

/** The entry of a lock on the name `a`, by its first grant. */
export function entryOf({ number, completions: [grant] }: Held, more = {}): LedgerEntry {
  const { mode = 'NL', token, range } = grant ?? {}
  return {
    lock: number,
    resource: { space: 'test', name: 'a' },
    mode,
    notify: false,
    alone: true,
    ...(token && { token }),
    ...(range && { range }),
    ...more,
  }
}

export function replace(world: World, { process, number }: Session): void {
  world.cluster.give(process, { kind: 'session-replaced', session: number })
}

/** `repeat` makes the unanswered calls again. Nothing is delivered yet. */
export function replay(
  world: World,
  session: Session,
  entries: readonly LedgerEntry[],
  repeat = (_: readonly Held[]): readonly LedgerPlace[] | undefined => [],
): readonly Held[] {
  const { process, number } = session
  const locks = entries.map(() => world.newLock(session))
  world.cluster.give(process, { kind: 'reclaim', session: number, entries, places: [] })
  world.cluster.give(process, {
    kind: 'reclaim',
    session: number,
    entries: [],
    places: repeat(locks) ?? [],
  })
  world.cluster.give(process, { kind: 'reclaims-end', session: number })
  return locks
}
