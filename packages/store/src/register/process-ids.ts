import { readFileSync } from 'node:fs'

/** True only if no process runs under this PID of the caller's namespace. */
export function isPidFree(pid: number): boolean {
  try {
    process.kill(pid, 0)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return true
  }
  return isZombie(pid)
}

/** A dead process keeps its PID until its parent reaps it. Only Linux shows that. */
function isZombie(pid: number): boolean {
  try {
    // The state is that of the main thread, which may end before the others.
    if (!/^State:\tZ.*^Threads:\t1$/ms.test(readFileSync(`/proc/${pid}/status`, 'latin1')))
      return false
    // A /proc that was mounted in an outer PID namespace describes other processes.
    return /^NSpid:\t\d+$/m.test(readFileSync('/proc/self/status', 'latin1'))
  } catch {
    return false
  }
}
