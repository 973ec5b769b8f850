/**
 * Tracks a command's process tree, so that `holdfast run` holds its lock for as long as any descendant runs.
 *
 * It uses two mechanisms, because neither is enough alone:
 *
 * - Every process inherits one end of a pipe, and the other end sees EOF when the last one exits, as with
 *   `flock`. But some programs, such as Python, close the pipe before they spawn others.
 * - The process list shows descendants by ancestry, or by a mark in their environment if their parent has
 *   exited. But a scan can miss a process that starts during it.
 *
 * If this process crashed or got SIGKILL, its lease would expire while the command kept running. So a
 * watchdog process (the guard) waits for this one to exit, and then kills the tree. Until then the guard is
 * only a shell, to save memory.
 */
import { type ChildProcessByStdio, spawn, spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { Socket } from 'node:net'
import { join } from 'node:path'
import type { Writable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { listProcesses } from './process-list.ts'
import { type Launch, PIPE, RUNTIME_FLAGS, startRoot } from './root.ts'

/** The variable with the marks of all enclosing commands, since `holdfast run` may be nested. */
const VARIABLE = 'HOLDFAST_RUN'

const POLL_MS_MAX = 500
const KILL_ROUNDS = 5

export interface ProcessTree {
  /** Resolves with the exit code of the command's own process, the *root*. */
  readonly code: Promise<number>
  /** The processes that run now. The root is among them, even where the system lists no processes. */
  running(): readonly number[]
  /** Signals the root, or all processes. With `groupHasIt`, only those outside the process group of this one. */
  forward(signal: NodeJS.Signals, whom: { toAll: boolean; groupHasIt: boolean }): void
  signalAll(...signals: readonly NodeJS.Signals[]): void
  /** Resolves when all of them have ended. Call it after the root has ended. */
  ended(): Promise<void>
  /** Ends the guard. Then the processes may outlive this one. */
  leave(): void
}

/** The pid of the innermost enclosing `holdfast run`, taken from its mark. */
export function enclosingRunPid(): string | undefined {
  return /(\d+)-\w+$/.exec(process.env[VARIABLE] ?? '')?.[1]
}

/** Starts the command without a shell. `helper` is a child of this process that is no part of it. Rejects like `startRoot`. */
export async function startProcessTree(
  { command, environment }: Launch,
  assertMayStart: () => void,
  helper: number | undefined,
): Promise<ProcessTree> {
  const mark = `${process.pid}-${randomBytes(12).toString('hex')}`
  const marks = [environment[VARIABLE], mark].filter(Boolean).join(' ')
  // Start the guard first, so that the command never runs unguarded. It knows the mark, and learns the pipe
  // and the pid later.
  const guard = startGuard(mark)
  const launch = { command, environment: { ...environment, [VARIABLE]: marks } }
  const root = await startRoot(launch, assertMayStart).catch((error: unknown) => {
    guard.kill('SIGKILL')
    throw error
  })
  const { pipe = 'none', pipeEnd, group } = root
  const tree: TreeClues = { mark, pipe, root: [root.pid], seen: new Map() }
  guard.stdin.write(`${pipe} ${group ?? root.pid}\n`)
  let isPipeOpen = true
  void pipeEnd.then(() => {
    isPipeOpen = false
  })
  const running = (): readonly number[] =>
    findProcesses(tree).filter((pid) => pid !== guard.pid && pid !== helper)
  const signalAll: ProcessTree['signalAll'] = (...signals) => {
    if (process.platform === 'win32') tree.root.forEach(killTree)
    const processes = group === undefined ? running() : [group]
    for (const signal of signals) signalEach(processes, signal)
  }
  return {
    code: root.code.finally(() => {
      // The root's pid may now be reused.
      tree.root = []
      guard.stdin.write(`${pipe} ${group ?? ''}\n`)
    }),
    running,
    signalAll,
    forward(signal, { toAll, groupHasIt }) {
      if (groupHasIt && group === undefined)
        signalEach(outsideOwnGroup(toAll ? running() : tree.root), signal)
      else if (toAll) signalAll(signal)
      else signalEach(tree.root, signal)
    },
    leave: () => void guard.kill('SIGKILL'),
    async ended() {
      for (let pauseMs = 10; ; pauseMs = Math.min(POLL_MS_MAX, pauseMs * 2)) {
        await Promise.race([pipeEnd, delay(pauseMs)])
        if (!isPipeOpen && running().length === 0) return
        // Once the pipe has closed, the loop would spin without this delay.
        if (!isPipeOpen) await delay(pauseMs)
      }
    },
  }
}

/** A system without `/bin/sh` gets no guard. On Windows, Node.js itself takes the root with it. */
export function startGuard(mark: string): ChildProcessByStdio<Writable, null, null> {
  const code = 'import(process.argv[1]).then((work) => work.killWork(...process.argv.slice(2)))'
  const node = [process.execPath, ...RUNTIME_FLAGS, '-e', code, import.meta.url, mark]
  // It must outlast a signal to each process, as from a supervisor or an enclosing `run`.
  const script = `trap '' HUP INT QUIT TERM; set -f; signs=; while read line; do signs=$line; done; exec "$@" $signs`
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
 * Called only by the guard. The lease may be about to end, so the processes get no grace period.
 * @public
 */
export function killWork(mark: string, pipe = 'none', ...root: readonly string[]): void {
  const tree = { mark, pipe, root: root.map(Number), seen: new Map() }
  // Repeated because a process may spawn another meanwhile; bounded because another user's process survives
  // every round.
  for (let round = 0; round < KILL_ROUNDS; round += 1) signalEach(findProcesses(tree), 'SIGKILL')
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

function outsideOwnGroup(processes: readonly number[]): readonly number[] {
  const groups = new Map(listProcesses().map(({ pid, group }) => [pid, group]))
  return processes.filter((pid) => groups.get(pid) !== groups.get(process.pid))
}

/** Windows has no SIGTERM, and only `taskkill` finds a process's descendants. */
function killTree(pid: number): void {
  const tool = join(process.env['SystemRoot'] ?? 'C:\\Windows', 'System32', 'taskkill.exe')
  spawnSync(tool, ['/pid', String(pid), '/t', '/f'], { stdio: 'ignore' })
}

interface TreeClues {
  readonly mark: string
  readonly pipe: string
  /** The root's pid. Empty once it has exited. */
  root: readonly number[]
  /** Start time by pid of each process found earlier. Its parent may have exited since. */
  readonly seen: Map<number, string>
}

function findProcesses({ mark, pipe, root, seen }: TreeClues): readonly number[] {
  const all = listProcesses()
  const found = new Set([process.pid, ...root])
  // An older process has inherited neither pipe nor mark. The times of `ps` are no numbers, and exclude none.
  const ownStart = Number(all.find(({ pid }) => pid === process.pid)?.start)
  const younger = all.filter(({ start }) => !(Number(start) < ownStart))
  for (const { pid, start, isMarked, openFile } of younger) {
    const hasPipe = pipe.startsWith('socket:') && openFile(PIPE) === pipe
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
