/** V8 aborts the whole process when a new thread cannot reserve its memory, as under `ulimit -v`. */
import { readFileSync } from 'node:fs'
import { setEnvironmentData, Worker, type WorkerOptions } from 'node:worker_threads'

const MIB = 2 ** 20
/**
 * A thread reserves about 380 MiB beside its code: V8's tables, its stack, and an arena of `malloc` of 64 MiB. The rest is
 * for the arena of a thread that was given its first job just before.
 */
const THREAD_MIB = 446
const START_MS = 2_000
const STARTED = 'holdfast: the thread has started'
const REPORT_START = `
;Atomics.store(process.getBuiltinModule('node:worker_threads').getEnvironmentData('${STARTED}'), 0, 1)`

/** Runs the script in a new thread. Throws if that does not fit. `codeRangeSizeMb` limits what V8 reserves for its code. */
export function startThread(
  script: string,
  options: WorkerOptions & { readonly resourceLimits: { readonly codeRangeSizeMb: number } },
): Worker {
  const freeMib = freeAddressSpace() / MIB
  const neededMib = THREAD_MIB + options.resourceLimits.codeRangeSizeMb
  if (freeMib === Infinity) return new Worker(script, { ...options, eval: true })
  if (freeMib < neededMib) {
    const sizes = `it needs ${neededMib} MiB of address space, and ${Math.floor(freeMib)} MiB are left`
    throw new Error(`${sizes}: raise \`ulimit -v\``)
  }
  const started = new Int32Array(new SharedArrayBuffer(4))
  setEnvironmentData(STARTED, started)
  const thread = new Worker(script + REPORT_START, { ...options, eval: true })
  // The program must not take the room meanwhile, neither by its buffers nor by jobs for the threads of libuv and V8.
  for (let ms = 0; ms < START_MS && Atomics.wait(started, 0, 0, 1) === 'timed-out';) ms++
  return thread
}

/** In bytes. Only Linux enforces such a limit. */
function freeAddressSpace(): number {
  const numberIn = (file: string, line: RegExp): number =>
    Number(line.exec(readFileSync(`/proc/self/${file}`, 'latin1'))?.[1] ?? Infinity)
  try {
    const limit = numberIn('limits', /^Max address space +(\d+)/m)
    return limit === Infinity ? limit : limit - 1_024 * numberIn('status', /^VmSize:\s+(\d+)/m)
  } catch {
    return Infinity
  }
}
