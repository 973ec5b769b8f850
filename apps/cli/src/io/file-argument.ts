import { readTextFile } from '@holdfast/driver/internal'
import { usageError } from './exit-code.ts'

/** Reads a file that the user has named. `what` says what it is, for the error. */
export async function readGivenFile(what: string, path: string, bytesMax: number): Promise<string> {
  try {
    return await readTextFile(path, { bytesMax })
  } catch (cause) {
    const detail = cause instanceof Error ? cause.message : String(cause)
    const named = detail.includes(path.trim()) ? what : `${what} ${path}`
    throw usageError(`${named} cannot be read: ${detail}`, { cause })
  }
}
