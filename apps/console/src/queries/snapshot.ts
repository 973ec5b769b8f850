/** Reads the sessions and the waits of the cluster. */
import type { Cluster, SessionReport } from '@holdfast/client'
import type { Part, Usage } from '../model/responses.ts'
import { busiestFirst } from '../waits/busiest.ts'
import type { Circle } from '../waits/cycles.ts'
import { countHeld } from '../waits/held.ts'
import { keyOfSession } from '../waits/keys.ts'
import { hasStandbys } from '../waits/summary.ts'
import { type Survey, Surveyor } from '../waits/survey.ts'
import { listLocks } from './locks.ts'
import { linkOf, lockRow, programOf, sessionRow } from './rows.ts'

export interface Snapshot extends Survey {
  readonly sessions: readonly SessionReport[]
  /** True when a node has said that sessions or locks may be missing. */
  readonly isPartial: boolean
  /** The part of this that the page gets. */
  readonly use: Usage
}

/** Beyond this many locks on contended resources, a program's further calls in one queue are only counted. */
const CONTENDED_MAX = 20_000

export async function takeSnapshot(cluster: Cluster): Promise<Snapshot> {
  let isPartial = false
  const onPartial = (): void => {
    isPartial = true
  }
  const found: SessionReport[] = []
  for await (const session of cluster.sessions({ onPartial })) found.push(session)
  const sessions = busiestFirst(found)
  const surveyor = new Surveyor(CONTENDED_MAX)
  await surveyor.read((filter) => listLocks(cluster, filter, onPartial), sessions)
  const survey = surveyor.finish(sessions)
  const { circles, contended, isCut } = survey
  const use = {
    held: await countHeld(cluster, sessions),
    waiting: contended.reduce((sum, { waiting }) => sum + waiting, 0),
    longestWaitMs: contended
      .filter((row) => !hasStandbys(row))
      .reduce((most, { longest }) => Math.max(most, longest?.forMs ?? 0), 0),
    waits: partOf(contended, 10, lockRow),
    circles: partOf(circles, 1, cycleRow),
    sessions: partOf(sessions, 100, sessionRow),
    isPartial: isPartial || isCut,
  }
  return { ...survey, sessions, isPartial, use }
}

function partOf<Item, Row>(
  all: readonly Item[],
  most: number,
  rowOf: (item: Item) => Row,
): Part<Row> {
  return { rows: all.slice(0, most).map(rowOf), count: all.length }
}

function cycleRow(circle: Circle): Usage['circles']['rows'][number] {
  const [lock = { key: '', name: '' }] = circle.map(({ call }) => linkOf(call))
  const calls = circle.flatMap(({ call, blocker }) => [call, blocker])
  const names = new Map(calls.map((one) => [keyOfSession(one), programOf(one)]))
  return { lock, programs: [...names.values()] }
}
