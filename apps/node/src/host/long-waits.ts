/** Reports each long-waiting lock call once, on the master of its resource. */
import type { LockEngine } from '@holdfast/lock-engine'
import { writeResource } from '@holdfast/lock-engine/internal/script'
import type { Instant, Millis } from '@holdfast/primitives'
import { delay } from '@holdfast/transport/timers'
import type { NodeEvent } from '../options/events.ts'

const LONG_MS: Millis = 5_000
const PAUSE_MS: Millis = 1_000
/** The scan pauses after this many resources, to stay cheap on a node with a million of them. */
const BATCH_SIZE = 5_000
const REST_MS: Millis = 25

interface WaitWatch {
  readonly engine: Pick<LockEngine, 'longWaits'>
  readonly now: () => Instant
  readonly notify: (event: NodeEvent) => void
  readonly isOver: () => boolean
}

/**
 * Each scan covers the calls that crossed the threshold since the previous one, so no per-call state is
 * needed.
 */
export async function watchLongWaits({ engine, now, notify, isOver }: WaitWatch): Promise<void> {
  const pause = (ms: Millis): Promise<void> => delay(ms, undefined, { ref: false })
  for (let after = now() - LONG_MS; ;) {
    await pause(PAUSE_MS)
    const until = now() - LONG_MS
    const scan = engine.longWaits(after, until)
    let step = scan.next()
    for (let steps = 1; step.done !== true && !isOver(); steps += 1) {
      if (steps % BATCH_SIZE === 0) await pause(REST_MS)
      step = scan.next()
    }
    if (step.done !== true || isOver()) return
    for (const { resource, mode, since, calls } of step.value) {
      const forMs = Math.round(now() - since)
      notify({ kind: 'long-wait', resource: writeResource(resource), mode, forMs, calls })
    }
    after = until
  }
}
