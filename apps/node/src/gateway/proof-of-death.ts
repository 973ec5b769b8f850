/**
 * Finds out whether a client has died with its connection.
 *
 * Invariant: only the end of the client's process ends its lease early. A connection also ends when somebody resets
 * it, or when a relay dies. The client then relies on its locks while it fails over.
 */
import type { Millis } from '@holdfast/primitives'
import { localPidIn } from '@holdfast/transport/internal/sockets'

/** The usual bound on a session lease, after which the locks are free without a proof. */
const WATCH_MS: Millis = 10_000

/** What a node needs of its system to see a process end. */
export interface ProcessTable {
  isPidFree(pid: number): boolean
  after(delayMs: Millis, action: () => void): void
}

/** Reports the end of a connection at once, and a second time if the proof of death comes later. */
export type ReportEnd = (onGone: (isDead: boolean) => void) => void

/** Call this when the connection opens. `client` is the name in its hello. */
export function watchProcess(client: string, { isPidFree, after }: ProcessTable): ReportEnd {
  const pid = localPidIn(client)
  // Clones of a virtual machine share their boot id, and a tunnel may join them. So see the process alive first.
  if (pid === undefined || isPidFree(pid)) return (onGone) => onGone(false)
  return (onGone) => {
    // The kernel closes the sockets of a process shortly before that process counts as dead.
    const checkAfter = (delayMs: Millis): void =>
      after(delayMs, () => {
        if (isPidFree(pid)) onGone(true)
        else if (2 * delayMs < WATCH_MS) checkAfter(2 * delayMs)
      })
    const isDead = isPidFree(pid)
    onGone(isDead)
    if (!isDead) checkAfter(1)
  }
}
