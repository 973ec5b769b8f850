/**
 * Ends the command of `holdfast run` while its lease still keeps others away.
 *
 * Invariant: SIGKILL precedes the end of the lease. So the time between SIGTERM and SIGKILL is a part of the
 * lease: its last part when it is not renewed, and its remainder at a revocation. The guard knows the
 * same deadline, so this holds whatever keeps this event loop from running.
 */
import { type Cluster, type Lock, LockLostError } from '@holdfast/client'
import { leaseRangeOf, type Session, systemClock } from '@holdfast/client/internal'
import { CLIENT_LIMITS } from '@holdfast/session'
import type { ProcessTree } from '../../../processes/work.ts'
import type { RunOptions } from './options.ts'

/** The time to find and kill the processes, in ms. A short lease spares only `KILL_PART` of itself. */
const KILL_MS = 250
const KILL_PART = 1 / 20
/** A healthy lease loses less than half of itself between two renewals, and less than this, in ms. */
const RENEWAL_MS = 4_000
/** A failover or a clock jump can shorten the lease, so it is read at this interval, in ms. */
const CHECK_MS = 100
/** A process may spawn another just before it dies, so SIGKILL is repeated at this interval, in ms. */
const KILL_AGAIN_MS = 20
/** How long `run` waits for a process that cannot be killed, such as one of another user, in ms. */
const KILLED_MS = 2_000

export interface EndingOptions {
  readonly lock: Lock
  /** The time between SIGTERM and SIGKILL, in ms. `undefined`: only what a revocation leaves. */
  readonly graceMs: number | undefined
  /** Called once the command is dead or killed. */
  readonly onLost: (loss: LockLostError) => void
}

export interface Ending {
  /** Checks the lease. True once the command was told to end. */
  hasBegun(): boolean
  /** Resolves when the lock is lost, the processes were killed, and further waiting is useless. */
  readonly over: Promise<void>
  stop(): void
}

/** Why the lease cannot spare `--grace`, if it cannot: the other half is needed for renewals. */
export async function graceRefusal(
  cluster: Cluster,
  { graceMs = 0, sessionTimeoutMs }: RunOptions,
): Promise<string | undefined> {
  const range = graceMs === 0 ? undefined : await leaseRangeOf(cluster)
  if (range === undefined) return undefined
  const leaseMs = Math.max(range.leastMs, sessionTimeoutMs ?? range.mostMs)
  if (graceMs <= leaseMs / 2) return undefined
  return `--grace ${graceMs}ms is above half of the lease of ${leaseMs} ms, within which the command must end: give at most ${Math.floor(leaseMs / 2)}ms`
}

/** When a command that starts now must be killed. Throws `LockLostError` if it must not start. */
export function firstDeadline(lock: Lock): number {
  lock.assertHeld()
  const endsAt = leaseEndOf(lock)
  return endsAt - killMsOf(endsAt - systemClock().now())
}

function killMsOf(leaseMs: number): number {
  return Math.min(KILL_MS, leaseMs * KILL_PART)
}

export function endWithinLease(
  work: ProcessTree,
  { lock, graceMs, onLost }: EndingOptions,
): Ending {
  const clock = systemClock()
  const over = Promise.withResolvers<void>()
  let timer: NodeJS.Timeout | undefined
  let leaseMs = 0
  let killAt = Infinity
  let untold: LockLostError | undefined
  const tell = (): void => {
    if (untold !== undefined) onLost(untold)
    untold = undefined
  }
  const kill = (now: number): void => {
    work.signalAll('SIGKILL')
    tell()
    if (lock.signal.aborted && now > killAt + KILLED_MS) over.resolve()
  }
  /** Sends the signal that is due, and returns the time of the next step. */
  const step = (now: number): number => {
    const leaseEnd = Math.max(now, leaseEndOf(lock))
    leaseMs = Math.max(leaseMs, leaseEnd - now)
    const killMs = killMsOf(leaseMs)
    // A renewal that the guard hears of too late does not count.
    const endsAt = work.setDeadline(leaseEnd - killMs) ? leaseEnd : now
    if (killAt === Infinity) {
      const spareMs = Math.max(leaseMs / 2, leaseMs - RENEWAL_MS)
      const termAt = endsAt - Math.min((graceMs ?? 0) + killMs, spareMs)
      // Ever shorter steps tell the guard of a renewal at the last moment.
      if (!lock.signal.aborted && now < termAt) return (now + termAt) / 2
      untold = lossOf(lock, now)
      killAt = now + (graceMs ?? leaseMs)
      // A stopped process would not handle SIGTERM until continued.
      if (now < endsAt - killMs) work.signalAll('SIGTERM', 'SIGCONT')
    }
    killAt = Math.min(killAt, endsAt - killMs)
    if (now < killAt) return killAt
    kill(now)
    return now + KILL_AGAIN_MS
  }
  const check = (): void => {
    const nextMs = step(clock.now()) - clock.now()
    clearTimeout(timer)
    timer = setTimeout(check, Math.min(Math.max(nextMs, 0), CHECK_MS))
  }
  lock.signal.addEventListener('abort', check)
  check()
  return {
    over: over.promise,
    hasBegun() {
      check()
      return killAt < Infinity
    },
    stop() {
      lock.signal.removeEventListener('abort', check)
      clearTimeout(timer)
      tell()
    },
  }
}

function machineOf({ handle }: Lock): Session['machine'] {
  return (handle as Lock['handle'] & { readonly home: Session }).home.machine
}

/** Until when nobody else gets the lock. A revoked lock passes on only when `run` lets it go, or with its lease. */
function leaseEndOf(lock: Lock): number {
  // Reading `lock.signal` checks the lease, in case this process was stopped.
  const { reason } = lock.signal
  const { ended, failover } = machineOf(lock)
  const isKept = [reason, ended].every((end) => end === undefined || end.reason === 'revoked')
  return isKept ? failover.conn.lease.until : -Infinity
}

/** The loss that has happened, or that the end of the lease would be. */
function lossOf(lock: Lock, now: number): LockLostError {
  const end = machineOf(lock).failover.conn.lease.expiryReason(now, CLIENT_LIMITS.pingMsMax)
  return lock.signal.reason ?? new LockLostError(lock, lock.token, end)
}
