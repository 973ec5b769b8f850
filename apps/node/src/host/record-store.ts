import { join } from 'node:path'
import { createFileStore, StoreError } from '@holdfast/driver'
import type { FileStore } from '@holdfast/driver/internal'
import { formatRefusal } from '@holdfast/membership/internal'
import { NodeError } from '../options/errors.ts'

/** The node's durable record, shared by all its incarnations in this process. */
export interface RecordStore {
  /** The value that was written last; `undefined` before the first write. */
  readonly value: unknown
  /** The damage that was repaired when the record was read. */
  readonly notice: string | undefined
  /** Resolves when the value is on the disk. */
  write(value: unknown): Promise<void>
  close(): Promise<void>
}

/** Opens the record. Without a data directory it is kept in memory only. Rejects with `NodeError`. */
export async function openRecordStore(dataDir: string | undefined): Promise<RecordStore> {
  if (dataDir === undefined) return createRecordStore(undefined)
  try {
    const files = await createFileStore({
      directory: join(dataDir, 'record'),
      refusal: formatRefusal,
    })
    if (files.loaded.kind !== 'torn') return createRecordStore(files)
    await files.close()
    const advice = 'start with another, empty folder: the node then joins as one that lost its disk'
    throw new NodeError(`${dataDir}: ${files.loaded.reason}; ${advice}`, { code: 'store-unusable' })
  } catch (cause) {
    if (!StoreError.is(cause)) throw cause
    const advice = cause.code === 'locked' ? '; a node runs there, so stop that node first' : ''
    throw new NodeError(cause.message + advice, { code: 'store-unusable', cause })
  }
}

function createRecordStore(files: FileStore | undefined): RecordStore {
  const loaded = files?.loaded
  let value = loaded?.kind === 'ok' ? loaded.value : undefined
  return {
    get value(): unknown {
      return value
    },
    notice: loaded?.kind === 'ok' ? loaded.notice : undefined,
    async write(given) {
      await files?.write(given)
      value = given
    },
    close: async () => files?.close(),
  }
}
