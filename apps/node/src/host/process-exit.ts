/**
 * Runs the last steps of this thread's nodes in the `exit` event: after `process.exit()` or an uncaught exception.
 * A worker thread has its own such event, after which the other threads go on.
 */

const steps = new Set<() => void>()

/** Returns a function that unregisters. */
export function atExit(step: () => void): () => void {
  // Prepend, so that the program's own handlers see their locks as lost.
  if (steps.size === 0) process.prependListener('exit', runSteps)
  steps.add(step)
  return () => {
    if (steps.delete(step) && steps.size === 0) process.off('exit', runSteps)
  }
}

function runSteps(): void {
  const { exit, exitCode } = process
  // Many programs exit when they lose a lock. That would replace the exit code, and skip all later handlers.
  Reflect.set(process, 'exit', () => undefined)
  for (const step of steps) {
    try {
      step()
    } catch {
      // The cluster then treats the exit as a crash.
    }
  }
  Reflect.set(process, 'exit', exit)
  process.exitCode = exitCode
}
