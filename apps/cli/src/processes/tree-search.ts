/** Finds and signals the processes of a command. `holdfast run` and its guard both do that. */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { listProcesses } from './process-list.ts'
import { MARKER } from './root.ts'

export interface TreeClues {
  readonly mark: string
  /** The identity of the marker file. */
  readonly file?: string | undefined
  /** The negative pid of the root's own process group, where the system lists no processes. */
  group?: number | undefined
  /** The helpers of `run`, which are its children too. */
  readonly spared?: readonly number[]
  /** The root's pid. Empty while it does not run. */
  root: readonly number[]
  /** Start time by pid of each process found earlier. Its parent may have exited since. */
  readonly seen: Map<number, string>
}

export function signalTree(tree: TreeClues, signals: readonly NodeJS.Signals[]): void {
  if (process.platform === 'win32') tree.root.forEach(killTree)
  const processes = tree.group === undefined ? findProcesses(tree) : [tree.group]
  for (const signal of signals) signalEach(processes, signal)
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

/** Windows has no SIGTERM, and only `taskkill` finds a process's descendants. */
function killTree(pid: number): void {
  const tool = join(process.env['SystemRoot'] ?? 'C:\\Windows', 'System32', 'taskkill.exe')
  spawnSync(tool, ['/pid', String(pid), '/t', '/f'], { stdio: 'ignore' })
}

export function findProcesses(tree: TreeClues): readonly number[] {
  const { mark, file, root, seen, spared = [] } = tree
  const all = listProcesses()
  const found = new Set([process.pid, ...root])
  // An older process has inherited neither file nor mark. The times of `ps` are no numbers, and exclude none.
  const ownStart = Number(all.find(({ pid }) => pid === process.pid)?.start)
  const younger = all.filter(({ start }) => !(Number(start) < ownStart))
  for (const { pid, start, isMarked, procFile } of younger) {
    const hasFile = file !== undefined && procFile(MARKER) === file
    if (hasFile || seen.get(pid) === start || isMarked(mark)) found.add(pid)
  }
  let count = 0
  // A child may come before its parent in the list, so one pass is not always enough.
  while (count < found.size) {
    count = found.size
    for (const { pid, parent } of all) if (found.has(parent)) found.add(pid)
  }
  for (const pid of [process.pid, ...spared]) found.delete(pid)
  seen.clear()
  for (const { pid, start } of all) if (found.has(pid)) seen.set(pid, start)
  return [...found]
}
