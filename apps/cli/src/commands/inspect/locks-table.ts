/** The table that `holdfast locks` prints: its columns, row order and lock names. */
import type { LockName, LockReport } from '@holdfast/client'
import { reservedFor } from '@holdfast/client/internal'
import { nameOfSession, type OfSession, sessionOf, shownName } from '@holdfast/console/internal'
import { writeBytes, writeResource } from '@holdfast/lock-engine/internal/script'
import type { Column } from '../../io/fit-table.ts'
import {
  writeBriefly,
  writeLabel,
  writeModes,
  writeProgram,
  writeQueue,
  writeRanges,
} from '../../io/format-lock.ts'
import { formatMillis } from '../../io/table.ts'

/** How many locks one cell names. */
const namesMax = 3

/** A name that does not fit gets a line of its own, because operators copy it. */
export const RESOURCE: Column<Pick<LockReport, 'resource'>> = {
  heading: 'RESOURCE',
  cell: shownName,
  turn: 9,
  widthMin: 8,
}

/** A row for each holder and each waiting call. The columns of the blockers are empty without `--blockers`. */
export const LOCK_COLUMNS: readonly Column<LockReport>[] = [
  RESOURCE,
  { heading: 'RANGE', cell: writeRanges, turn: 6, widthMin: 9 },
  { heading: 'MASTER', cell: ({ master }) => master, turn: 1 },
  { heading: 'QUEUE', cell: (lock) => writeQueue(lock) + markOf(lock) },
  { heading: 'MODE', cell: writeModes },
  { heading: 'LOCK', cell: nameOfLock, turn: 4 },
  { heading: 'NODE', cell: ({ node }) => node, turn: 3.5 },
  { heading: 'SINCE', cell: ({ forMs }) => formatMillis(forMs) },
  {
    heading: 'PROGRAM',
    cell: writeProgram,
    shortForms: writeBriefly,
    keepsEnd: true,
    turn: 3,
    widthMin: 20,
  },
  { heading: 'LABEL', cell: writeLabel, turn: 2.5, widthMin: 12 },
  { heading: 'TOKEN', cell: ({ token }) => String(token ?? ''), isExtra: true },
  { heading: 'OWNER', cell: ({ owner = '' }) => writeBytes(Buffer.from(owner)), isExtra: true },
  { heading: 'PRIORITY', cell: ({ priority }) => String(priority ?? ''), isExtra: true },
  { heading: 'DIRECTORY', cell: ({ directory = '' }) => directory, isExtra: true },
  { heading: 'BLOCKED BY', cell: ({ blockedBy }) => namesIn(blockedBy), turn: 5, widthMin: 16 },
  { heading: 'BLOCKS', cell: ({ blocks }) => namesIn(blocks), turn: 2 },
]

const queues = ['granted', 'converting', 'waiting']

/** Orders locks by resource, then by queue and queue position. */
export function byResourceAndQueue(a: LockReport, b: LockReport): number {
  const [nameA, nameB] = [writeResource(a.resource), writeResource(b.resource)]
  if (nameA !== nameB) return nameA < nameB ? -1 : 1
  const order = queues.indexOf(a.queue) - queues.indexOf(b.queue)
  return order || (a.position ?? 0) - (b.position ?? 0) || b.forMs - a.forMs
}

type OfLock = OfSession & Pick<LockName, 'lock'>

/** A lock's id at its current node: `n1/3#5` is lock 5 of session n1/3. */
export function idOf(of: OfLock): string {
  return `${sessionOf(of)}#${of.lock}`
}

/** A lock's display name: `3f9a61c2#5`. Stable across session failover. */
export function nameOfLock(of: OfLock): string {
  return `${nameOfSession(of)}#${of.lock}`
}

export function markOf(lock: LockReport): string {
  const { orphan, persistent, kept } = lock
  const reserved = reservedFor(lock)
  if (reserved !== undefined) return reserved === 'a runOnce marker' ? ' (marker)' : ' (ticket)'
  if (orphan === true) return ' (orphan)'
  if (kept === true) return ' (kept)'
  return persistent === true ? ' (persistent)' : ''
}

function namesIn(names: readonly LockName[] = []): string {
  const first = names.slice(0, namesMax).map((one) => {
    const program = one.program === undefined ? '' : ` ${writeProgram(one)}`
    return `${nameOfLock(one)}${program} ${one.mode} ${formatMillis(one.forMs)}`
  })
  return names.length > namesMax ? `${first.join(', ')} and more` : first.join(', ')
}
