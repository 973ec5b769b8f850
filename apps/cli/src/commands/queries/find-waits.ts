/** Finds the cluster's waiting calls and wait cycles, for `status`, `watch` and `why`. */
import type { Cluster, SessionReport } from '@holdfast/client'
import {
  CIRCLE_MS,
  type Circle,
  isOwn,
  rowNameOf,
  type Survey,
  Surveyor,
} from '@holdfast/console/internal'
import { delay } from '../../io/timer.ts'
import { readIfKnown } from './find-locks.ts'

/** Beyond this many locks on contended resources, a program's further calls in one queue are only counted. */
export const CONTENDED_MAX = 100_000

/** `undefined` during a view change. That is just when operators ask, so this must not block. */
export async function readWaits(
  cluster: Cluster,
  sessions: readonly SessionReport[],
  first?: number,
): Promise<Survey | undefined> {
  const surveyor = new Surveyor(CONTENDED_MAX, first)
  const isKnown = await readIfKnown(cluster, surveyor, sessions)
  return isKnown ? surveyor.finish(sessions) : undefined
}

/** Like `readWaits`, but queries again to see whether a newly formed cycle persists. */
export async function waitsIfKnown(
  cluster: Cluster,
  sessions: readonly SessionReport[],
  first?: number,
): Promise<Survey | undefined> {
  const survey = await readWaits(cluster, sessions, first)
  if (survey?.hasYoungCircle !== true) return survey
  await delay(CIRCLE_MS)
  return await readWaits(cluster, sessions, first)
}

/** One line for each of the first `most` wait cycles, plus notes on what was omitted. */
export function describeCycles({ circles, isCut }: Survey, most: number): readonly string[] {
  return [
    ...circles.slice(0, most).map(describeCycle),
    ...(circles.length > most ? [`There are ${circles.length} wait cycles in all.`] : []),
    ...(isCut ? ['Too many calls wait to read them all.'] : []),
  ]
}

function describeCycle(cycle: Circle): string {
  const names = [...new Set(cycle.map(({ call }) => rowNameOf(call)))]
  const more = names.length > 3 ? ` and ${names.length - 3} more` : ''
  const who = isOwn(cycle) ? 'A program waits for itself' : 'Programs wait for each other'
  return `${who} in a cycle: ${names.slice(0, 3).join(', ')}${more}`
}
