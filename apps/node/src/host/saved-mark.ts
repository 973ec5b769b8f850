/**
 * Warns the next node on the same loopback port that programs still hold locks from the node before it.
 *
 * A node that is alone saves its locks in its data folder when it stops in order, or when a program asks for that. The programs keep these locks during
 * the restart. The next node may start with another data folder, and would then grant the same locks a second time.
 *
 * So the node also writes a *mark*: a small file for its port, outside the data folder, beside the loopback token.
 * The next node may find a fresh mark without the saved locks that belong to it. That node grants nothing until the programs'
 * trust in those locks has expired (`machine/restart/restoring.ts`).
 */
import { ORDERED_PROMISE_MAX } from '@holdfast/membership'
import type { Millis } from '@holdfast/primitives'
import { timeOfDay } from '@holdfast/transport/timers'
import {
  loopbackMarkAgeMs,
  loopbackMarksKeptMs,
  loopbackPort,
  markLoopbackPort,
} from '@holdfast/transport-ws/internal'

/** A ping may be answered between the mark and the promise. And some systems count whole seconds. */
const SLACK_MS: Millis = 5_000

let lastMark: Promise<unknown> = Promise.resolve()

/** Sets or removes the mark, after the earlier calls have done so. Rejects when the next node would miss it. */
export async function markSaved(address: string, hasSaved: boolean): Promise<void> {
  const port = loopbackPort(address)
  if (port === undefined) return
  const marking = lastMark.then(() => markLoopbackPort(port, hasSaved))
  lastMark = marking.catch(() => undefined)
  await marking.catch(async (error: unknown) => {
    if (await takesMarks()) throw error
  })
}

/** False where no folder for marks can be written, as on a read-only root. There a new node waits instead (`listen-first.ts`). */
export async function takesMarks(): Promise<boolean> {
  return Number.isFinite(await loopbackMarksKeptMs())
}

/** The time of day at which the last node on this port saved locks. `undefined` when no program can trust them any more. */
export async function timeOfMark(address: string): Promise<number | undefined> {
  const port = loopbackPort(address)
  const ageMs = port === undefined ? undefined : await loopbackMarkAgeMs(port)
  const isFresh = ageMs !== undefined && ageMs < ORDERED_PROMISE_MAX + SLACK_MS
  return isFresh ? timeOfDay() - ageMs : undefined
}
