/**
 * A node's durable record: one value in its own directory, replaced as a whole by each write.
 *
 * Invariant: after a crash, the store loads the last acknowledged value or a later one, or reports damage. It
 * never mistakes damage for a first start: a voter that forgot its vote could vote again, and let two
 * different views be decided.
 *
 * The value is kept in two files, written and fsynced one after the other. A write is acknowledged when both
 * are on disk, so a crash at any moment leaves at least one intact. A file that is damaged later is repaired
 * from the other.
 *
 *     a            b           what happened                  the record
 *     missing      missing     first start                    none
 *     corrupt      missing     crash in the first write       none, unless the sentinel exists
 *     intact n     intact n    clean shutdown                 n
 *     intact n+1   intact n    crash between the two writes   n+1 (unacknowledged: safe)
 *     corrupt      intact n    crash in a write, or bit rot   n
 *     intact n     corrupt     the same                       n
 *     corrupt      corrupt     two failures                   damaged: never read as none
 *
 * A failed write may corrupt its file too, so the next write starts with that file and leaves the other
 * intact meanwhile. Each write replaces all bytes of a file, so it never relies on data that a failed fsync
 * has lost.
 *
 * A third file, the sentinel, shows that a record exists. So the loss of both files does not look like a first
 * start.
 */

import { readdir, realpath } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { messageOf } from '@holdfast/primitives/internal'
import { type Codec, createCodec } from '@holdfast/transport/internal'
import { type FolderLock, lockFolder } from './folder-lock.ts'
import { openWithRetry } from './open-with-retry.ts'
import { CONTENT_BYTES_MAX, RecordSlot, type SlotRead } from './record-slot.ts'
import { StoreError, type StoreErrorCode } from './store-error.ts'

/**
 * What the directory contained. `missing`: no value was ever written. `torn`: the value is damaged, and
 * `reason` says how.
 */
export type LoadedValue =
  /** `notice` describes a file that was damaged and has been repaired from the other one. */
  | { readonly kind: 'ok'; readonly value: unknown; readonly notice?: string }
  | { readonly kind: 'missing' }
  | { readonly kind: 'torn'; readonly reason: string }

/** One durable value in a directory. */
export interface FileStore {
  /** The value found when the store was opened. */
  readonly loaded: LoadedValue
  /**
   * Replaces the value, of at most 20 MiB. Resolves when it is on disk. Writes are applied in call order.
   * Rejects with `StoreError`: the directory then holds this value or an earlier one, and a later write may
   * succeed.
   */
  write(value: unknown): Promise<void>
  /**
   * Waits for pending writes, and unlocks the directory. A write that is still waiting to open its file
   * fails. Idempotent.
   */
  close(): Promise<void>
}

/** Where the value is, and its form on the disk. */
export interface FileStoreOptions {
  /** The record's directory, for one process at a time. Created if it does not exist. */
  readonly directory: string
  /** Turns values into bytes and back. Default: MessagePack with limits that fit a view of 1,000 members. */
  readonly codec?: Codec | Pick<Codec, 'encode' | 'decode'>
  /**
   * Returns a reason to refuse the stored value, such as a newer release's format. The store then rejects
   * with `read-failed`, and leaves the directory untouched.
   */
  readonly refusal?: (value: unknown) => string | undefined
}

const SLOTS = ['record-a', 'record-b'] as const
const SENTINEL = 'record-exists'
/**
 * Errors from fsyncing a directory that belongs to another user, or whose file system does not support that.
 */
const NOT_FLUSHABLE = ['EACCES', 'EPERM', 'EINVAL', 'EROFS', 'ENOTSUP', 'ERR_ACCESS_DENIED']

const RECORD_LIMITS = {
  frameBytesMax: CONTENT_BYTES_MAX,
  depthMax: 32,
  arrayMax: 65_536,
  mapMax: 4_096,
  stringBytesMax: 65_536,
  binaryBytesMax: 65_536,
}

/** Locks the directory and reads the record. Rejects with `StoreError`. */
export async function createFileStore(options: FileStoreOptions): Promise<FileStore> {
  const { directory } = options
  const codec = options.codec ?? createCodec({ limits: RECORD_LIMITS })
  const closing = new AbortController()
  const slots = SLOTS.map((name) => new RecordSlot(join(directory, name), closing.signal))
  // Locking modifies the directory, so a refusal must come first. The second read reports other errors.
  const before = await readAll(slots).catch(() => [])
  await Promise.all(slots.map((slot) => slot.close()))
  assertReadable(before, recoverRecord(before, false, codec), options)
  const lock = await lockFolder(directory)
  try {
    const reads = await readAll(slots)
    const marked = (await readdir(directory)).includes(SENTINEL)
    const found = recoverRecord(reads, marked, codec)
    assertReadable(reads, found, options)
    const store = new Store({ directory, codec, lock, closing, slots, found, marked })
    await store.rewrite(reads)
    return store
  } catch (cause) {
    await Promise.all(slots.map((slot) => slot.close()))
    await lock.release()
    if (StoreError.is(cause)) throw cause
    const detail = `the record cannot be read and written again: ${(cause as Error).message}`
    throw new StoreError(detail, { code: 'read-failed', directory, cause })
  }
}

async function readAll(slots: readonly RecordSlot[]): Promise<readonly SlotRead[]> {
  const reads: SlotRead[] = []
  for (const slot of slots) reads.push(await slot.read())
  return reads
}

function assertReadable(
  reads: readonly SlotRead[],
  { loaded }: Found,
  { directory, refusal }: FileStoreOptions,
): void {
  const isRead = loaded.kind === 'ok'
  const isLater = reads.some((read) => read.kind === 'later' && (read.isWhole || !isRead))
  const later = `the record was written by a newer release (${noticeOf(reads)}); use that release`
  const refused = isRead ? refusal?.(loaded.value) : undefined
  const reason = isLater ? later : refused
  if (reason !== undefined) throw new StoreError(reason, { code: 'read-failed', directory })
}

interface Found {
  readonly loaded: LoadedValue
  /** The number of the newest write; 0 before the first. */
  readonly write: number
  readonly content?: Uint8Array
}

function recoverRecord(
  slots: readonly SlotRead[],
  marked: boolean,
  codec: Pick<Codec, 'encode' | 'decode'>,
): Found {
  const whole = slots.filter((slot) => slot.kind === 'whole')
  const newest = whole.toSorted((one, other) => other.write - one.write)[0]
  const notice = noticeOf(slots)
  if (newest === undefined) {
    const missing = slots.filter((slot) => slot.kind === 'missing').length
    // The first write is acknowledged only when both files and the sentinel exist.
    if (missing > 0 && !marked) return { loaded: { kind: 'missing' }, write: 0 }
    const gone = missing === slots.length
    const reason = gone ? 'the record was here and is gone' : notice
    return { loaded: { kind: 'torn', reason }, write: 0 }
  }
  const decoded = codec.decode(newest.content)
  const { write, content } = newest
  if (!decoded.ok) {
    const reason = `the record does not decode: ${decoded.reason}`
    return { loaded: { kind: 'torn', reason }, write }
  }
  const { value } = decoded
  const loaded: LoadedValue = notice === '' ? { kind: 'ok', value } : { kind: 'ok', value, notice }
  return { loaded, write, content }
}

/** Describes what is wrong with the files; empty if both are intact. */
function noticeOf(slots: readonly SlotRead[]): string {
  return slots
    .flatMap((slot, at) => {
      if (slot.kind === 'whole') return []
      return [`${SLOTS[at]}: ${slot.kind === 'missing' ? 'it is missing' : slot.reason}`]
    })
    .join('; ')
}

interface StoreParts {
  readonly directory: string
  readonly codec: Pick<Codec, 'encode' | 'decode'>
  readonly lock: FolderLock
  /** Ends the wait of a write that cannot open its file. */
  readonly closing: AbortController
  readonly slots: readonly RecordSlot[]
  readonly found: Found
  /** True if the sentinel file existed at startup. */
  readonly marked: boolean
}

class Store implements FileStore {
  readonly loaded: LoadedValue
  readonly #parts: StoreParts
  #write: number
  #tail: Promise<void> = Promise.resolve()
  /** The files in the order of the next write. Only the first one may be broken. */
  #order: readonly RecordSlot[]
  #isMarked = false
  #closing: Promise<void> | undefined

  constructor(parts: StoreParts) {
    this.#parts = parts
    this.loaded = parts.found.loaded
    this.#write = parts.found.write
    this.#order = parts.slots
  }

  /**
   * Writes the newest value to both files. That repairs a corrupt one, and one that a failed fsync left
   * intact only in the page cache. A corrupt file goes first, or else the newer one, so that the other is
   * certainly on disk meanwhile.
   */
  async rewrite(reads: readonly SlotRead[]): Promise<void> {
    const { slots, found } = this.#parts
    if (found.content === undefined || found.loaded.kind !== 'ok') return
    const [a = 0, b = 0] = reads.map((read) => (read.kind === 'whole' ? read.write : Infinity))
    for (const slot of a >= b ? slots : slots.toReversed()) {
      await slot.write(found.write, found.content)
    }
    await this.#mark()
  }

  write(value: unknown): Promise<void> {
    if (this.#closing !== undefined) {
      return Promise.reject(this.#error('closed', 'the store is closed'))
    }
    const content = this.#parts.codec.encode(value)
    const written = this.#tail.then(() => this.#replace(content))
    this.#tail = written.catch(() => undefined)
    return written
  }

  async #replace(content: Uint8Array): Promise<void> {
    if (this.loaded.kind === 'torn') throw this.#error('damaged', this.loaded.reason)
    try {
      if (content.length > CONTENT_BYTES_MAX) throw new RangeError('the record is too long')
      this.#write += 1
      for (const slot of this.#order) {
        await slot.write(this.#write, content)
        this.#order = this.#order.toReversed()
      }
      if (!this.#isMarked) await this.#mark()
    } catch (cause) {
      const detail = messageOf(cause)
      throw this.#error('write-failed', detail, { cause })
    }
  }

  /** Creates the sentinel file, and makes the directory entries durable. */
  async #mark(): Promise<void> {
    const { directory, marked } = this.#parts
    if (!marked) await this.#syncParents(await realpath(directory))
    await this.#sync(directory, 'r')
    await this.#sync(join(directory, SENTINEL), 'a')
    await this.#sync(directory, 'r')
    this.#isMarked = true
  }

  /** Any ancestor directory of a new record may be new too, whoever created it. */
  async #syncParents(folder: string): Promise<void> {
    const parent = dirname(folder)
    if (parent === folder) return
    await this.#sync(parent, 'r').catch((error: NodeJS.ErrnoException) => {
      if (!NOT_FLUSHABLE.includes(error.code ?? '')) throw error
    })
    await this.#syncParents(parent)
  }

  async #sync(path: string, flags: string): Promise<void> {
    const handle = await openWithRetry(path, flags, this.#parts.closing.signal)
    await handle.sync().finally(() => handle.close())
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async #close(): Promise<void> {
    const { closing, slots, lock } = this.#parts
    closing.abort()
    await this.#tail
    await Promise.all(slots.map((slot) => slot.close()))
    await lock.release()
  }

  #error(code: StoreErrorCode, detail: string, options: ErrorOptions = {}): StoreError {
    return new StoreError(detail, { code, directory: this.#parts.directory, ...options })
  }
}
