import type { Cluster, LockQueryFilter, LockReport, SessionReport } from '@holdfast/client'
import { reservedFor } from '@holdfast/client/internal'
import {
  countOf,
  isAuxiliary,
  lastingIdOf,
  nameOfSession,
  type OfSession,
  readSemaphore,
  shownName,
  summaryOf,
  usageOf,
} from '@holdfast/console/internal'
import { writeBytes, writeResource } from '@holdfast/lock-engine/internal/script'
import { EXIT } from '../../io/exit-code.ts'
import { wrap } from '../../io/fit-text.ts'
import { writeLabel, writeProgram, writeRanges } from '../../io/format-lock.ts'
import { formatMillis } from '../../io/table.ts'
import { type Terminal, toJson } from '../../io/terminal.ts'
import { findLocks } from '../queries/find-locks.ts'
import { type NamedLock, resolveLock } from '../queries/named-lock.ts'
import { byResourceAndQueue, nameOfLock } from './locks-table.ts'

/** How many holders get a line, and how many calls of each queue. */
const LISTED_MAX = 10_000

/** `holdfast show`: describes one lock, with its holders, waiters and value block. */
export async function show(
  cluster: Cluster,
  named: NamedLock,
  terminal: Terminal,
): Promise<number> {
  const { resource, shown, semaphore } = await resolveLock(cluster, named, terminal, {
    withRecipes: true,
  })
  // Only the JSON shows the blockers of each lock, which are most of its bytes.
  const find = async ({ first = LISTED_MAX, ...filter }: LockQueryFilter) =>
    terminal.json
      ? findLocks(cluster, { ...filter, details: true })
      : findLocks(cluster, { ...filter, first }, { most: Number.POSITIVE_INFINITY })
  const found = await (semaphore ? readSemaphore(semaphore, find) : find({ resource }))
  const locks = found.toSorted(byResourceAndQueue)
  if (terminal.json) {
    terminal.print(toJson({ locks }))
    return EXIT.ok
  }
  const [{ value } = {}] = await findLocks(cluster, { resource, details: true }, { most: 1 })
  const lines = (semaphore && describeSemaphore(locks)) ?? describeLocks(locks, shown, value)
  terminal.print(lines.flatMap((line) => wrap(line, terminal.screen)).join('\n'))
  return EXIT.ok
}

function describeLocks(
  locks: readonly LockReport[],
  shown: string,
  value: LockReport['value'],
): readonly string[] {
  const [first] = locks
  if (first === undefined) return [`No program has or wants ${shown}.`]
  const { master, directory } = first
  const holders = locks.filter(({ granted }) => granted !== undefined)
  const waiters = locks.filter(({ queue }) => queue !== 'granted')
  return [
    `${shownName(first)} is ${holders.length === 0 ? 'held by nobody' : 'held by'}`,
    ...linesOf(holders, whoHas),
    ...(waiters.length === 0 ? ['No program waits for it.'] : ['and wanted by']),
    ...linesOf(waiters, whoWants),
    ...describeValue(value),
    `Its master is ${master}${directory === undefined ? '' : `, as ${directory} knows`}.`,
  ]
}

function linesOf(locks: readonly LockReport[], describe: typeof whoHas): readonly string[] {
  const listed = locks.filter(({ alike }) => alike === undefined)
  const others = locks.reduce((sum, lock) => sum + countOf(lock), -listed.length)
  return [
    ...listed.map((lock) => `  ${describe(lock)}`),
    ...(others > 0 ? [`  and ${others} more`] : []),
  ]
}

/** The use of a semaphore, and the first `most` programs in it. `undefined` when nobody uses it. */
export function describeSemaphore(
  locks: readonly LockReport[],
  most: number = Infinity,
): readonly string[] | undefined {
  const row = summaryOf(locks)
  if (row === undefined) return undefined
  const slots = locks.filter((lock) => !isAuxiliary(lock)).sort((a, b) => b.forMs - a.forMs)
  const programs = [...Map.groupBy(slots, whose)].map(([who, { length, 0: oldest }]) => {
    const held = length === 1 ? '1 slot,' : `${length} slots, the oldest`
    return `  ${who} has ${held} for ${formatMillis(oldest?.forMs ?? 0)}.`
  })
  const { resource, longest } = row
  return [
    `${writeResource(resource)} is a semaphore: ${usageOf(row)}.`,
    ...programs.slice(0, most),
    ...(programs.length > most ? [`  ${programs.length - most} more programs have slots.`] : []),
    ...(longest ? [`  ${whose(longest)} has waited longest: ${formatMillis(longest.forMs)}.`] : []),
  ]
}

function describeValue(value: LockReport['value']): readonly string[] {
  if (value === undefined || value.sequence === 0) return []
  const bytes = value.bytes.length === 0 ? 'empty' : writeBytes(value.bytes)
  return [`Its value is ${bytes}${value.valid ? '' : ', and not valid: a writer lost the lock'}.`]
}

/** Describes the holder of a lock: `billing-7 on host-3 (pid 412), in EX for 12.0 s, as 3f9a61c2#5 at n1`. */
export function whoHas(lock: LockReport): string {
  const { granted, token, forMs, queue } = lock
  // During a conversion the report has the time of the conversion.
  const since = queue === 'granted' ? ` for ${formatMillis(forMs)}` : ''
  const tokenSuffix = token === undefined ? '' : `, with token ${token}`
  return `${whose(lock)}, in ${granted}${rangeOf(lock)}${since}${tokenSuffix}, as ${nameOf(lock)}`
}

/** Describes a program that waits, as `whoHas` does a holder. */
export function whoWants(lock: LockReport): string {
  const { wanted, forMs } = lock
  return `${whose(lock)}, in ${wanted}${rangeOf(lock)} for ${formatMillis(forMs)}, as ${nameOf(lock)}`
}

function nameOf(lock: LockReport): string {
  const name = nameOfLock(lock) + (lastingIdOf(lock) === undefined ? '' : ` at ${lock.node}`)
  return lock.label === undefined ? name : `${name} "${writeLabel(lock)}"`
}

/** ` (0-99)`, or nothing for the whole resource. */
export function rangeOf(lock: LockReport): string {
  const ranges = writeRanges(lock)
  return ranges === '' ? '' : ` (${ranges})`
}

/** The program of a lock. For an orphan, the program that left it. */
export function whose(lock: OfSession & Pick<LockReport, 'program'>): string {
  const who = writeProgram(lock) || `session ${nameOfSession(lock)}`
  return reservedFor(lock) ?? (lock.orphan === true ? `an orphan that ${who} left` : who)
}

const STALLED_MAX = 3

/** Names the programs that hold locks and do not run, the longest first. */
export function describeStalled(sessions: readonly SessionReport[]): readonly string[] {
  const longest = sessions.toSorted((a, b) => b.silentMs - a.silentMs).slice(0, STALLED_MAX)
  return longest.map(
    (one) =>
      `${whose(one)} has been silent for ${formatMillis(one.silentMs)}: its event loop is blocked, or it is paused or cut off.`,
  )
}
