/** Reads hand-written text files in UTF-8. Each error message states its cause. */
import { createReadStream, existsSync } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import { homedir } from 'node:os'
import { readPlain } from '@holdfast/primitives/internal'

const KIB = 1_024
const MIB = KIB * KIB
const BYTES_MAX = { text: 16 * MIB, pem: MIB, token: 64 * KIB }

/** How much of a file is read. */
export interface TextFileOptions {
  /** The reader refuses a longer file as soon as it has seen so many bytes, also of a pipe or a device. Default 16 MiB. */
  readonly bytesMax?: number
}

/** Reads a typed path, without the space and the quotes around it, and with `~/` for the home. A path that exists stays as it is. */
export function readPath(text: string): string {
  return existsSync(text) ? text : cleanPath(text)
}

function cleanPath(text: string): string {
  return readPlain(text).replace(/^~(?=\/)/, () => homedir())
}

/**
 * Reads UTF-8, and ends each line with LF. Other bytes become U+FFFD: they do no harm in a comment, and
 * `encodingFault` finds them in a value.
 */
export async function readTextFile(path: string, options: TextFileOptions = {}): Promise<string> {
  return decode(await readBytes(path, options.bytesMax ?? BYTES_MAX.text), path)
}

function decode(bytes: Buffer, path: string): string {
  const text = new TextDecoder().decode(bytes)
  if (text.includes('\0')) throw new Error(`${path} is no text in UTF-8: save it as UTF-8`)
  // Files that were joined have a byte order mark in the middle, and `copy` of Windows adds Ctrl-Z at their end.
  const whole = text.endsWith('\x1a') ? text.slice(0, -1) : text
  return whole.replace(/\r\n?/g, '\n').replace(/^\ufeff+/gm, '')
}

/** Counts what it reads, because a pipe or a device tells no size, and a file may grow. */
async function readBytes(path: string, bytesMax: number): Promise<Buffer> {
  // As `readPath`, which would stop the thread if the file system hangs.
  const found = await stat(path).then(
    () => path,
    () => cleanPath(path),
  )
  // `end` counts inclusively, so the stream gives one byte beyond the limit.
  const bytes = Buffer.concat(await createReadStream(found, { end: bytesMax }).toArray())
  if (bytes.length <= bytesMax) return bytes
  throw new Error(`${path} is larger than ${sizeOf(bytesMax)}: shorten it, or name another file`)
}

function sizeOf(bytes: number): string {
  if (bytes % MIB === 0) return `${bytes / MIB} MiB`
  return bytes % KIB === 0 ? `${bytes / KIB} KiB` : `${bytes} bytes`
}

/** Decodes standard input, or another stream. */
export async function* readTextStream(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const decoder = new TextDecoder()
  for await (const chunk of chunks) yield decoder.decode(chunk, { stream: true })
  yield decoder.decode()
}

/** Reads a file that has one token, of at most 64 KiB. No error shows its content. */
export async function readTokenFile(path: string): Promise<string> {
  const token = (await readTextFile(path, { bytesMax: BYTES_MAX.token })).trim()
  if (token === '') throw new Error(`${path} is empty`)
  if (/^[\x21-\x7e]+$/.test(token)) return token
  const found = /\s/.test(token) ? 'several words or lines' : 'letters that are not visible ASCII'
  throw new Error(`${path} has ${found}: it must have the token and nothing else`)
}

/**
 * Reads certificates or a key, of at most 1 MiB. Requires PEM, because Node.js silently ignores a CA in any
 * other format.
 */
export async function readPemFile(path: string): Promise<string> {
  return pemIn(await readTextFile(path, { bytesMax: BYTES_MAX.pem }), path)
}

/** Like `readPemFile`, for a file that may be rewritten just now. Refuses a pipe, which would block. */
export async function readWholePemFile(path: string): Promise<string> {
  const stats = await stat(path)
  if (!stats.isFile() || stats.size > BYTES_MAX.pem)
    throw new Error(`${path} is no plain file of at most ${sizeOf(BYTES_MAX.pem)}`)
  const pem = pemIn(decode(await readFile(path), path), path)
  if (/^-----END .*-----$/.test(pem.match(/^-.*/gm)?.at(-1) ?? '')) return pem
  throw new Error(`${path} ends in the middle of a certificate`)
}

function pemIn(text: string, path: string): string {
  const lines = text.split('\n')
  const pem = lines.map((line) => line.trim()).join('\n')
  if (/^-----BEGIN .*-----$/m.test(pem) && /^-----END .*-----$/m.test(pem)) return pem
  throw new Error(`${path} is not in the form PEM, with lines "-----BEGIN ..." and "-----END ..."`)
}
