/**
 * Tracks the locks that an operator revokes until they are free, even if their session fails over to another
 * node meanwhile.
 */
import { setTimeout as delay } from 'node:timers/promises'
import type { LockReport } from '@holdfast/client'
import { reservedFor } from '@holdfast/client/internal'
import { lastingIdOf, nameOfSession, sessionOf, shownName } from '@holdfast/console/internal'
import { EXIT, usageError } from '../../io/exit-code.ts'
import { releaseCommand } from '../../io/format-lock.ts'
import type { Terminal } from '../../io/terminal.ts'
import { isOtherProgram } from '../queries/find-sessions.ts'

/** How long a command waits for the locks, in ms. */
export const REVOKE_TIMEOUT_MS = 30_000
/**
 * How long a program has to acknowledge a revocation, in ms. It waits for its work for one lease, which is at most 10 s.
 */
export const ACK_TIMEOUT_MS = 11_000
/** How many locks a message names. */
const NAMED_MAX = 10

export interface RevokeFlags {
  readonly reason?: string
  readonly yes?: boolean
}

/** Lists the locks among which the revoked ones are. */
export type Find = () => Promise<readonly LockReport[]>

/** The granted locks that the operator has seen. */
export interface RevocationTargets {
  readonly locks: readonly LockReport[]
}

export async function listTargets(find: Find): Promise<RevocationTargets> {
  return { locks: (await find()).filter(isGranted) }
}

/** Polls `find`, and yields the revoked locks that are still held until none is left. */
export async function* whileHeld(
  { locks }: RevocationTargets,
  find: Find,
): AsyncIterable<{ readonly left: readonly LockReport[]; readonly waitedMs: number }> {
  const byNumber = Map.groupBy(locks, ({ lock }) => lock)
  const since = performance.now()
  for (let pauseMs = 20; ; pauseMs = Math.min(500, pauseMs * 2)) {
    const found = (await find()).filter(isGranted)
    const now = performance.now()
    const left = found.filter((lock) =>
      byNumber.get(lock.lock)?.some((taken) => isSameLock(lock, taken)),
    )
    if (left.length === 0) return
    yield { left, waitedMs: now - since }
    await delay(pauseMs)
  }
}

function isGranted({ granted }: LockReport): boolean {
  return granted !== undefined
}

/** Compares two locks with the same number. A lock keeps its number across failover, so the session id decides. */
function isSameLock(lock: LockReport, taken: LockReport): boolean {
  if (sessionOf(lock) === sessionOf(taken)) return !isOtherProgram(lock, taken)
  return lastingIdOf(lock) !== undefined && lastingIdOf(lock) === lastingIdOf(taken)
}

export function assertReason(reason = ''): void {
  if (reason.length > 1_000) throw usageError('--reason must have 1,000 characters at most')
}

export function namesOf(locks: readonly LockReport[]): string {
  const names = locks.slice(0, NAMED_MAX).map(shownName)
  const more = locks.length - names.length
  return more > 0 ? `${names.join(', ')} and ${more} more` : names.join(', ')
}

/** Names the orphans, and the command that frees the first one that is no ticket or marker. */
export function describeOrphans(orphans: readonly LockReport[]): string {
  const abandoned = orphans.find((lock) => reservedFor(lock) === undefined)
  if (abandoned === undefined)
    return `tickets or markers, which end by themselves: ${namesOf(orphans)}`
  return `orphans: ${namesOf(orphans)}. To free one: ${releaseCommand(abandoned.resource)}`
}

/** Reports that the locks are still held, and which commands would revoke them. Returns the exit code. */
export function reportStillHeld(
  terminal: Terminal,
  lead: string,
  left: readonly LockReport[],
): number {
  const sessions = [...new Set(left.map(sessionOf))]
  const names = [...new Set(left.map(nameOfSession))]
  const commands = names.map((session) => `holdfast end-session ${session}`).join('; ')
  terminal.tell(`${lead} To go on: ${commands}`, { event: 'held', sessions })
  return EXIT.busy
}
