import {
  CallRefusedError,
  type Cluster,
  type LockQueryFilter,
  type LockReport,
} from '@holdfast/client'
import { defined } from '@holdfast/primitives'
import type { Access } from '../access/access.ts'
import { openCluster } from '../access/open-cluster.ts'
import { EXIT, ExitError, usageError } from '../io/exit-code.ts'
import { cutTable, fitTable } from '../io/fit-table.ts'
import { type Terminal, toJson } from '../io/terminal.ts'
import { awaitMembers } from '../io/trouble.ts'
import { whileGranting } from './find-locks.ts'
import { locateSession } from './find-sessions.ts'
import { assertReadable } from './limited-user.ts'
import { type LocksFlags, type LocksQuery, readLocksFlags } from './locks-flags.ts'
import { byResourceAndQueue, idOf, LOCK_COLUMNS } from './locks-table.ts'
import { findMeant, type MeantLock } from './named-lock.ts'

export interface LocksRequest {
  readonly access: Access
  readonly terminal: Terminal
  readonly flags: LocksFlags
}

const pageSize = 1_000

/**
 * Lists the locks of all members, page by page, through one node. Resolves with the exit code. That is 69 when
 * locks may be missing, so that a script never takes a part for the whole.
 */
export async function locks({ access, terminal, flags }: LocksRequest): Promise<number> {
  const { filter, space } = readLocksFlags(flags)
  await using cluster = await openCluster(access)
  if ((flags.node ?? flags.session) !== undefined) await awaitMembers(cluster)
  if (space !== undefined) await assertReadable(cluster, space)
  const named = flags.resource && { names: flags.resource, space: flags.space }
  const meant = named && (await findMeant(cluster, named, terminal))
  const session = flags.session && (await locateSession(cluster, flags.session))
  const located = defined<LockQueryFilter>({ ...filter, session, resource: meant?.resource })
  const query = { filter: located, space }
  let isPartial = false
  const list: List = (more = {}) =>
    listOf(cluster, { ...query, filter: { ...query.filter, ...more } }, () => {
      isPartial = true
    })
  try {
    const print = terminal.json ? printJson : printTables
    if (!(await whileGranting(cluster, () => print(list, terminal)))) {
      terminal.print(terminal.json ? toJson({ locks: [] }) : noLocks(flags, meant))
    }
  } catch (error) {
    throw await explain(error, cluster, flags)
  }
  if (!isPartial) return EXIT.ok
  terminal.tell('the cluster has just changed: some locks may be missing', { event: 'partial' })
  return EXIT.unavailable
}

/** Lists the locks that the flags choose, and that match these fields, too. */
type List = (more?: LockQueryFilter) => AsyncIterable<LockReport>

async function* listOf(
  cluster: Cluster,
  { filter, space }: LocksQuery,
  onPartial: () => void,
): ReturnType<List> {
  for await (const lock of cluster.locks({ filter, pageSize, onPartial })) {
    if (isMeant(lock, space)) yield lock
  }
}

/** Resolves with false when there was nothing to print. */
async function printJson(list: List, terminal: Terminal): Promise<boolean> {
  let hasPrinted = false
  for await (const page of pagesOf(list(), pageSize)) {
    terminal.print(toJson({ locks: page.toSorted(byResourceAndQueue) }))
    hasPrinted = true
  }
  return hasPrinted
}

/** Prints one screen, or for a pipe a table for each page. Resolves with false when there was nothing to print. */
async function printTables(list: List, terminal: Terminal): Promise<boolean> {
  // The last line of the screen is for the prompt.
  const lines = terminal.screen.lines - 1
  const isScreen = Number.isFinite(lines)
  let hasPrinted = false
  for await (const page of pagesOf(waitsFirst(list), isScreen ? Math.max(3, lines) : pageSize)) {
    const table = fitTable(LOCK_COLUMNS, page, terminal)
    terminal.print(cutTable(table, lines, () => 'There are more locks: add --wide').join('\n'))
    hasPrinted = true
    if (isScreen) break
  }
  return hasPrinted
}

/** The longest waits, then their holders, and then the other locks as far as the caller reads. */
async function* waitsFirst(list: List): ReturnType<List> {
  const first: LockReport[] = []
  for await (const lock of list({ contended: true })) first.push(lock)
  yield* first.filter(({ queue }) => queue !== 'granted').sort((a, b) => b.forMs - a.forMs)
  yield* first.filter(({ queue }) => queue === 'granted').sort(byResourceAndQueue)
  const shown = new Set(first.map(idOf))
  for await (const page of pagesOf(list(), pageSize)) {
    yield* page.filter((lock) => !shown.has(idOf(lock))).sort(byResourceAndQueue)
  }
}

/** The pages that are not empty. */
async function* pagesOf(
  locks: AsyncIterable<LockReport>,
  size: number,
): AsyncIterable<readonly LockReport[]> {
  let page: LockReport[] = []
  for await (const lock of locks) {
    if (page.push(lock) < size) continue
    yield page
    page = []
  }
  if (page.length > 0) yield page
}

/** The lockspace with the empty name belongs to the cluster, which keeps the attributes of the others there. */
function isMeant({ resource }: LockReport, space: string | undefined): boolean {
  return space === undefined ? resource.space !== '' : resource.space === space
}

function noLocks({ space }: LocksFlags, meant: MeantLock | undefined): string {
  if (meant !== undefined) return `no locks on ${meant.shown}`
  return space === undefined ? 'no locks' : `no locks in ${space}`
}

/** A node refuses a query for an unknown name, and any query while the members of the cluster change. */
async function explain(error: unknown, cluster: Cluster, flags: LocksFlags): Promise<unknown> {
  if (!CallRefusedError.is(error)) return error
  const node = nodeOf(flags)
  const names = (await awaitMembers(cluster)).map((member) => member.node)
  if (node === undefined || names.includes(node)) {
    return new ExitError(error.message, { exitCode: EXIT.unavailable, cause: error })
  }
  const flag = flags.node === undefined ? `--session ${flags.session}` : `--node ${node}`
  const sentence = `${flag}: no node is called ${node}; there are ${names.join(', ')}`
  return usageError(sentence, { cause: error })
}

/** The node that `--node` or `--session` names. */
function nodeOf({ node, session }: LocksFlags): string | undefined {
  return node ?? /^(.+)\/\d+$/.exec(session ?? '')?.[1]
}
