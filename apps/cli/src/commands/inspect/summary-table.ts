/** The table of `status`, `watch` and `locks`: one row for each lock, with its holder first. */
import type { LockReport } from '@holdfast/client'
import { reservedFor } from '@holdfast/client/internal'
import {
  asWritten,
  modeOf,
  nameOfSession,
  type Summary,
  type Survey,
  usageOf,
} from '@holdfast/console/internal'
import type { Column } from '../../io/fit-table.ts'
import { writeBriefly, writeLabel, writeProgram, writeRanges } from '../../io/format-lock.ts'
import { formatMillis } from '../../io/table.ts'
import { markOf, RESOURCE } from './locks-table.ts'

/** How many locks the JSON of `status` and `watch` sums up. */
const IN_JSON_MAX = 100

function ofHolder(format: (holder: LockReport) => string): (row: Summary) => string {
  return ({ holder }) => (holder === undefined ? '' : format(holder))
}

/** A narrow column leaves out the process and the host, and keeps the name of the program whole. */
function namesOf(lock: LockReport): readonly string[] {
  return [writeProgram(lock) || `session ${nameOfSession(lock)}`, ...writeBriefly(lock)]
}

function holderLabels(row: Summary): readonly string[] {
  const { holder, holders } = row
  const usage = usageOf(row)
  if (usage !== undefined) return [usage]
  if (holder === undefined) return ['nobody']
  const more = holders > 1 ? ` +${holders - 1}` : ''
  const reserved = reservedFor(holder)
  if (reserved !== undefined) return [reserved + more]
  return namesOf(holder).map((name) => name + markOf(holder) + more)
}

export const SUMMARY_COLUMNS: readonly Column<Summary>[] = [
  RESOURCE,
  {
    heading: 'HELD BY',
    cell: (row) => holderLabels(row)[0] ?? '',
    shortForms: holderLabels,
    turn: 3,
    widthMin: 32,
    keepsEnd: true,
  },
  { heading: 'MODE', cell: ofHolder(modeOf) },
  { heading: 'RANGE', cell: ofHolder((lock) => writeRanges(asWritten(lock))), turn: 2 },
  // During a conversion the report has the time of the conversion.
  {
    heading: 'FOR',
    cell: ofHolder(({ queue, forMs }) => (queue === 'granted' ? formatMillis(forMs) : '')),
  },
  { heading: 'WAITING', cell: ({ waiting }) => String(waiting) },
  { heading: 'SINCE', cell: ({ longest }) => (longest ? formatMillis(longest.forMs) : '') },
  { heading: 'NOTE', cell: ({ isInCircle, kind = '' }) => (isInCircle ? 'cycle' : kind) },
  { heading: 'LABEL', cell: ofHolder((lock) => writeLabel(asWritten(lock))), turn: 4 },
  {
    heading: 'LONGEST WAIT',
    cell: ({ longest }) => (longest ? `${namesOf(longest)[0]}, for ${longest.wanted}` : ''),
    turn: 1,
  },
]

export function moreLocks(count: number): string {
  return `${count} more with waits: holdfast watch --once --wide`
}

export function summariesInJson({ contended }: Survey): readonly Summary[] {
  return contended.slice(0, IN_JSON_MAX)
}
