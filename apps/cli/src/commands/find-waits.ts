/** Finds the waits of the cluster and their circles, for `status`, `watch` and `why`. */
import type { Cluster, SessionReport } from '@holdfast/client'
import { CIRCLE_MS, type Circle, isOwn, type Survey, Surveyor } from '@holdfast/console/internal'
import { writeResource } from '@holdfast/lock-engine/internal/script'
import { delay } from '../io/timer.ts'
import { readIfKnown } from './find-locks.ts'

/** After so many locks of contended resources, a command only counts the further calls of a program in one queue. */
export const CONTENDED_MAX = 100_000

/** `undefined` while the cluster changes. An operator asks just then, and must not wait for the answer. */
export async function readWaits(
  cluster: Cluster,
  sessions: readonly SessionReport[],
): Promise<Survey | undefined> {
  const surveyor = new Surveyor(CONTENDED_MAX)
  const isKnown = await readIfKnown(cluster, { contended: true }, (lock) => surveyor.add(lock))
  return isKnown ? surveyor.finish(sessions) : undefined
}

/** As `readWaits`, but sees whether a young circle lasts. */
export async function waitsIfKnown(
  cluster: Cluster,
  sessions: readonly SessionReport[],
): Promise<Survey | undefined> {
  const first = await readWaits(cluster, sessions)
  if (first?.hasYoungCircle !== true) return first
  await delay(CIRCLE_MS)
  return await readWaits(cluster, sessions)
}

/** A sentence for each of the first circles, and for what is left out. */
export function circleWords({ circles, isCut }: Survey, most: number): readonly string[] {
  return [
    ...circles.slice(0, most).map(sentenceOf),
    ...(circles.length > most ? [`There are ${circles.length} circles in all.`] : []),
    ...(isCut ? ['Too many calls wait to read them all.'] : []),
  ]
}

function sentenceOf(circle: Circle): string {
  const names = [...new Set(circle.map(({ call }) => writeResource(call.resource)))]
  const more = names.length > 3 ? ` and ${names.length - 3} more` : ''
  const who = isOwn(circle) ? 'A program waits for itself' : 'Programs wait for each other'
  return `${who} in a circle: ${names.slice(0, 3).join(', ')}${more}`
}
