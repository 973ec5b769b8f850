import type { ChildProcess } from 'node:child_process'

/** The processes that this one has started. None of them outlives it. */
export interface Children {
  add(child: ChildProcess): void
  /** Ends all of them now and waits until they are gone. */
  endAll(): Promise<void>
}

/**
 * Creates the list of child processes. Three ways make sure that they end with this process:
 *
 * - A process that ends in order calls `endAll`.
 * - The listener below handles `exit`, and errors that no code caught.
 * - When this process is killed, its pipes to the children end. The children notice that, and end by
 *   themselves.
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
