/** Process and host statistics from Linux's `/proc`. */
import { readdirSync, readFileSync } from 'node:fs'

/** The memory of the processes in bytes: their proportional set size (PSS), or another field of `smaps_rollup`. */
export function memoryOf(pids: readonly number[], field = 'Pss'): number {
  const pattern = new RegExp(`^${field}: +(\\d+)`, 'm')
  return sum(pids.map((pid) => 1_024 * Number(pattern.exec(read(pid, 'smaps_rollup'))?.[1])))
}

/** The bytes that just-in-time compilers have written: resident, executable, and from no file. */
export function machineCodeOf(pids: readonly number[]): number {
  // A compiler has threads of its own. Reading the maps of hundreds of database backends would take seconds.
  const threaded = pids.filter((pid) => threadsOf(pid).length > 1)
  const mappings = threaded.flatMap((pid) => [
    ...readIfAlive(`/proc/${pid}/smaps`).matchAll(/^\S+ r.xp 0+ 00:00 0 .*?^Rss: +(\d+)/gms),
  ])
  return 1_024 * sum(mappings.map(([, kib]) => Number(kib)))
}

/** The threads on which V8 compiles, and helps to collect garbage. */
export const V8_THREADS = 'V8Worker'

/** The CPU time used by the processes' live threads, or by those with `name` in theirs, in µs. */
export function cpuTimeOf(pids: readonly number[], name?: string): number {
  const ofThreads = (pid: number): number[] =>
    threadsOf(pid)
      .filter((task) => name === undefined || readIfAlive(`${task}/comm`).includes(name))
      .map((task) => Number(readIfAlive(`${task}/schedstat`).split(' ')[0]))
  return sum(pids.flatMap(ofThreads)) / 1_000
}

export function descendantsOf(pid: number): readonly number[] {
  const children = readIfAlive(`/proc/${pid}/task/${pid}/children`).split(' ').filter(Boolean)
  return children.map(Number).flatMap((child) => [child, ...descendantsOf(child)])
}

/**
 * Starts measuring background load. The returned function gives the share of all CPUs that other processes
 * have used since, 0 to 1.
 */
export function watchOtherWork(): () => number {
  const ticks = (): readonly [other: number, all: number] => {
    const [, ...machine] = readFileSync('/proc/stat', 'latin1').split(/ +/, 9).map(Number)
    const [idle = 0, waiting = 0] = machine.slice(3)
    // The time of this process, and of its children that have ended.
    const own = read(process.pid, 'stat')
      .replace(/^.*\) /, '')
      .split(' ')
      .slice(11, 15)
    return [sum(machine) - idle - waiting - sum(own.map(Number)), sum(machine)]
  }
  const [otherBefore, allBefore] = ticks()
  return () => {
    const [other, all] = ticks()
    return Math.max(0, (other - otherBefore) / (all - allBefore))
  }
}

function read(pid: number, file: string): string {
  return readFileSync(`/proc/${pid}/${file}`, 'latin1')
}

/** The folder of each thread. Servers start and end helper processes of their own. */
function threadsOf(pid: number): readonly string[] {
  try {
    return readdirSync(`/proc/${pid}/task`).map((task) => `/proc/${pid}/task/${task}`)
  } catch {
    return []
  }
}

function readIfAlive(path: string): string {
  try {
    return readFileSync(path, 'latin1')
  } catch {
    return ''
  }
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((all, one) => all + one, 0)
}
