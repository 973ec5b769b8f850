/**
 * A restart file that warns the next node on the same loopback port of session leases that outlive its
 * predecessor.
 *
 * A single-node cluster saves sessions in its data directory, at graceful shutdown or on a client's request.
 * Those clients keep their locks during a restart.
 *
 * Invariant: the next node on that port grants no conflicting lock while such a lease may be valid.
 *
 * The data directory alone cannot ensure this. Suppose client A holds a lock in EX, and the node saves A's
 * session and stops. A node starts on the same port with a different data directory, knows nothing of A, and
 * grants the lock to B while A still uses it.
 *
 * So each save also writes a restart file for the port, outside the data directory, next to the loopback
 * token. A node that finds a recent restart file without the matching saved state grants nothing until the longest
 * possible lease has expired (`machine/restart/restoring.ts`).
 */
import { ORDERED_PROMISE_MAX } from '@holdfast/membership'
import type { Millis } from '@holdfast/primitives'
import { clearInterval, setInterval, timeOfDay } from '@holdfast/transport/timers'
import {
  loopbackMarkAgeMs,
  loopbackMarksKeptMs,
  loopbackPort,
  markLoopbackPort,
} from '@holdfast/transport-ws/internal'

/**
 * The node may extend a lease after writing the restart file, so the file counts for 5 s longer. Also, some
 * file systems keep only whole seconds.
 */
const SLACK_MS: Millis = 5_000

let lastWrite: Promise<unknown> = Promise.resolve()

/**
 * Writes or removes the restart file, serialized with earlier calls. Rejects if that fails where the next node
 * would rely on restart files.
 */
export async function setRestartFile(address: string, hasSaved: boolean): Promise<void> {
  const port = loopbackPort(address)
  if (port === undefined) return
  const marking = lastWrite.then(() => markLoopbackPort(port, hasSaved))
  lastWrite = marking.catch(() => undefined)
  await marking.catch(async (error: unknown) => {
    if (await canWriteRestartFiles()) throw error
  })
}

/**
 * False if no directory for restart files is writable, as on a read-only root. A new node then waits instead
 * (`bootstrap-delay.ts`).
 */
export async function canWriteRestartFiles(): Promise<boolean> {
  return Number.isFinite(await loopbackMarksKeptMs())
}

/**
 * The wall-clock time at which the previous node on this port saved locks. `undefined` if none of its leases
 * can still be valid.
 */
export async function restartFileTime(address: string): Promise<number | undefined> {
  const port = loopbackPort(address)
  const ageMs = port === undefined ? undefined : await loopbackMarkAgeMs(port)
  const isFresh = ageMs !== undefined && ageMs < ORDERED_PROMISE_MAX + SLACK_MS
  return isFresh ? timeOfDay() - ageMs : undefined
}

/**
 * A killed node also has sessions that it has not saved. So it keeps a second file fresh while it runs. Resolves with a
 * function that ends this, and removes the file unless a client may still rely on a lease.
 */
export async function markAlive(address: string): Promise<(isRelied: boolean) => Promise<void>> {
  const port = loopbackPort(address)
  let writing: Promise<unknown> = Promise.resolve()
  const mark = async (isAlive: boolean): Promise<void> => {
    if (port === undefined) return
    // Where no file can be written, the next node waits anyway.
    writing = writing.then(() => markLoopbackPort(port, isAlive, 'alive')).catch(() => undefined)
    await writing
  }
  const timer = setInterval(() => void mark(true), SLACK_MS / 2).unref()
  await mark(true)
  return (isRelied) => {
    clearInterval(timer)
    return mark(isRelied)
  }
}

/** True if a node has run on this port so recently that its clients may still have leases. */
export async function wasAlive(port: number): Promise<boolean> {
  return ((await loopbackMarkAgeMs(port, 'alive')) ?? Infinity) < ORDERED_PROMISE_MAX + SLACK_MS
}
