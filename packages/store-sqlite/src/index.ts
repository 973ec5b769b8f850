/** Keeps the record of a cluster in a SQLite file. All its nodes must run on one machine, with the file on a local disk. */
import type { DatabaseSync } from 'node:sqlite'
import { type Store, StoreSetupError } from '@holdfast/store'
import { checkStoreOptions, portable } from '@holdfast/store/internal'
import { delay } from '@holdfast/transport/timers'
import { claim } from './own-file.ts'
import { fileAt } from './path.ts'
import { CREATE, read, readRows, swap, writeRows } from './statements.ts'

/** A node that has created the file initializes it within this many pauses. */
const PAUSES_MAX = 20
const PAUSE_MS = 50
const IN_USE =
  'the file has no content, but another program may have it open, or has left its journal: name a file that does not exist'

/** Result codes of SQLite. */
const BUSY = 5
const SETUP_ERRORS = {
  1: 'has another table called holdfast',
  8: 'may not be written',
  14: 'cannot be opened',
  26: 'is no SQLite database',
}

/**
 * A store in the file at `path`. A missing file is created, readable only by its owner. An application's
 * database is refused. Throws `StoreSetupError` for anything but a plain path, such as `:memory:` or
 * `holdfast.db?mode=rwc`.
 */
export function sqlite(path: string): Store
export function sqlite(path: string, options?: unknown): Store {
  checkStoreOptions('sqlite()', options, [])
  const file = fileAt(path)
  const store: Store = {
    description: `sqlite:${file}`,
    async check(cluster, signal) {
      await withFile(file, signal, (database) =>
        swap(database, cluster, '', { stamp: '', text: '' }),
      )
    },
    read: (cluster, signal) => withFile(file, signal, (database) => read(database, cluster)),
    swap: (cluster, expected, next, signal) =>
      withFile(file, signal, (database) => swap(database, cluster, expected, next)),
    readRows: (name, { from, to }, signal) =>
      withFile(file, signal, (database) => {
        database.exec('BEGIN')
        return { record: read(database, name), rows: readRows(database, name, from, to) }
      }),
    async swapRows(name, expected, next, signal) {
      // The write is synchronous, so a series of them would keep timers and sockets waiting.
      await delay(0)
      return await withFile(file, signal, (database) => {
        database.exec('BEGIN IMMEDIATE')
        if (!swap(database, name, expected, next)) return false
        writeRows(database, name, next.rows)
        database.exec('COMMIT')
        return true
      })
    },
    close: async () => undefined,
  }
  const spec = { kind: 'sqlite', path: file } as const
  return portable(store, { spec: async () => spec, exitSpec: () => spec })
}

/**
 * Opens the file for each call, so that all processes use the same file even after somebody has replaced it.
 * Closing it rolls back a transaction that the call has left open.
 */
async function withFile<Result>(
  file: string,
  signal: AbortSignal,
  call: (database: DatabaseSync) => Result,
): Promise<Result> {
  // Programs on other stores do not load SQLite.
  const { DatabaseSync } = process.getBuiltinModule('node:sqlite')
  for (let pauses = 0; ;) {
    signal.throwIfAborted()
    if (!claim(file)) {
      pauses += 1
      if (pauses > PAUSES_MAX) throw new StoreSetupError(IN_USE)
      await delay(PAUSE_MS)
      continue
    }
    let database: DatabaseSync | undefined
    try {
      database = new DatabaseSync(file)
      database.exec(`PRAGMA synchronous = EXTRA; ${CREATE}`)
      return call(database)
    } catch (error) {
      throwUnlessBusy(error)
    } finally {
      database?.close()
    }
    // SQLite's own busy timeout would block the event loop.
    await delay(5)
  }
}

function throwUnlessBusy(cause: unknown): void {
  const code = Number((cause as { readonly errcode?: number }).errcode) % 256
  if (code === BUSY) return
  const problem = SETUP_ERRORS[code as keyof typeof SETUP_ERRORS]
  throw problem === undefined
    ? cause
    : new StoreSetupError(`the file ${problem}: name another one`, { cause })
}
