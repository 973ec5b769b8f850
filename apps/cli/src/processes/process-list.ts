/** The processes of this machine that this one may see. */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'

export interface ListedProcess {
  readonly pid: number
  readonly parent: number
  /** Tells this process from a later one with the same number. */
  readonly start: string
  /** True when the process was started with this text in its environment. */
  isMarked(mark: string): boolean
}

/** Lists the running processes. Processes that have ended and wait for their parent are left out. */
export function listProcesses(): readonly ListedProcess[] {
  return readStat('self') === undefined ? listByPs() : listByProc()
}

/**
 * True when a signal from the terminal reaches this process and its children. The system then sends it to each
 * of them.
 */
export function isInForeground(): boolean {
  const stat = readStat('self')
  return stat === undefined ? process.stdin.isTTY === true : stat.group === stat.foreground
}

/** The name of what a process has open under that number. `undefined` when the system does not tell it. */
export function openFileOf(pid: number | undefined, descriptor: number): string | undefined {
  try {
    return readlinkSync(`/proc/${pid}/fd/${descriptor}`)
  } catch {
    return undefined
  }
}

function listByProc(): readonly ListedProcess[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => {
      const stat = readStat(name)
      if (stat === undefined || /[ZX]/.test(stat.state)) return []
      const isMarked = (mark: string): boolean =>
        read(`/proc/${name}/environ`)?.includes(mark) === true
      return [{ pid: Number(name), parent: stat.parent, start: stat.start, isMarked }]
    })
}

interface Stat {
  readonly state: string
  readonly parent: number
  readonly start: string
  readonly group: number
  /** The process group that has the terminal at the moment. */
  readonly foreground: number
}

function readStat(process: string): Stat | undefined {
  const text = read(`/proc/${process}/stat`)?.toString('latin1')
  if (text === undefined) return undefined
  // The name before these fields is in parentheses, and may itself have some.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
  const [state = '', parent, group, , , foreground] = fields
  const start = fields[19] ?? ''
  return {
    state,
    start,
    parent: Number(parent),
    group: Number(group),
    foreground: Number(foreground),
  }
}

/** `undefined` when the process has ended, or belongs to another user. */
function read(path: string): Buffer | undefined {
  try {
    return readFileSync(path)
  } catch {
    return undefined
  }
}

/** Lists processes on systems without `/proc`. There `ps` has no common way to show their environments. */
function listByPs(): readonly ListedProcess[] {
  const { stdout, pid: own } = spawnSync('ps', ['-A', '-o', 'pid=,ppid=,stat=,lstart='])
  return (stdout?.toString('latin1') ?? '')
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([pid, , state = 'Z']) => Number(pid) !== own && !state.startsWith('Z'))
    .map(([pid, parent, , ...start]) => ({
      pid: Number(pid),
      start: start.join(' '),
      parent: Number(parent),
      isMarked: () => false,
    }))
}
