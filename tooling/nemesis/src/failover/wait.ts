import { setTimeout as delay } from 'node:timers/promises'
import { now } from '../history/event.ts'

/** Even a busy machine is done long before. */
const TIMEOUT_MS = 120_000

/** Polls until `isDone` gives something truthy. `what` completes "waited in vain until". */
export async function waitUntil(what: string, isDone: () => unknown): Promise<void> {
  const endAt = now() + TIMEOUT_MS
  while (!(await isDone())) {
    if (now() > endAt) throw new Error(`waited in vain until ${what}`)
    await delay(200)
  }
}
