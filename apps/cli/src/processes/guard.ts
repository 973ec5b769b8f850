/**
 * Starts the watchdog process (the guard), which kills a process tree when this process ends or misses a deadline.
 *
 * Invariant: once it is ready, the guard needs nothing from this process, writes no output and loads no file. So it
 * also acts when this process is killed, stopped or blocked, and after a deploy has removed the installation.
 */
import { fork } from 'node:child_process'
import { extname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { sharedNow } from '@holdfast/transport/timers'
import type { Order } from './guard-process.ts'
import { RUNTIME_FLAGS } from './root.ts'
import type { TreeClues } from './tree-search.ts'

const PROGRAM = new URL(`./guard-process${extname(import.meta.url)}`, import.meta.url)

export interface Guard {
  readonly pid: number | undefined
  /** Rejects when the guard cannot start. */
  readonly ready: Promise<void>
  /** Passes on what this process knows of the tree. */
  tell(tree: TreeClues): void
  /**
   * Lets it kill at this time of `performance.now`, in place of the previous one. False if that one has passed,
   * so that it may have acted.
   */
  setDeadline(at: number): boolean
  /** Then the processes may outlive this one. */
  end(): void
}

/** Until it is told more, it kills the processes with this mark in their environment, and their descendants. */
export function startGuard(mark: string): Guard {
  const guard = fork(fileURLToPath(PROGRAM), [mark], {
    detached: true,
    cwd: '/',
    stdio: 'ignore',
    serialization: 'advanced',
    execArgv: [...RUNTIME_FLAGS, '--disable-sigusr1'],
    env: { ...process.env, NODE_OPTIONS: '' },
  })
  const { promise: ready, resolve, reject } = Promise.withResolvers<void>()
  const fail = (why: unknown): void =>
    reject(new Error(`the watchdog process did not start (${why}): check the installation`))
  // A guard that was ended before anybody waited for it is no failure.
  ready.catch(() => undefined)
  guard.on('error', fail).once('exit', (code, signal) => fail(signal ?? `exit code ${code}`))
  guard.once('message', () => {
    guard.unref()
    guard.channel?.unref()
    resolve()
  })
  const send = (order: Order): void => void guard.send(order)
  let deadline = Infinity
  return {
    pid: guard.pid,
    ready,
    tell: (tree) => send({ tree }),
    setDeadline(at) {
      const previous = deadline
      deadline = at
      if (at !== previous) send({ deadline: sharedNow() + at - performance.now() })
      return performance.now() < previous
    },
    end: () => void guard.kill('SIGKILL'),
  }
}
