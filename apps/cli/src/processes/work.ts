/**
 * Tracks a command's process tree, so that `holdfast run` holds its lock for as long as any descendant runs.
 *
 * It uses two mechanisms, because neither is enough alone:
 *
 * - Every process inherits one end of a pipe, and the other end sees EOF when the last one exits, as with
 *   `flock`. But some programs, such as Python, close the pipe before they spawn others.
 * - The process list shows descendants by ancestry. If their parent has exited, it shows them by a mark in their
 *   environment, or by an inherited marker file. But a scan can miss a process that starts during it.
 *
 * If this process were killed or blocked, its lease would expire while the command kept running. So the
 * guard learns all that this process knows of the tree, and kills it then.
 */
import { randomBytes } from 'node:crypto'
import { openSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { hasProc } from '@holdfast/transport/internal/processes'
import { type Guard, startGuard } from './guard.ts'
import { listProcesses, procFileAt } from './process-list.ts'
import { type Launch, startRoot } from './root.ts'
import { findProcesses, signalEach, signalTree, type TreeClues } from './tree-search.ts'

/** The variable with the marks of all enclosing commands, since `holdfast run` may be nested. */
const VARIABLE = 'HOLDFAST_RUN'

const POLL_MS_MAX = 500

export interface ProcessTree extends Pick<Guard, 'setDeadline'> {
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

/**
 * Starts the command without a shell. `firstDeadline` runs just before, and may refuse the start by throwing.
 * `helper` is a child of this process that is no part of the command. Rejects like `startRoot`.
 */
export async function startProcessTree(
  { command, environment }: Launch,
  firstDeadline: () => number,
  helper: number | undefined,
): Promise<ProcessTree> {
  const mark = `${process.pid}-${randomBytes(12).toString('hex')}`
  const marks = [environment[VARIABLE], mark].filter(Boolean).join(' ')
  const guard = startGuard(mark)
  // Any file of this process alone will do. The pipe will not: the root may end before its name is known.
  const marker = hasProc() ? openSync('/proc/self/comm', 'r') : undefined
  const file = procFileAt(`/proc/self/fd/${marker}`)
  const spared = [guard.pid, helper].filter((pid) => pid !== undefined)
  const tree: TreeClues = { mark, file, spared, root: [], seen: new Map() }
  const launch = { command, environment: { ...environment, [VARIABLE]: marks }, marker }
  // The command never runs unguarded.
  const arm = async (): Promise<void> => {
    await guard.ready
    guard.tell(tree)
    guard.setDeadline(firstDeadline())
  }
  const root = await startRoot(launch, arm).catch((error: unknown) => {
    guard.end()
    throw error
  })
  const { pipeEnd, group } = root
  Object.assign(tree, { group, root: [root.pid] })
  guard.tell(tree)
  const running = (): readonly number[] => {
    const found = findProcesses(tree)
    guard.tell(tree)
    return found
  }
  const signalAll: ProcessTree['signalAll'] = (...signals) => {
    signalTree(tree, signals)
    guard.tell(tree)
  }
  return {
    code: root.code.finally(() => {
      // The root's pid may now be reused.
      tree.root = []
      guard.tell(tree)
    }),
    running,
    signalAll,
    setDeadline: guard.setDeadline,
    forward(signal, { toAll, groupHasIt }) {
      if (groupHasIt && group === undefined)
        signalEach(outsideOwnGroup(toAll ? running() : tree.root), signal)
      else if (toAll) signalAll(signal)
      else signalEach(tree.root, signal)
    },
    leave: guard.end,
    ended: () => awaitEnd(pipeEnd, running),
  }
}

async function awaitEnd(pipeEnd: Promise<unknown>, running: ProcessTree['running']): Promise<void> {
  let isPipeOpen = true
  const closed = pipeEnd.then(() => {
    isPipeOpen = false
  })
  for (let pauseMs = 10; ; pauseMs = Math.min(POLL_MS_MAX, pauseMs * 2)) {
    await Promise.race([closed, delay(pauseMs)])
    if (!isPipeOpen && running().length === 0) return
    // Once the pipe has closed, the loop would spin without this delay.
    if (!isPipeOpen) await delay(pauseMs)
  }
}

function outsideOwnGroup(processes: readonly number[]): readonly number[] {
  const groups = new Map(listProcesses().map(({ pid, group }) => [pid, group]))
  return processes.filter((pid) => groups.get(pid) !== groups.get(process.pid))
}
