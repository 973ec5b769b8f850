import { access, constants, open, readdir, unlink } from 'node:fs/promises'
import { join } from 'node:path'
import { createFileStore, StoreError } from '@holdfast/driver'
import type { FileStore } from '@holdfast/driver/internal'
import { formatRefusal } from '@holdfast/membership/internal'
import type { StoredLog } from '../machine/index.ts'
import { messageOf, NodeError } from '../options/errors.ts'
import { LogFile } from './log-file.ts'

/** The node's durable record, shared by all its incarnations in this process. */
export interface RecordStore {
  /** The value that was written last; `undefined` before the first write. */
  readonly value: unknown
  /** The damage that was repaired when the record was read. */
  readonly notice: string | undefined
  /** Resolves when the value is on the disk, except for its field `reservations`. */
  write(value: unknown): Promise<void>
  /** Resolves when that field is on the disk. It has a file of its own, to which a change is appended. */
  writeLog(value: unknown): Promise<void>
  /** Rejects if a write would fail now. Changes nothing. */
  check(): Promise<void>
  close(): Promise<void>
}

/** Opens the record. Without a data directory it is kept in memory only. Rejects with `NodeError`. */
export async function openRecordStore(dataDir: string | undefined): Promise<RecordStore> {
  if (dataDir === undefined) return createRecordStore()
  try {
    const directory = join(dataDir, 'record')
    const files = await createFileStore({ directory, refusal: formatRefusal })
    if (files.loaded.kind !== 'torn') return await withLog(files, directory)
    await files.close()
    const advice = 'start with another, empty folder: the node then joins as one that lost its disk'
    throw new NodeError(`${dataDir}: ${files.loaded.reason}; ${advice}`, { code: 'store-unusable' })
  } catch (cause) {
    if (!StoreError.is(cause)) throw cause
    const advice = cause.code === 'locked' ? '; a node runs there, so stop that node first' : ''
    throw new NodeError(cause.message + advice, { code: 'store-unusable', cause })
  }
}

async function withLog(files: FileStore, directory: string): Promise<RecordStore> {
  const logFile = new LogFile(directory)
  try {
    const store = createRecordStore(files, logFile, await logFile.read())
    return Object.assign(store, { check: () => checkFolder(directory).catch(unlessOutOfFiles) })
  } catch (cause) {
    await files.close()
    throw new NodeError(`${directory}: ${messageOf(cause)}`, { code: 'store-unusable', cause })
  }
}

/** Writes a new file, which needs space as the log does. It has a name only for a moment, so none is left behind. */
async function checkFolder(directory: string): Promise<void> {
  const path = join(directory, 'probe')
  await using file = await open(path, 'w', 0o600)
  await unlink(path)
  // A short write reports its error only to the next one.
  for (const bytes of [4_096, 1]) await file.write(Buffer.alloc(bytes, 1))
  await file.sync()
  for (const name of await readdir(directory))
    if (/^(record-[ab]|reservations)$/.test(name))
      await access(join(directory, name), constants.W_OK)
}

/** The record's files stay open, and the check of the listener reports this fault. */
function unlessOutOfFiles(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EMFILE' && error.code !== 'ENFILE') throw error
}

type WithLog = { readonly reservations?: StoredLog }

function createRecordStore(files?: FileStore, logFile?: LogFile, found?: StoredLog): RecordStore {
  const loaded = files?.loaded
  let [record, log] = [loaded?.kind === 'ok' ? loaded.value : undefined, found]
  return {
    get value(): unknown {
      return record && log ? { ...record, reservations: log } : record
    },
    notice: loaded?.kind === 'ok' ? loaded.notice : undefined,
    async write(given) {
      const { reservations: _, ...rest } = given as WithLog
      await files?.write(rest)
      record = rest
    },
    async writeLog(given) {
      const { reservations } = given as Required<WithLog>
      await logFile?.write(reservations)
      log = reservations
    },
    check: async () => undefined,
    async close() {
      await logFile?.close()
      await files?.close()
    },
  }
}
