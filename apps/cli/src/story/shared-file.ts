import { type FileHandle, open } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { formatLine, type Line, parseLine } from './line.ts'

/** More bytes than any line has. */
const TAIL_BYTES = 128

/** A process found the file in a state that the lock should prevent. */
export class SharedFileFault extends Error {
  override readonly name = 'SharedFileFault'
}

/**
 * Appends a line in an unsafe way: reads where the file ends, waits, and writes there. Two writers at a time
 * would overwrite each other. So a lock that does not exclude others shows as a lost line.
 */
export async function appendCarelessly(
  path: string,
  line: Line,
  mayWrite: () => void,
): Promise<void> {
  const file = await open(path, 'r+')
  try {
    const { size } = await file.stat()
    const last = await readLast(file, size)
    if (last !== undefined && last.token >= line.token) {
      throw new SharedFileFault(`token ${line.token} came after ${last.token}`)
    }
    await delay(2)
    mayWrite()
    await file.write(formatLine(line), size)
  } finally {
    await file.close()
  }
}

async function readLast(file: FileHandle, size: number): Promise<Line | undefined> {
  if (size === 0) return undefined
  const length = Math.min(size, TAIL_BYTES)
  const { buffer } = await file.read(Buffer.alloc(length), 0, length, size - length)
  const lines = buffer.toString('utf8').split('\n')
  if (lines.pop() !== '') throw new SharedFileFault('the last line is not whole')
  const last = parseLine(lines.pop() ?? '')
  if (last === undefined) throw new SharedFileFault('the last line is no line of ours')
  return last
}

/** Reads the file twice. It must not change in between under a lock that excludes writers. */
export async function readTwice(path: string): Promise<void> {
  const file = await open(path, 'r')
  try {
    const { size } = await file.stat()
    await readLast(file, size)
    await delay(5)
    const again = await file.stat()
    if (again.size !== size) throw new SharedFileFault('the file changed under a reader')
  } finally {
    await file.close()
  }
}
