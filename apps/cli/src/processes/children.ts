import type { ChildProcess } from 'node:child_process'

/** The processes that this one has started. None of them outlives it. */
export interface Children {
  add(child: ChildProcess): void
  /** Kills them all and waits until they have exited. */
  endAll(): Promise<void>
}

/**
 * Tracks child processes. Three mechanisms ensure that they exit with this process:
 *
 * - A graceful shutdown calls `endAll`.
 * - The `exit` listener below also covers uncaught errors.
 * - If this process is killed, its pipes close. The children notice and exit on their own.
 */
export function trackChildren(): Children {
  const running = new Set<ChildProcess>()
  const kill = (): void => {
    for (const child of running) child.kill('SIGKILL')
  }
  process.on('exit', kill)
  return {
    add(child) {
      running.add(child)
      child.once('exit', () => running.delete(child))
      child.once('error', () => running.delete(child))
    },
    async endAll() {
      const gone = [...running].map(
        (child) => new Promise<void>((resolve) => child.once('exit', () => resolve())),
      )
      kill()
      await Promise.all(gone)
      process.off('exit', kill)
    },
  }
}
