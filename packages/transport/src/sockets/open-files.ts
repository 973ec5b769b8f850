import { readFileSync } from 'node:fs'

/**
 * How many files this process may have open at a time, connections included. Only Linux tells the limit. On
 * other systems, and without a limit, the result is infinite.
 */
export function openFilesMax(): number {
  try {
    const limits = readFileSync('/proc/self/limits', 'latin1')
    return Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? Number.POSITIVE_INFINITY)
  } catch {
    return Number.POSITIVE_INFINITY
  }
}
