/** The processes of this machine that this one may see. */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs'
import { attempt, hasProc, readProcess, stateFrom } from '@holdfast/transport/internal/processes'

export interface ListedProcess {
  readonly pid: number
  readonly parent: number
  readonly group: number
  /** The start time, which distinguishes this process from a later one with the same pid. */
  readonly start: string
  /** True when the process was started with this text in its environment. */
  isMarked(mark: string): boolean
  /** As `procFileAt`, for one of its file descriptors. */
  procFile(descriptor: number): string | undefined
}

/** Lists the processes that are not dead. */
export function listProcesses(): readonly ListedProcess[] {
  if (hasProc()) return listByProc()
  // The `ps` of Linux reads `/proc`, too.
  return process.platform === 'win32' || process.platform === 'linux' ? [] : listByPs()
}

/**
 * How a process that is not yet reaped exited; `undefined` while it runs. The signal is 0 if there was none,
 * or if the system hides the process.
 */
export function endOf(pid: number): { readonly signal: number } | undefined {
  const stat = readProcess(pid)
  if (stat === undefined) return { signal: 0 }
  if (stat.state !== 'dead') return undefined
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

/** The identity of the file of `/proc` to which such a link leads. Other files are not touched, which could block. */
export function procFileAt(link: string): string | undefined {
  const stats = attempt(() => readlinkSync(link).startsWith('/proc/') && statSync(link))
  return stats ? `${stats.dev}:${stats.ino}` : undefined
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
    .map(Number)
    .flatMap((pid) => {
      const stat = readProcess(pid)
      if (stat === undefined || stat.state === 'dead') return []
      const { parent, group, start, folder } = stat
      const isMarked = (mark: string): boolean => read(`${folder}/environ`)?.includes(mark) === true
      const procFile = (at: number): string | undefined => procFileAt(`${folder}/fd/${at}`)
      return [{ pid, parent, group, start, isMarked, procFile }]
    })
}

function read(path: string): Buffer | undefined {
  return attempt(() => readFileSync(path))
}

/** Lists processes on systems without `/proc`. There `ps` has no common way to show their environments. */
function listByPs(): readonly ListedProcess[] {
  // POSIX lets `ps` take all text after a `=` as the heading, so each column has its own flag.
  const columns = ['pid', 'ppid', 'pgid', 'stat', 'lstart'].flatMap((name) => ['-o', `${name}=`])
  const { stdout, pid: own } = spawnSync('ps', ['-A', ...columns])
  // Here the state is that of the whole process, as if it had one thread.
  const isDead = (state: string): boolean => stateFrom(state.charAt(0), 1) === 'dead'
  return (stdout?.toString('latin1') ?? '')
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([pid, , , state]) => Number(pid) !== own && state && !isDead(state))
    .map(([pid, parent, group, , ...start]) => ({
      pid: Number(pid),
      start: start.join(' '),
      parent: Number(parent),
      group: Number(group),
      isMarked: () => false,
      procFile: () => undefined,
    }))
}
