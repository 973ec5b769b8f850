/**
 * A mark beside the loopback token tells the next node on that port that programs trust saved locks. That node may
 * have another data folder, and then grants nothing for a while.
 */
import { ORDERED_PROMISE_MAX } from '@holdfast/membership'
import type { Millis } from '@holdfast/primitives'
import { timeOfDay } from '@holdfast/transport/timers'
import { loopbackMarkAgeMs, loopbackPort, markLoopbackPort } from '@holdfast/transport-ws'

/** A ping may be answered between the mark and the promise. And some systems count whole seconds. */
const SLACK_MS: Millis = 5_000

/** Sets or removes the mark. Rejects when no folder takes it. */
export async function markSaved(address: string, hasSaved: boolean): Promise<void> {
  const port = loopbackPort(address)
  if (port !== undefined) await markLoopbackPort(port, hasSaved)
}

/** The time of day at which the last node on this port saved locks. `undefined` when no program can trust them any more. */
export async function timeOfMark(address: string): Promise<number | undefined> {
  const port = loopbackPort(address)
  const ageMs = port === undefined ? undefined : await loopbackMarkAgeMs(port)
  const isFresh = ageMs !== undefined && ageMs < ORDERED_PROMISE_MAX + SLACK_MS
  return isFresh ? timeOfDay() - ageMs : undefined
}
