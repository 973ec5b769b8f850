import { readFileSync } from 'node:fs'

/**
 * This process's file descriptor limit. Only Linux reports it. On other systems, and without a limit, the
 * result is infinite.
 */
export function openFilesMax(): number {
  try {
    const limits = readFileSync('/proc/self/limits', 'latin1')
    return Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? Number.POSITIVE_INFINITY)
  } catch {
    return Number.POSITIVE_INFINITY
  }
}
