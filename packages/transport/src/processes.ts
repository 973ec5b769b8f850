/**
 * The only code that decides whether a process is dead. Locks pass on by its word.
 *
 * Invariant: a process is dead only if none of its threads can run again. Whatever the system hides is not dead.
 * @module
 */
import { readdirSync, readFileSync } from 'node:fs'

/** A running process may also sleep. A signal such as SIGSTOP, or a debugger, stops it. */
export type ProcessState = 'running' | 'stopped' | 'dead'

/** What Linux shows of a process. */
export interface ProcessStat {
  readonly state: ProcessState
  readonly parent: number
  readonly group: number
  /** The start time, which distinguishes this process from a later one with the same PID. */
  readonly start: string
  /** As `waitpid` gives it. */
  readonly waitStatus: number
  /** The folder with its `environ` and `fd`. A main thread that has ended shows neither. */
  readonly folder: string
}

/** True only if no process runs under this PID of the caller's namespace. */
export function isPidFree(pid: number): boolean {
  return processState(pid) === 'dead'
}

/** `undefined` if the PID is in use and the system shows no more, as outside Linux. */
export function processState(pid: number): ProcessState | undefined {
  try {
    process.kill(pid, 0)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return 'dead'
  }
  return readProcess(pid)?.state
}

/** `undefined` if the process is gone or hidden. */
export function readProcess(pid: number): ProcessStat | undefined {
  const fields = hasProc() ? readStat(`/proc/${pid}`) : undefined
  if (fields === undefined) return undefined
  const thread = fields[0] === 'Z' ? livingThreadOf(pid) : undefined
  return {
    state: stateFrom(thread?.letter ?? fields[0] ?? '', Number(fields[17])),
    parent: Number(fields[1]),
    group: Number(fields[2]),
    start: fields[19] ?? '',
    waitStatus: Number(fields[49]),
    folder: thread?.folder ?? `/proc/${pid}`,
  }
}

/**
 * Interprets the state letter of `/proc` or `ps`. A dead process keeps its PID as a zombie until its parent reaps
 * it. But Linux shows the letter of the main thread, which may end before the others.
 */
export function stateFrom(letter: string, threads: number): ProcessState {
  if (letter === 'Z' && threads === 1) return 'dead'
  return letter === 'T' || letter === 't' ? 'stopped' : 'running'
}

let isProcOwn = false

/** True if `/proc` shows the processes by the caller's PIDs. One from an outer PID namespace has other numbers. */
export function hasProc(): boolean {
  const isOwn = (): boolean => !/^NSpid:\t\d+\t/m.test(readFileSync('/proc/self/status', 'utf8'))
  isProcOwn ||= attempt(isOwn) === true
  return isProcOwn
}

function livingThreadOf(pid: number): { folder: string; letter: string } | undefined {
  for (const id of attempt(() => readdirSync(`/proc/${pid}/task`)) ?? []) {
    const folder = `/proc/${pid}/task/${id}`
    const [letter = 'X'] = readStat(folder) ?? []
    if (letter !== 'Z' && letter !== 'X') return { folder, letter }
  }
  return undefined
}

/** The fields from the state on. The name before them is in parentheses, and may itself have some. */
function readStat(folder: string): readonly string[] | undefined {
  // Node.js reads UTF-8 without a buffer of 64 KiB for each file.
  const text = attempt(() => readFileSync(`${folder}/stat`, 'utf8'))
  return text?.slice(text.lastIndexOf(')') + 2).split(' ')
}

/** `undefined` when the process has ended, or belongs to another user. */
export function attempt<Result>(look: () => Result): Result | undefined {
  try {
    return look()
  } catch {
    return undefined
  }
}
