/** Finds the waits of the cluster and their circles, for `status` and `watch`. */
import type { Cluster, LockReport, SessionReport } from '@holdfast/client'
import { CIRCLE_MS, type Circle, findCircles, findWaits, type Wait } from '@holdfast/console/waits'
import { writeResource } from '@holdfast/lock-engine/script'
import { delay } from '../io/timer.ts'
import { locksIfKnown } from './find-locks.ts'
import { whose } from './show.ts'

export interface Waits {
  /** The longest comes first. */
  readonly waits: readonly Wait[]
  readonly circles: readonly Circle[]
  /** True when there are too many locks to read, so that waits may be missing. */
  readonly isCut: boolean
}

/** How many locks of contended resources are read. */
const CONTENDED_MAX = 100_000

/** `undefined` while the cluster changes. An operator asks just then, and must not wait for the answer. */
export async function waitsIfKnown(
  cluster: Cluster,
  sessions: readonly SessionReport[],
): Promise<Waits | undefined> {
  const first = await readWaits(cluster, sessions)
  if (first === undefined || first.circles.length > 0) return first
  if (findCircles(first.waits, sessions).length === 0) return first
  // A circle is young, and only those that last are reported.
  await delay(CIRCLE_MS)
  return await readWaits(cluster, sessions)
}

async function readWaits(
  cluster: Cluster,
  sessions: readonly SessionReport[],
): Promise<Waits | undefined> {
  const locks = await locksIfKnown(cluster, { contended: true }, { most: CONTENDED_MAX, isWanted })
  if (locks === undefined) return undefined
  const waits = findWaits(locks)
  const lasting = waits.filter(({ call }) => call.forMs >= CIRCLE_MS)
  return { waits, circles: findCircles(lasting, sessions), isCut: locks.length === CONTENDED_MAX }
}

/** The lockspace with the empty name belongs to the cluster. */
function isWanted({ resource }: LockReport): boolean {
  return resource.space !== ''
}

/** The program that a call waits for. */
export function blockerOf({ holders: [holder, other], behind }: Wait): string {
  if (holder !== undefined) return `${whose(holder)}${other === undefined ? '' : ' and others'}`
  return behind === undefined ? '' : `${whose(behind)}, ahead in the queue`
}

export function circleWords(circle: Circle): string {
  const names = [...new Set(circle.map(({ call }) => writeResource(call.resource)))]
  const more = names.length > 3 ? ` and ${names.length - 3} more` : ''
  return `Programs wait for each other in a circle: ${names.slice(0, 3).join(', ')}${more}`
}
