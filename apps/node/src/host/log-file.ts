/**
 * The file of a voter's log of reservations. Each line has a checksum, a space, and JSON: first the header with
 * `format`, then lists of batches. In format 2 a line may also begin a later log, with its header, the number of batches that
 * it keeps, and its further ones.
 *
 * Invariant: after a crash, the file has the last acknowledged log or a later one, or is reported as damaged. An append
 * is one line, so only the last line can be torn. A log that keeps nothing replaces the file by a rename.
 */
import { createHash } from 'node:crypto'
import { type FileHandle, open, rename } from 'node:fs/promises'
import { join } from 'node:path'
import type { StoredLog } from '../machine/index.ts'
import { heapBytesMax, MIB } from './heap-size.ts'

const NAME = 'reservations'
const FORMAT = 2
/** A line has at most so many batches, unless they have come during one write. */
const LINE_BATCHES = 16
/** Reading a file takes about this many times its size. */
const READ_FACTOR = 4
const SUM_LENGTH = 16

export class LogFile {
  readonly #directory: string
  /** The open file, and its content. Absent before the first write, and after a failed one. */
  #open: { readonly handle: FileHandle; readonly format: number; log: StoredLog } | undefined
  #tail: Promise<unknown> = Promise.resolve()

  constructor(directory: string) {
    this.#directory = directory
  }

  /** Rejects with an error for the operator. */
  async read(): Promise<StoredLog | undefined> {
    await using handle = await this.#openFile(NAME, 'r+').catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error
      return undefined
    })
    if (handle === undefined) return undefined
    const neededMiB = Math.ceil((READ_FACTOR * (await handle.stat()).size) / MIB)
    if (neededMiB > heapBytesMax() / MIB)
      throw new Error(
        `its tickets, markers and persistent locks need a heap of over ${neededMiB} MiB; raise --max-old-space-size`,
      )
    // The last process may have died before its sync, and this one acknowledges what it reads.
    await handle.sync()
    await this.#syncDirectory()
    return parseLog(await handle.readFile('utf8'))
  }

  /** Resolves when the log is on the disk. */
  write(log: StoredLog): Promise<void> {
    const written = this.#tail.then(() => this.#write(log))
    this.#tail = written.catch(() => this.#closeFile())
    return written
  }

  async #write(log: StoredLog): Promise<void> {
    const file = this.#open
    const line = file && nextLine(file.format, file.log, log)
    if (file === undefined || line === undefined) return await this.#replace(log)
    await file.handle.appendFile(lineOf(line))
    await file.handle.datasync()
    file.log = log
  }

  async #replace(log: StoredLog): Promise<void> {
    await this.#closeFile()
    const handle = await this.#openFile(`${NAME}.new`, 'w')
    // Until all nodes are upgraded, this one may go back to 0.5.0.
    const format = log.isContinued ? FORMAT : 1
    this.#open = { handle, format, log }
    await handle.appendFile(lineOf({ format, ...log.header }))
    for (let at = 0; at < log.length; at += LINE_BATCHES)
      await handle.appendFile(
        lineOf(log.batches.slice(at, Math.min(at + LINE_BATCHES, log.length))),
      )
    // Damage to the snapshot must not look like a torn append.
    await handle.appendFile(lineOf([]))
    await handle.sync()
    await rename(join(this.#directory, `${NAME}.new`), join(this.#directory, NAME))
    await this.#syncDirectory()
  }

  async #syncDirectory(): Promise<void> {
    await using directory = await this.#openFile('.', 'r')
    await directory.sync()
  }

  #openFile(name: string, flags: string): Promise<FileHandle> {
    return open(join(this.#directory, name), flags, 0o600)
  }

  async #closeFile(): Promise<void> {
    const handle = this.#open?.handle
    this.#open = undefined
    await handle?.close().catch(() => undefined)
  }

  /** Waits for the write that is under way. */
  async close(): Promise<void> {
    await this.#tail
    await this.#closeFile()
  }
}

interface Continuation extends Pick<StoredLog, 'header' | 'batches'> {
  readonly keeps: number
}

/** The line that makes the file have `next`. `undefined` if it has to be replaced. */
function nextLine(
  format: number,
  last: StoredLog,
  next: StoredLog,
): StoredLog['batches'] | Continuation | undefined {
  if (last.batches === next.batches) return next.batches.slice(last.length, next.length)
  const shared = Math.min(last.length, next.length)
  const differs = next.batches.findIndex((batch, at) => at >= shared || batch !== last.batches[at])
  const keeps = differs < 0 ? shared : differs
  if (format < FORMAT || keeps === 0 || next.length - keeps > LINE_BATCHES) return undefined
  return { header: next.header, keeps, batches: next.batches.slice(keeps, next.length) }
}

function sumOf(json: string): string {
  return createHash('sha256').update(json).digest('hex').slice(0, SUM_LENGTH)
}

function lineOf(value: unknown): string {
  const json = JSON.stringify(value)
  return `${sumOf(json)} ${json}\n`
}

function parseLog(text: string): StoredLog {
  const values = text.split('\n').map((line) => {
    const json = line.slice(SUM_LENGTH + 1)
    return line.startsWith(sumOf(json)) ? JSON.parse(json) : undefined
  })
  const [first, ...lists] = values.slice(0, values.findLastIndex(Boolean) + 1)
  let { format, ...header } = first ?? {}
  if (format > FORMAT)
    throw new Error(`${NAME} has format ${format} of a newer release; use that release`)
  if (first === undefined || lists.length === 0 || lists.includes(undefined))
    throw new Error(
      `${NAME} is damaged; start with another, empty folder: the node then joins as one that lost its disk`,
    )
  const batches: StoredLog['batches'][number][] = []
  for (const line of lists) {
    if (!Array.isArray(line)) [header, batches.length] = [line.header, line.keeps]
    batches.push(...(line.batches ?? line))
  }
  return { header, batches, length: batches.length }
}
