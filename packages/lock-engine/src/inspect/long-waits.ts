/** Finds the calls that have waited for long, for the log of a node. */
import type { Instant } from '@holdfast/primitives'
import { LockWalk } from '../master/lock-walk.ts'
import type { MasterCopy } from '../master/resource.ts'
import type { Trees } from '../master/trees.ts'
import type { LockMode } from '../model/lock-mode.ts'
import type { ResourceName } from '../model/messages.ts'
import { isStandby } from '../model/recipe-labels.ts'
import { nameOf } from '../model/resource-key.ts'
import { forEachInSteps, type Job } from '../services/long-work.ts'

/** Some calls that wait for one resource. */
export interface LongWait {
  readonly resource: ResourceName
  /** The mode that the first of them wants. */
  readonly mode: LockMode
  /** When the first of them was queued. */
  readonly since: Instant
  readonly calls: number
}

/** A semaphore's caller would leave a line for each slot. */
function isRoutine(call: MasterCopy): boolean {
  return isStandby(call) || call.label?.startsWith('semaphore of ') === true
}

/** The calls queued in the interval (`after`, `until`]. */
export function* findLongWaits(
  trees: Trees,
  after: Instant,
  until: Instant,
): Job<readonly LongWait[]> {
  const found: LongWait[] = []
  const walk = new LockWalk()
  for (const resource of trees.resources) {
    yield
    if (resource.converting.size + resource.waiting.size === 0) continue
    let first: Pick<LongWait, 'mode' | 'since'> | undefined
    let calls = 0
    yield* forEachInSteps(walk.over(resource, trees.newestSerial), (call) => {
      if (!call?.wanted || call.since <= after || call.since > until || isRoutine(call)) return
      first ??= { mode: call.wanted.mode, since: call.since }
      calls += 1
    })
    if (first !== undefined) found.push({ resource: nameOf(resource.key), ...first, calls })
  }
  return found
}
