/** Reads the sessions and the waits of the cluster. */
import type { Cluster, SessionReport } from '@holdfast/client'
import type { Part, Use, WaitRow } from '../model/answers.ts'
import { CIRCLE_MS, type Circle, findCircles } from '../waits/circles.ts'
import { findWaits, type Wait } from '../waits/waits.ts'
import { listLocks } from './locks.ts'
import { linkOf, lockRow, sessionRow, shortProgramOf } from './rows.ts'

export interface Look {
  readonly sessions: readonly SessionReport[]
  readonly waits: readonly Wait[]
  readonly circles: readonly Circle[]
  /** The part of this that the page gets. */
  readonly use: Use
}

/** How many locks of contended resources are read. */
const CONTENDED_MAX = 20_000

export async function look(cluster: Cluster): Promise<Look> {
  const sessions: SessionReport[] = []
  for await (const session of cluster.sessions()) sessions.push(session)
  sessions.sort((a, b) => b.waiting - a.waiting || b.held - a.held)
  const { locks, hasMore, isPartial } = await listLocks(cluster, { contended: true }, CONTENDED_MAX)
  const waits = findWaits(locks)
  const lasting = waits.filter(({ call }) => call.forMs >= CIRCLE_MS)
  const circles = findCircles(lasting, sessions)
  const inCircles = new Set(circles.flat().map(({ call }) => call))
  const use = {
    held: sessions.reduce((sum, { held }) => sum + held, 0),
    waits: partOf(waits, 10, (wait) => waitRow(wait, inCircles.has(wait.call))),
    circles: partOf(circles, 3, circleRow),
    sessions: partOf(sessions, 100, sessionRow),
    isPartial: isPartial || hasMore,
  }
  return { sessions, waits, circles, use }
}

function partOf<Item, Row>(
  all: readonly Item[],
  most: number,
  rowOf: (item: Item) => Row,
): Part<Row> {
  return { rows: all.slice(0, most).map(rowOf), count: all.length }
}

function waitRow({ call, holders: [holder, other], behind }: Wait, isInCircle: boolean): WaitRow {
  const held = holder && `${shortProgramOf(holder)}${other === undefined ? '' : ' and others'}`
  const blocker = held ?? (behind === undefined ? '' : `${shortProgramOf(behind)}, in the queue`)
  return { ...lockRow(call), program: shortProgramOf(call), blocker, isInCircle }
}

function circleRow(circle: Circle): Use['circles']['rows'][number] {
  const [lock = { key: '', name: '' }] = circle.map(({ call }) => linkOf(call.resource))
  return { lock, programs: circle.map(({ call }) => shortProgramOf(call)) }
}
