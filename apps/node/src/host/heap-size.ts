/**
 * Finds how many bytes of long-lived objects this process can have. V8 reports only one limit, which includes the space for
 * new objects. That space has 3 to 192 MiB, by the machine's memory and the release of Node.js.
 */
import { totalmem } from 'node:os'
import { getHeapStatistics } from 'node:v8'

export const MIB: number = 2 ** 20

/** The facts from which V8 chooses the size of its heap. */
export interface HeapFacts {
  /** `heap_size_limit` of V8, in bytes. */
  readonly limit: number
  /** The memory of the machine or the container, in bytes. */
  readonly memory: number
  /** The options of Node.js. A later one replaces an earlier one. */
  readonly flags: string
}

export function heapBytesMax({ limit, memory, flags }: HeapFacts = ownFacts()): number {
  const old = sizeIn(flags, 'old')
  if (old !== undefined) return Math.min(old, limit)
  // New objects take three semi-spaces. Node.js 24 has the largest ones: a 64th of the memory, up to 64 MiB.
  const semi = sizeIn(flags, 'semi') ?? Math.min(memory / 64, 64 * MIB)
  return Math.max(limit / 8, limit - 3 * 2 ** Math.ceil(Math.log2(semi)))
}

function ownFacts(): HeapFacts {
  return {
    limit: getHeapStatistics().heap_size_limit,
    memory: Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY),
    flags: runtimeFlags(),
  }
}

/** The options of Node.js for this process. */
export function runtimeFlags(): string {
  return [process.env['NODE_OPTIONS'], ...process.execArgv].join(' ')
}

/** The bytes that `--max-old-space-size` or `--max-semi-space-size` gives. */
function sizeIn(flags: string, space: 'old' | 'semi'): number | undefined {
  const pattern = new RegExp(`--max-${space}-space-size=(\\d+)`, 'g')
  const mib = Number([...flags.replaceAll('_', '-').matchAll(pattern)].at(-1)?.[1])
  return mib > 0 ? mib * MIB : undefined
}
