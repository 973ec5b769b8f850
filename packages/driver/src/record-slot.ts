import { createHash } from 'node:crypto'
import { constants } from 'node:fs'
import { type FileHandle, open, stat } from 'node:fs/promises'
import { openWithRetry } from './open-with-retry.ts'

/**
 * One of the two files of a record: a header of 56 bytes, then the content.
 *
 *     0   8 bytes  `HOLDFAST`
 *     8   4 bytes  format, 1
 *     12  4 bytes  length of the content
 *     16  8 bytes  write number, from 1
 *     24  32 bytes SHA-256 of the bytes 8 to 23 and the content
 *
 * All numbers are big-endian. A later format keeps this header, so that this release can tell it from damage.
 */
export type SlotRead =
  | { readonly kind: 'whole'; readonly write: number; readonly content: Uint8Array }
  | { readonly kind: 'missing' }
  | { readonly kind: 'damaged'; readonly reason: string }
  /** The header names a later format. `isWhole` is false when damage may have changed that number. */
  | { readonly kind: 'later'; readonly reason: string; readonly isWhole: boolean }

const MAGIC = Buffer.from('HOLDFAST', 'latin1')
const FORMAT = 1
const HEADER_BYTES = 56
const SUM_AT = 24

/** The longest content, in bytes. A longer file is not a record. */
export const CONTENT_BYTES_MAX: number = 20 * 1_024 * 1_024

/**
 * One of the two files of a record. The file stays open, so that a node can write its record when its process
 * may open no more files.
 */
export class RecordSlot {
  readonly #path: string
  readonly #signal: AbortSignal
  #handle: FileHandle | undefined

  /** The signal ends a write that waits to open its file. */
  constructor(path: string, signal: AbortSignal) {
    this.#path = path
    this.#signal = signal
  }

  async read(): Promise<SlotRead> {
    try {
      this.#handle = await open(this.#path, constants.O_RDWR)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return { kind: 'missing' }
      throw error
    }
    const { size } = await this.#handle.stat()
    if (size > HEADER_BYTES + CONTENT_BYTES_MAX) return damaged('it is too long')
    const bytes = Buffer.alloc(size)
    const { bytesRead } = await this.#handle.read(bytes, 0, size, 0)
    return parseSlot(bytes.subarray(0, bytesRead))
  }

  /** Replaces the content of the file, and resolves when it is on the disk. */
  async write(write: number, content: Uint8Array): Promise<void> {
    const bytes = frame(write, content)
    const handle = await this.#opened()
    await writeAll(handle, bytes)
    await handle.truncate(bytes.length)
    await handle.sync()
  }

  async close(): Promise<void> {
    await this.#handle?.close()
    this.#handle = undefined
  }

  /**
   * Returns the open file. If it has been unlinked, opens a new one, because a write to the old one would be
   * lost.
   */
  async #opened(): Promise<FileHandle> {
    if (this.#handle !== undefined) {
      const { ino } = await this.#handle.stat()
      const there = await stat(this.#path).catch(() => undefined)
      if (there?.ino === ino) return this.#handle
      await this.close()
    }
    const flags = constants.O_RDWR | constants.O_CREAT
    this.#handle = await openWithRetry(this.#path, flags, this.#signal)
    return this.#handle
  }
}

function parseSlot(bytes: Buffer): SlotRead {
  if (bytes.length < HEADER_BYTES) return damaged('it is cut')
  if (!bytes.subarray(0, MAGIC.length).equals(MAGIC)) return damaged('it is no record')
  const content = bytes.subarray(HEADER_BYTES)
  const sum = bytes.subarray(SUM_AT, HEADER_BYTES)
  const isWhole = sumOf(bytes.subarray(8, SUM_AT), content).equals(sum)
  const format = bytes.readUInt32BE(8)
  if (format > FORMAT) return { kind: 'later', reason: `it has format ${format}`, isWhole }
  if (bytes.readUInt32BE(12) !== content.length) return damaged('its length is wrong')
  if (!isWhole) return damaged('its sum is wrong')
  const write = Number(bytes.readBigUInt64BE(16))
  return { kind: 'whole', write, content: new Uint8Array(content) }
}

const damaged = (reason: string): SlotRead => ({ kind: 'damaged', reason })

function frame(write: number, content: Uint8Array): Buffer {
  const header = Buffer.alloc(HEADER_BYTES)
  MAGIC.copy(header)
  header.writeUInt32BE(FORMAT, 8)
  header.writeUInt32BE(content.length, 12)
  header.writeBigUInt64BE(BigInt(write), 16)
  sumOf(header.subarray(8, SUM_AT), content).copy(header, SUM_AT)
  return Buffer.concat([header, content])
}

async function writeAll(handle: FileHandle, bytes: Buffer): Promise<void> {
  for (let at = 0; at < bytes.length;) {
    const { bytesWritten } = await handle.write(bytes, at, bytes.length - at, at)
    at += bytesWritten
  }
}

function sumOf(head: Uint8Array, content: Uint8Array): Buffer {
  return createHash('sha256').update(head).update(content).digest()
}
