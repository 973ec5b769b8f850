/**
 * The processes of a command: its own one, those that it starts, and so on.
 *
 * Two signs show that some of them still run. Neither is enough alone:
 *
 * - Each process inherits one end of a pipe. The other end tells when the last of them has ended. `flock` works
 *   in this way. But some programs, such as Python, close the pipe before they start others.
 * - The parents of each process lead to this process, or its environment has a mark. The mark finds a process
 *   whose parent has ended. But a list of processes can miss one that starts while the list is made.
 *
 * SIGKILL or a crash would end this process and free its lock, while the work goes on. So a *guard* waits for the end of this process, and
 * then kills the work. The guard is a shell until then, because that costs little memory.
 */
import { type ChildProcessByStdio, spawn, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { Socket } from 'node:net'
import { join } from 'node:path'
import type { Writable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { listProcesses, openFileOf } from './process-list.ts'
import { type Launch, PIPE, startRoot } from './root.ts'

/** The variable with the marks of all commands around a process, since one `holdfast run` may run another. */
const VARIABLE = 'HOLDFAST_RUN'

const LOOK_MS_MAX = 500
const KILL_ROUNDS = 5

export interface Work {
  /** Resolves with the exit code of the command's own process, the *root*. */
  readonly code: Promise<number>
  /** The processes that run now. The root is among them, even where the system lists no processes. */
  running(): readonly number[]
  signalRoot(signal: NodeJS.Signals): void
  signalAll(...signals: readonly NodeJS.Signals[]): void
  /** Resolves when all of them have ended. Call it after the root has ended. */
  ended(): Promise<void>
  /** Ends the guard. Then the processes may outlive this one. */
  leave(): void
}

/** The pid of the nearest `holdfast run` around this process. Its mark begins with it. */
export function runAround(): string | undefined {
  return /(\d+)-\w+$/.exec(process.env[VARIABLE] ?? '')?.[1]
}

/** Starts the command without a shell. Rejects when it cannot be started. */
export async function startWork({ command, environment }: Launch): Promise<Work> {
  const mark = `${process.pid}-${randomBytes(12).toString('hex')}`
  const marks = [environment[VARIABLE], mark].filter(Boolean).join(' ')
  // The guard comes first, so that no moment is without it. It knows the mark, and learns the other signs later.
  const guard = startGuard(mark)
  const launch = { command, environment: { ...environment, [VARIABLE]: marks } }
  const root = await startRoot(launch).catch((error: unknown) => {
    guard.kill('SIGKILL')
    throw error
  })
  const { pipe = 'none', pipeEnd, group } = root
  const signs: Signs = { mark, pipe, root: [root.pid], seen: new Map() }
  guard.stdin.write(`${pipe} ${group ?? root.pid}\n`)
  let isPipeOpen = true
  void pipeEnd.then(() => {
    isPipeOpen = false
  })
  const running = (): readonly number[] => findWork(signs).filter((pid) => pid !== guard.pid)
  return {
    code: root.code.finally(() => {
      // Another process may get the number of the root.
      signs.root = []
      guard.stdin.write(`${pipe} ${group ?? ''}\n`)
    }),
    running,
    signalRoot: (signal) => signalEach(signs.root, signal),
    signalAll(...signals) {
      if (process.platform === 'win32') signs.root.forEach(killTree)
      const processes = group === undefined ? running() : [group]
      for (const signal of signals) signalEach(processes, signal)
    },
    leave: () => void guard.kill('SIGKILL'),
    async ended() {
      for (let pauseMs = 10; ; pauseMs = Math.min(LOOK_MS_MAX, pauseMs * 2)) {
        await Promise.race([pipeEnd, delay(pauseMs)])
        if (!isPipeOpen && running().length === 0) return
        // After the end of the pipe the next round would begin at once.
        if (!isPipeOpen) await delay(pauseMs)
      }
    },
  }
}

/** A system without `/bin/sh` gets no guard. On Windows, Node.js itself takes the root with it. */
export function startGuard(mark: string): ChildProcessByStdio<Writable, null, null> {
  const code = 'import(process.argv[1]).then((work) => work.killWork(...process.argv.slice(2)))'
  const node = [process.execPath, '-e', code, import.meta.url, mark]
  const script = 'set -f; signs=; while read line; do signs=$line; done; exec "$@" $signs'
  const guard = spawn('/bin/sh', ['-c', script, 'holdfast-guard', ...node], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
    env: { ...process.env, NODE_OPTIONS: '' },
  })
  guard.on('error', () => undefined).unref()
  guard.stdin.on('error', () => undefined)
  if (guard.stdin instanceof Socket) guard.stdin.unref()
  return guard
}

/**
 * Only the guard calls this function. Other programs may have the lock already, so the work gets no time to finish.
 * @public
 */
export function killWork(mark: string, pipe = 'none', ...root: readonly string[]): void {
  const signs = { mark, pipe, root: root.map(Number), seen: new Map() }
  // A process may start another one meanwhile. A process of another user stays in each round.
  for (let round = 0; round < KILL_ROUNDS; round += 1) signalEach(findWork(signs), 'SIGKILL')
}

export function signalEach(processes: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of processes) {
    try {
      process.kill(pid, signal)
    } catch {
      // The process has ended already, or belongs to another user.
    }
  }
}

/** Windows has no signal that asks for the end, and only its own tool finds the processes below one. */
function killTree(pid: number): void {
  const tool = join(process.env['SystemRoot'] ?? 'C:\\Windows', 'System32', 'taskkill.exe')
  spawnSync(tool, ['/pid', String(pid), '/t', '/f'], { stdio: 'ignore' })
}

interface Signs {
  readonly mark: string
  readonly pipe: string
  /** The number of the root. Empty after its end. */
  root: readonly number[]
  /** The start of each process that was found before. Its parent may have ended since. */
  readonly seen: Map<number, string>
}

function findWork({ mark, pipe, root, seen }: Signs): readonly number[] {
  const all = listProcesses()
  const found = new Set([process.pid, ...root])
  for (const { pid, start, isMarked } of all) {
    const hasPipe = pipe.startsWith('socket:') && openFileOf(pid, PIPE) === pipe
    if (hasPipe || seen.get(pid) === start || isMarked(mark)) found.add(pid)
  }
  let count = 0
  // A child may come before its parent in the list, so one pass is not always enough.
  while (count < found.size) {
    count = found.size
    for (const { pid, parent } of all) if (found.has(parent)) found.add(pid)
  }
  found.delete(process.pid)
  seen.clear()
  for (const { pid, start } of all) if (found.has(pid)) seen.set(pid, start)
  return [...found]
}
