/** Process and host statistics from Linux's `/proc`. */
import { readdirSync, readFileSync } from 'node:fs'

/** The memory of the processes in bytes: their proportional set size (PSS), or another field of `smaps_rollup`. */
export function memoryOf(pids: readonly number[], field = 'Pss'): number {
  const pattern = new RegExp(`^${field}: +(\\d+)`, 'm')
  return sum(pids.map((pid) => 1_024 * Number(pattern.exec(read(pid, 'smaps_rollup'))?.[1])))
}

/** The CPU time used by the processes' live threads, in µs. */
export function cpuTimeOf(pids: readonly number[]): number {
  const ofThreads = (pid: number): number[] =>
    readdirSync(`/proc/${pid}/task`).map((task) =>
      Number.parseInt(read(pid, `task/${task}/schedstat`), 10),
    )
  return sum(pids.flatMap(ofThreads)) / 1_000
}

/** A process and those that it has started. */
export function withChildren(pid: number): readonly number[] {
  return [pid, ...read(pid, `task/${pid}/children`).split(' ').filter(Boolean).map(Number)]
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

function sum(numbers: readonly number[]): number {
  return numbers.reduce((all, one) => all + one, 0)
}
