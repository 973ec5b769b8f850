/** The console's queries for locks. None of them reads all locks of a large cluster. */
import type { Cluster, LockQueryFilter, LockReport } from '@holdfast/client'
import { hasInName } from '@holdfast/lock-engine/internal'
import type { LockList, LockRow } from '../model/responses.ts'
import type { Semaphores } from '../waits/semaphores.ts'
import { summariesOf } from '../waits/summary.ts'
import { lockRow } from './rows.ts'

const ROWS_MAX = 50
/** A node keeps other clients waiting while it writes a page. */
const PAGE_MAX = 100

/** Lists locks as far as the caller reads. */
export async function* listLocks(
  cluster: Cluster,
  filter: LockQueryFilter,
  onPartial: () => void,
): AsyncIterable<LockReport> {
  for await (const lock of cluster.locks({ filter, pageSize: PAGE_MAX, onPartial })) {
    // The lockspace with the empty name belongs to the cluster.
    if (lock.resource.space !== '') yield lock
  }
}

/** The first locks whose full name contains `text`. `hex:00ff` stands for those bytes. */
export async function searchLocks(
  cluster: Cluster,
  text: string,
  known?: Semaphores,
): Promise<LockList> {
  const bytesOf = (part: string, at: number): Buffer =>
    Buffer.from(part, at % 2 === 0 ? 'utf8' : 'hex')
  // Every full name contains a slash.
  const search = Buffer.concat((text || '/').split(/hex:((?:[\da-f]{2})+)/).map(bytesOf))
  if (search.length > 255) throw new RangeError('A search has at most 255 bytes.')
  const marks = { hasMore: false, isPartial: false }
  const locks = listLocks(cluster, { search, first: 1 }, () => {
    marks.isPartial = true
  })
  const found = new Map<string, LockRow>()
  for await (const summary of summariesOf(locks, known)) {
    // The search may have matched only some slots.
    if (summary.slots && !hasInName(summary.resource, search.toString('latin1'))) continue
    marks.hasMore = found.size === ROWS_MAX
    if (marks.hasMore) break
    const row = lockRow(summary)
    found.set(row.key, row)
  }
  const rows = [...found.values()]
  rows.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }))
  return { rows, ...marks }
}

/** The names in a key. Throws `TypeError` for an invalid key. */
export function namesOf(key: string): readonly string[] {
  if (/^\[("([^"\\]|\\.)+",)+"([^"\\]|\\.)+"\]$/.test(key)) return JSON.parse(key) as string[]
  throw new TypeError('This link names no lock. Choose one in a table.')
}
