/** V8 aborts the whole process when a new thread cannot reserve its memory, as under `ulimit -v`. */
import { readFileSync } from 'node:fs'

const MIB = 2 ** 20
/**
 * A thread reserves about 380 MiB beside its code: V8's tables, its stack, and an arena of `malloc` of 64 MiB. Each other thread
 * takes an arena at its first allocation, which may come just before this one starts. The rest is for one of those.
 */
const THREAD_MIB = 446

/** Returns the limit for a thread's compiled code, for which V8 would reserve 512 MiB. Throws if the thread does not fit. */
export function roomForThread(codeRangeSizeMb: number): { readonly codeRangeSizeMb: number } {
  const [freeMib, neededMib] = [freeAddressSpace() / MIB, THREAD_MIB + codeRangeSizeMb]
  if (freeMib >= neededMib) return { codeRangeSizeMb }
  const sizes = `it needs ${neededMib} MiB of address space, and ${Math.floor(freeMib)} MiB are left`
  throw new Error(`${sizes}: raise \`ulimit -v\``)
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
