/** File access that all kinds of markers share. */
import { lstatSync } from 'node:fs'

const GROUP_AND_OTHERS = 0o077

/** Another user may have created the directory first, and could declare a live process dead. */
export function isPrivate(directory: string): boolean {
  const found = lstatSync(directory)
  const uid = process.geteuid?.()
  const isOwn = uid === undefined || (found.uid === uid && (found.mode & GROUP_AND_OTHERS) === 0)
  return found.isDirectory() && isOwn
}

export function ignoringErrors<Result>(action: () => Result): Result | undefined {
  try {
    return action()
  } catch {
    return undefined
  }
}
