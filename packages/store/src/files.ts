/** Reads the files that a store's settings name, such as certificates. */
import { closeSync, openSync, readSync, statSync } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import { LastKnown } from '@holdfast/transport/internal'

const FILE_BYTES_MAX = 2 ** 20

/**
 * Reads a file of at most 1 MiB, also from a pipe or a device. `isAgain` refuses those: a pipe yields its
 * content only once, and the process would block until somebody writes again.
 */
export function readSmallFile(path: string, isAgain = false): Buffer {
  if (isAgain && !statSync(path).isFile()) throw new Error('it is no plain file')
  const descriptor = openSync(path, 'r')
  try {
    const chunks: Buffer[] = []
    for (let length = 0; length <= FILE_BYTES_MAX;) {
      const chunk = Buffer.allocUnsafe(16_384)
      const count = readSync(descriptor, chunk)
      if (count === 0) return Buffer.concat(chunks)
      chunks.push(chunk.subarray(0, count))
      length += count
    }
    throw new Error('it is larger than 1 MiB')
  } finally {
    closeSync(descriptor)
  }
}

/**
 * Follows files that may be renewed. `load` makes a value of them, and gets their bytes from `read`. Its first call is
 * made at once, with `readFirst`, and may throw. It must ask for the same paths each time.
 *
 * The returned function reads them again. A node's thread keeps its program's locks alive, and must not wait for a disk. So
 * while a file is slow, missing or half written, the last good value counts.
 */
export function followFiles<Value>(
  load: (read: (path: string) => Buffer) => Value,
  readFirst: (path: string) => Buffer = readSmallFile,
): () => Promise<Value> {
  let files = new Map<string, Buffer>()
  const last = new LastKnown<Value>()
  last.value = load((path) => {
    const bytes = files.get(path) ?? readFirst(path)
    files.set(path, bytes)
    return bytes
  })
  const reload = async (): Promise<Value> => {
    const fresh = new Map<string, Buffer>()
    for (const path of files.keys()) fresh.set(path, await readPlainFile(path))
    if ([...fresh].every(([path, bytes]) => files.get(path)?.equals(bytes)))
      return last.value as Value
    const value = load((path) => fresh.get(path) as Buffer)
    files = fresh
    return value
  }
  return () => last.get(reload)
}

/** A pipe yields its content only once. */
async function readPlainFile(path: string): Promise<Buffer> {
  const found = await stat(path)
  if (!found.isFile() || found.size > FILE_BYTES_MAX) throw new Error('it is no small, plain file')
  return await readFile(path)
}
