/** The console's queries for locks. None of them reads all locks of a large cluster. */
import type { Cluster, LockQueryFilter, LockReport, ResourceAddress } from '@holdfast/client'
import type { LockList } from '../model/answers.ts'
import { lockRow } from './rows.ts'

export interface Listed {
  readonly locks: readonly LockReport[]
  readonly hasMore: boolean
  readonly isPartial: boolean
}

const ROWS_MAX = 50
/** A node keeps other clients waiting while it writes a page. */
const PAGE_MAX = 100

export async function listLocks(
  cluster: Cluster,
  filter: LockQueryFilter,
  most: number,
): Promise<Listed> {
  const locks: LockReport[] = []
  let isPartial = false
  const onPartial = (): void => {
    isPartial = true
  }
  const pageSize = Math.min(PAGE_MAX, most + 1)
  for await (const lock of cluster.locks({ filter, pageSize, onPartial })) {
    // The lockspace with the empty name belongs to the cluster.
    if (lock.resource.space === '') continue
    if (locks.length === most) return { locks, hasMore: true, isPartial }
    locks.push(lock)
  }
  return { locks, hasMore: false, isPartial }
}

/** The first locks with the text in their whole names. `hex:00ff` stands for those bytes. */
export async function searchLocks(cluster: Cluster, text: string): Promise<LockList> {
  const bytesOf = (part: string, at: number): Buffer =>
    Buffer.from(part, at % 2 === 0 ? 'utf8' : 'hex')
  // Each whole name has a slash.
  const search = Buffer.concat((text || '/').split(/hex:((?:[\da-f]{2})+)/).map(bytesOf))
  const { locks, ...marks } = await listLocks(
    cluster,
    { search: search.subarray(0, 255) },
    ROWS_MAX,
  )
  const rows = locks.map(lockRow)
  return {
    rows: rows.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true })),
    ...marks,
  }
}

/** The names in a key. Throws `TypeError` for a text that is no key. */
export function namesOf(key: string): readonly string[] {
  if (/^\[("([^"\\]|\\.)+",)+"([^"\\]|\\.)+"\]$/.test(key)) return JSON.parse(key) as string[]
  throw new TypeError('This link names no lock. Choose one in a table.')
}

export function addressOf(names: readonly string[]): ResourceAddress {
  const [space = '', ...path] = names.map((name) => Buffer.from(name, 'latin1'))
  return { space, name: path.pop() ?? '', path }
}
