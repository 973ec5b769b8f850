/**
 * Estimates the maximum size of V8's old generation. V8 reports a single limit that includes the young
 * generation, which takes 6 to 96 MiB depending on the host's memory.
 */
import { totalmem } from 'node:os'
import { getHeapStatistics } from 'node:v8'
import { resourceLimits } from 'node:worker_threads'

export const MIB: number = 2 ** 20

/** The inputs from which V8 sizes its heap. */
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
  // The young generation takes three semi-spaces. By default each has 1/128 of memory, from 2 to 32 MiB.
  const semi = sizeIn(flags, 'semi') ?? Math.min(Math.max(memory / 128, 2 * MIB), 32 * MIB)
  return Math.max(limit / 8, limit - 3 * 2 ** Math.ceil(Math.log2(semi)))
}

function ownFacts(): HeapFacts {
  // A worker thread has a young generation of its own, unless a flag overrides that.
  const semiMiB = Math.ceil((resourceLimits?.maxYoungGenerationSizeMb ?? 0) / 3)
  return {
    limit: getHeapStatistics().heap_size_limit,
    memory: Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY),
    flags: `--max-semi-space-size=${semiMiB} ${runtimeFlags()}`,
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
