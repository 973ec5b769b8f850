import {
  CallRefusedError,
  type Cluster,
  type LockQueryFilter,
  type LockReport,
} from '@holdfast/client'
import { keyOf, type Summary, Surveyor, summariesOf } from '@holdfast/console/internal'
import { writeResource } from '@holdfast/lock-engine/internal/script'
import { defined, visible } from '@holdfast/primitives/internal'
import type { Access } from '../../access/access.ts'
import { openAsAdmin } from '../../access/open-cluster.ts'
import { EXIT, ExitError, usageError } from '../../io/exit-code.ts'
import { type Column, cutTable, fitTable } from '../../io/fit-table.ts'
import { ENDLESS } from '../../io/screen.ts'
import { type Terminal, toJson } from '../../io/terminal.ts'
import { awaitMembers } from '../../io/trouble.ts'
import { whileGranting } from '../queries/find-locks.ts'
import { findSessions, locateSession } from '../queries/find-sessions.ts'
import { CONTENDED_MAX } from '../queries/find-waits.ts'
import { assertReadable } from '../queries/limited-user.ts'
import { type LocksFlags, readLocksFlags } from '../queries/locks-flags.ts'
import { type ResolvedLock, resolveLock } from '../queries/named-lock.ts'
import { byResourceAndQueue, LOCK_COLUMNS } from './locks-table.ts'
import { SUMMARY_COLUMNS } from './summary-table.ts'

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
  await using cluster = await openAsAdmin(access)
  if ((flags.node ?? flags.session) !== undefined) await awaitMembers(cluster)
  if (space !== undefined) await assertReadable(cluster, space)
  const named = flags.resource && { names: flags.resource, space: flags.space }
  const resolved = named && (await resolveLock(cluster, named, terminal))
  const session = flags.session && (await locateSession(cluster, flags.session))
  const located = defined<LockQueryFilter>({ ...filter, session, resource: resolved?.resource })
  let isPartial = false
  const onPartial = (): void => {
    isPartial = true
  }
  const list: List = (more = {}) =>
    cluster.locks({ filter: { ...located, ...more }, pageSize, onPartial })
  const source = { cluster, list, space }
  // A filtered subset of a lock's calls would give wrong totals, and a user who names one lock wants its
  // queue.
  const isForCalls = [resolved, session, flags.node, flags.blockers].some(Boolean)
  const print = (): Promise<boolean> => {
    if (terminal.json) return printJson(source, terminal)
    if (isForCalls || terminal.screen === ENDLESS)
      return printTables(LOCK_COLUMNS, callsOf(source, terminal.screen.lines), terminal)
    return printTables(SUMMARY_COLUMNS, locksOf(source), terminal)
  }
  try {
    if (!(await whileGranting(cluster, print))) {
      if (terminal.json) terminal.print(toJson({ locks: [] }))
      else if (!isPartial) terminal.print(noLocks(flags, resolved))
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

interface Source {
  readonly cluster: Cluster
  readonly list: List
  /** The lockspace to show. */
  readonly space: string | undefined
}

/** Resolves with false when there was nothing to print. */
async function printJson(source: Source, terminal: Terminal): Promise<boolean> {
  let hasPrinted = false
  for await (const page of pagesOf(listInSpace(source), pageSize)) {
    terminal.print(toJson({ locks: page.toSorted(byResourceAndQueue) }))
    hasPrinted = true
  }
  return hasPrinted
}

/** Prints one screen, or for a pipe a table for each page. Resolves with false when there was nothing to print. */
async function printTables<Row>(
  columns: readonly Column<Row>[],
  rows: AsyncIterable<Row>,
  terminal: Terminal,
): Promise<boolean> {
  // The last line of the screen is for the prompt.
  const lines = terminal.screen.lines - 1
  const isScreen = Number.isFinite(lines)
  let hasPrinted = false
  for await (const page of pagesOf(rows, isScreen ? Math.max(3, lines) : pageSize)) {
    const table = fitTable(columns, page, terminal)
    terminal.print(cutTable(table, lines, () => 'There are more locks: add --wide').join('\n'))
    hasPrinted = true
    if (isScreen) break
  }
  return hasPrinted
}

/** One row per resource: wait cycles first, then the longest waits, then the rest, fetched lazily. */
async function* locksOf(source: Source): AsyncIterable<Summary> {
  const sessions = await findSessions(source.cluster)
  // A wait cycle may pass through other lockspaces.
  const surveyor = new Surveyor(CONTENDED_MAX)
  await surveyor.read(source.list, sessions)
  const { contended, semaphores } = surveyor.finish(sessions)
  yield* contended.filter((one) => isInSpace(one, source.space))
  const shown = new Set(contended.map(({ key }) => key))
  for await (const page of pagesOf(
    summariesOf(listInSpace(source, { first: 1 }), semaphores),
    pageSize,
  )) {
    yield* page.filter(({ key }) => !shown.has(key)).sort(byName)
  }
}

function byName(a: Summary, b: Summary): number {
  return writeResource(a.resource) < writeResource(b.resource) ? -1 : 1
}

/** One row for each holder and each call. The locks with the longest waits come first, each with its holders ahead. */
async function* callsOf(source: Source, lines: number): ReturnType<List> {
  // What the masters sum up lies beyond the end of the screen.
  const onScreen = Number.isFinite(lines) ? { first: Math.max(3, lines) } : {}
  const first: LockReport[] = []
  for await (const lock of listInSpace(source, { ...onScreen, contended: true })) first.push(lock)
  const waitedMs = ({ queue, forMs }: LockReport): number => (queue === 'granted' ? 0 : forMs)
  first.sort((a, b) => waitedMs(b) - waitedMs(a))
  const byResource = Map.groupBy(first, ({ resource }) => keyOf(resource))
  for (const all of byResource.values()) yield* all.filter(isWhole).sort(byResourceAndQueue)
  for await (const page of pagesOf(listInSpace(source, onScreen), pageSize)) {
    yield* page
      .filter((lock) => isWhole(lock) && !byResource.has(keyOf(lock.resource)))
      .sort(byResourceAndQueue)
  }
}

function isWhole({ alike }: LockReport): boolean {
  return alike === undefined
}

async function* listInSpace({ list, space }: Source, more?: LockQueryFilter): ReturnType<List> {
  for await (const lock of list(more)) {
    if (isInSpace(lock, space)) yield lock
  }
}

/** The pages that are not empty. */
async function* pagesOf<Row>(
  rows: AsyncIterable<Row>,
  size: number,
): AsyncIterable<readonly Row[]> {
  let page: Row[] = []
  for await (const row of rows) {
    if (page.push(row) < size) continue
    yield page
    page = []
  }
  if (page.length > 0) yield page
}

/** The lockspace with the empty name belongs to the cluster, which keeps the attributes of the others there. */
function isInSpace({ resource }: Pick<LockReport, 'resource'>, space: string | undefined): boolean {
  return space === undefined ? resource.space !== '' : resource.space === space
}

function noLocks({ space }: LocksFlags, resolved: ResolvedLock | undefined): string {
  if (resolved !== undefined) return `no locks on ${resolved.shown}`
  return space === undefined ? 'no locks' : `no locks in ${visible(space)}`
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
