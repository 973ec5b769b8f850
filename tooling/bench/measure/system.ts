/** What Linux counts of a process and of the machine. */
import { readdirSync, readFileSync } from 'node:fs'
import { cpus } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'

/** The memory of the processes in bytes: their proportional set size (PSS), or another field of `smaps_rollup`. */
export function memoryOf(pids: readonly number[], field = 'Pss'): number {
  const pattern = new RegExp(`^${field}: +(\\d+)`, 'm')
  return sum(pids.map((pid) => 1_024 * Number(pattern.exec(read(pid, 'smaps_rollup'))?.[1])))
}

/** The processor time that the present threads of the processes have used, µs. */
export function processorTimeOf(pids: readonly number[]): number {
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

/** How much of the machine's processor time is in use, 0 to 1. */
export async function busyShare(): Promise<number> {
  const ticks = (): readonly [idle: number, all: number] => {
    const times = cpus().map((cpu) => cpu.times)
    return [sum(times.map(({ idle }) => idle)), sum(times.flatMap(Object.values))]
  }
  const [idleBefore, allBefore] = ticks()
  await delay(500)
  const [idle, all] = ticks()
  return 1 - (idle - idleBefore) / (all - allBefore)
}

function read(pid: number, file: string): string {
  return readFileSync(`/proc/${pid}/${file}`, 'latin1')
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((all, one) => all + one, 0)
}
