/**
 * Node.js writes to standard output and error on the event loop. A full pipe, a terminal after Ctrl-S or a slow
 * disk would stop that loop, on which `holdfast run` forwards signals and ends its command.
 */
import { write } from 'node:fs'

/** The pause when a non-blocking descriptor is full, in ms. */
const RETRY_MS = 20

/**
 * Moves all further writes to the thread pool, also those of warnings, `console` and other people's modules.
 * Each stream keeps its order, and the process ends only when all is written. What cannot be written is dropped.
 */
export function unblockOutput(): void {
  for (const stream of [process.stdout, process.stderr]) {
    const _write: typeof stream._write = (chunk, encoding, done) =>
      writeAll(stream.fd, Buffer.from(chunk, encoding), done)
    Object.assign(stream, { _write, _writev: undefined })
  }
}

/** The command shares the descriptor, and may make it blocking or non-blocking at any time. */
function writeAll(descriptor: number, bytes: Buffer, done: () => void): void {
  write(descriptor, bytes, (error, count) => {
    if (error?.code === 'EAGAIN') setTimeout(writeAll, RETRY_MS, descriptor, bytes, done)
    else if (error || count === bytes.length) done()
    else writeAll(descriptor, bytes.subarray(count), done)
  })
}
