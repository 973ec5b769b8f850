/** The processes of this machine that this one may see. */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'

export interface ListedProcess {
  readonly pid: number
  readonly parent: number
  readonly group: number
  /** The start time, which distinguishes this process from a later one with the same pid. */
  readonly start: string
  /** True when the process was started with this text in its environment. */
  isMarked(mark: string): boolean
}

/** Lists the running processes, without zombies. */
export function listProcesses(): readonly ListedProcess[] {
  if (process.platform === 'win32') return []
  return hasProc() ? listByProc() : listByPs()
}

/** True when the system shows its processes in `/proc`, as Linux does. */
export function hasProc(): boolean {
  return readStat('self') !== undefined
}

/**
 * How a process that is not yet reaped exited; `undefined` while it runs. The signal is 0 if there was none,
 * or if the system hides the process.
 */
export function endOf(pid: number): { readonly signal: number } | undefined {
  const stat = readStat(String(pid))
  if (stat === undefined) return { signal: 0 }
  if (stat.state !== 'Z') return undefined
  return { signal: stat.waitStatus & 0x7f || fatalSignalOf(pid) }
}

/** Linux hides the status of another user's process, such as `sudo`. But the signal that ended it stays pending. */
function fatalSignalOf(pid: number): number {
  const status = read(`/proc/${pid}/status`)?.toString('latin1') ?? ''
  const set = (name: string): bigint =>
    BigInt(`0x${new RegExp(`^${name}:\\s(\\w+)`, 'm').exec(status)?.[1] ?? 0}`)
  const fatal = (set('SigPnd') | set('ShdPnd')) & ~(set('SigBlk') | set('SigIgn') | set('SigCgt'))
  // Signal n has bit n - 1. Node.js itself reports the signals below 32.
  return fatal >> 31n === 0n ? 0 : fatal.toString(2).length
}

/** The target of a process's file descriptor. `undefined` if the system does not expose it. */
export function openFileOf(pid: number | undefined, descriptor: number): string | undefined {
  return attempt(() => readlinkSync(`/proc/${pid}/fd/${descriptor}`))
}

/**
 * The raw arguments or environment that this process started with. Empty if the system does not expose them.
 */
export function startedWith(what: 'cmdline' | 'environ'): readonly Buffer[] {
  const entries = read(`/proc/self/${what}`)?.toString('latin1').split('\0') ?? []
  return entries.slice(0, -1).map((entry) => Buffer.from(entry, 'latin1'))
}

function listByProc(): readonly ListedProcess[] {
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => {
      const stat = readStat(name)
      if (stat === undefined || /[ZX]/.test(stat.state)) return []
      const isMarked = (mark: string): boolean =>
        read(`/proc/${name}/environ`)?.includes(mark) === true
      return [
        { pid: Number(name), parent: stat.parent, group: stat.group, start: stat.start, isMarked },
      ]
    })
}

interface Stat {
  readonly state: string
  readonly parent: number
  readonly start: string
  readonly group: number
  /** As `waitpid` gives it. */
  readonly waitStatus: number
}

function readStat(process: string): Stat | undefined {
  // Node.js reads UTF-8 without a buffer of 64 KiB for each file.
  const text = attempt(() => readFileSync(`/proc/${process}/stat`, 'utf8'))
  if (text === undefined) return undefined
  // The name before these fields is in parentheses, and may itself have some.
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
  const [state = '', parent, group] = fields
  const start = fields[19] ?? ''
  return {
    state,
    start,
    parent: Number(parent),
    group: Number(group),
    waitStatus: Number(fields[49]),
  }
}

function read(path: string): Buffer | undefined {
  return attempt(() => readFileSync(path))
}

/** `undefined` when the process has ended, or belongs to another user. */
function attempt<Result>(look: () => Result): Result | undefined {
  try {
    return look()
  } catch {
    return undefined
  }
}

/** Lists processes on systems without `/proc`. There `ps` has no common way to show their environments. */
function listByPs(): readonly ListedProcess[] {
  // POSIX lets `ps` take all text after a `=` as the heading, so each column has its own flag.
  const columns = ['pid', 'ppid', 'pgid', 'stat', 'lstart'].flatMap((name) => ['-o', `${name}=`])
  const { stdout, pid: own } = spawnSync('ps', ['-A', ...columns])
  return (stdout?.toString('latin1') ?? '')
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([pid, , , state = 'Z']) => Number(pid) !== own && !state.startsWith('Z'))
    .map(([pid, parent, group, , ...start]) => ({
      pid: Number(pid),
      start: start.join(' '),
      parent: Number(parent),
      group: Number(group),
      isMarked: () => false,
    }))
}
