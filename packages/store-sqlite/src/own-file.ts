/** Verifies that a file belongs to Holdfast before SQLite touches it. */
import {
  type BigIntStats,
  chmodSync,
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  realpathSync,
  statSync,
} from 'node:fs'
import { StoreSetupError } from '@holdfast/store'
import { firstPage, identityOf } from './first-page.ts'

const SUFFIXES = ['-wal', '-shm', '-journal']
/** Offsets in the first page: see sqlite.org/fileformat.html. */
const AT = { writeVersion: 18, applicationId: 68, pageType: 100, cellCount: 103, cells: 108 }
const LEAF = 13
/** A row of the schema has its lengths, and then its type, its name and its table without a gap. */
const OWN_ROW =
  /^.{3,16}(tableholdfastholdfast|indexsqlite_autoindex_holdfast_1|tablesqlite_stat\d)/s
const OWN_TABLE =
  /^.{3,16}tableholdfastholdfast[^(]*\(\s*cluster\b[^,]*PRIMARY KEY[^,]*,\s*stamp\b[^,]*,\s*record\b/is
const CARRY_OVER =
  'If an earlier release kept its record there, stop all nodes, and run: sqlite3 OLD ".dump holdfast" | sqlite3 NEW'

const warned = new Set<string>()

/**
 * Creates a missing file, and throws `StoreSetupError` for a foreign one. Returns false for an empty file
 * that an application or another node may be about to initialize.
 */
export function claim(path: string): boolean {
  const stats = orRefuse('opened', () => statSync(path, { bigint: true, throwIfNoEntry: false }))
  const file = stats === undefined ? path : realpathSync(path)
  if (stats?.isFile() === false) refuse('cannot be opened: name a plain file')
  if (SUFFIXES.some((end) => file.endsWith(end) && existsSync(file.slice(0, -end.length))))
    refuse('belongs to the SQLite database beside it: name another one')
  if (stats !== undefined && stats.size > 0n) {
    validateFirstPage(orRefuse('opened', () => firstPage(file, stats)))
    protect(file, Number(stats.mode))
    return true
  }
  if (SUFFIXES.some((end) => existsSync(file + end))) return false
  if (stats === undefined) orRefuse('made', () => closeSync(openSync(file, 'a', 0o600)))
  else if (mayBeOpen(stats)) return false
  else protect(file, Number(stats.mode))
  return true
}

function validateFirstPage(page: Buffer): void {
  if (page.length < 512 || page.toString('latin1', 0, 16) !== 'SQLite format 3\0')
    refuse('is no SQLite database: name another one')
  const count = page[AT.pageType] === LEAF ? Math.min(page.readUInt16BE(AT.cellCount), 16) : 0
  const rows = Array.from({ length: count }, (_, index) => {
    const start = page.readUInt16BE(AT.cells + 2 * index)
    return page.toString('latin1', start, start + 300)
  })
  const isForeign = rows.length === 0 || rows.some((row) => !OWN_ROW.test(row))
  if (isForeign || page.readUInt32BE(AT.applicationId) !== 0)
    refuse(`belongs to another program: give Holdfast a file of its own. ${CARRY_OVER}`)
  if (!rows.some((row) => OWN_TABLE.test(row)))
    refuse('has another table called holdfast: name another one')
  // An application's tables may exist only in the WAL.
  if (page[AT.writeVersion] !== 1)
    refuse(`is in the WAL mode of another program: give Holdfast a file of its own. ${CARRY_OVER}`)
}

/** Only Linux shows which files a process has open. */
function mayBeOpen(stats: BigIntStats): boolean {
  if (!existsSync('/proc/self/fd')) return true
  const isIt = (link: string): boolean =>
    attempt(() => identityOf(statSync(link, { bigint: true }))) === identityOf(stats)
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map((pid) => `/proc/${pid}/fd`)
    .some((folder) => attempt(() => readdirSync(folder))?.some((one) => isIt(`${folder}/${one}`)))
}

/** Removes read-only access for group and others: a node must write, so none can depend on it. */
function protect(file: string, mode: number): void {
  if ((mode & 0o077) === 0 || process.platform === 'win32') return
  const wanted = mode & (0o700 | (mode & 0o020 ? 0o070 : 0) | (mode & 0o002 ? 0o007 : 0))
  if (wanted !== (mode & 0o777)) attempt(() => chmodSync(file, wanted))
  if (warned.has(file) || (statSync(file).mode & 0o077) === 0) return
  warned.add(file)
  const advice = 'unless nodes of other users depend on that, run chmod 600 on it'
  process.emitWarning(
    `${file} is open to others, who can act as a node if they may write it: ${advice}`,
    'HoldfastWarning',
  )
}

function attempt<Result>(action: () => Result): Result | undefined {
  try {
    return action()
  } catch {
    return undefined
  }
}

function orRefuse<Result>(verb: string, action: () => Result): Result {
  try {
    return action()
  } catch (cause) {
    const { code = 'unreadable' } = cause as NodeJS.ErrnoException
    const advice = 'name one in a folder that this user may write'
    throw new StoreSetupError(`the file cannot be ${verb} (${code}): ${advice}`, { cause })
  }
}

function refuse(problem: string): never {
  throw new StoreSetupError(`the file ${problem}`)
}
