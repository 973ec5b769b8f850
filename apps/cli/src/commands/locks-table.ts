import type { LockName, LockReport } from '@holdfast/client'
import { writeBytes } from '@holdfast/lock-engine/script'
import {
  writeModes,
  writeProgram,
  writeQueue,
  writeRanges,
  writeResource,
} from '../io/lock-words.ts'
import { formatMillis, formatTable } from '../io/table.ts'
import type { Paint } from '../io/terminal.ts'
import type { LocksFlags } from './locks-flags.ts'

/** How many locks one cell names. */
const namesMax = 3

/** The locks as a table. When all are on one resource, the table has room for more columns. */
export function formatLocks(
  shown: readonly LockReport[],
  { resource, blockers = false }: LocksFlags,
  paint: Paint,
): string {
  const hasMore = resource !== undefined && !blockers
  const rows = shown.map((lock) => [
    nameOf(lock),
    lock.master,
    writeQueue(lock),
    writeModes(lock),
    idOf(lock) + marksOf(lock),
    formatMillis(lock.forMs),
    ...(blockers ? [] : [writeProgram(lock)]),
    ...(hasMore ? moreOf(lock) : []),
    ...(blockers ? [namesIn(lock.blockedBy), namesIn(lock.blocks)] : []),
  ])
  const headings = [
    ...['RESOURCE', 'MASTER', 'QUEUE', 'MODE', 'LOCK', 'SINCE'],
    ...(blockers ? [] : ['PROGRAM']),
    ...(hasMore ? ['TOKEN', 'OWNER', 'PRIORITY', 'DIRECTORY'] : []),
    ...(blockers ? ['BLOCKED BY', 'BLOCKS'] : []),
  ]
  return formatTable(headings, rows, paint.bold)
}

const queues = ['granted', 'converting', 'waiting']

/** Orders locks by resource, and then by their places in its queues. */
export function byResourceAndQueue(a: LockReport, b: LockReport): number {
  const [nameA, nameB] = [writeResource(a.resource), writeResource(b.resource)]
  if (nameA !== nameB) return nameA < nameB ? -1 : 1
  const order = queues.indexOf(a.queue) - queues.indexOf(b.queue)
  return order || (a.position ?? 0) - (b.position ?? 0) || b.forMs - a.forMs
}

function nameOf(lock: LockReport): string {
  const ranges = writeRanges(lock)
  const resource = writeResource(lock.resource)
  return ranges === '' ? resource : `${resource} [${ranges}]`
}

/** The name of a lock: `n1/3#5` is lock 5 of session n1/3. */
export function idOf({ node, session, lock }: Pick<LockName, 'node' | 'session' | 'lock'>): string {
  return `${node}/${session}#${lock}`
}

function marksOf({ orphan, persistent, kept }: LockReport): string {
  if (orphan === true) return ' (orphan)'
  if (kept === true) return ' (kept)'
  return persistent === true ? ' (persistent)' : ''
}

function moreOf({ token, owner, priority, directory }: LockReport): readonly string[] {
  return [
    token === undefined ? '' : String(token),
    owner === undefined ? '' : writeBytes(Buffer.from(owner)),
    priority === undefined ? '' : String(priority),
    directory ?? '',
  ]
}

function namesIn(names: readonly LockName[] = []): string {
  const first = names.slice(0, namesMax).map((one) => {
    const program = one.program === undefined ? '' : ` ${writeProgram(one)}`
    return `${idOf(one)}${program} ${one.mode} ${formatMillis(one.forMs)}`
  })
  return names.length > namesMax ? `${first.join(', ')} and more` : first.join(', ')
}
