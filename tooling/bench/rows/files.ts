/** File locks between a client and a daemon, one call after the other. Holdfast is measured against itself. */
import { fileLocks, type OpenFile } from '@holdfast/client/files'
import { type Compared, inMs } from '../measure/compare.ts'
import type { Pair } from '../measure/lanes.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { compareVariants, latencyOf } from '../measure/variants.ts'
import { connectTo, unlocking } from '../sides/holdfast.ts'
import { startChild } from '../sides/start-child.ts'

export const fileRows: readonly Row[] = [
  {
    name: 'file-1',
    what: 'a free range of a file, 1 in flight, median latency',
    against: 'a plain lock',
    atMost: 1.5,
    measure: measureFreeRange,
  },
  {
    name: 'file-ranges',
    what: 'a file with 100,000 ranges, the worst of a free range, a split and a test',
    against: 'a file with 10',
    atMost: 4,
    measure: measureManyRanges,
  },
]

/** The spacing of the ranges, in bytes. Each covers the first half of its step. */
const STEP = 20

async function measureFreeRange({ forMs }: MeasureOptions): Promise<Finding> {
  await using daemon = startChild('node')
  await using cluster = await connectTo(daemon)
  const file = await fileLocks(cluster).open('free')
  const plain = unlocking(cluster.lockspace('bench'))
  return inMs(await compareLatency(() => lockFree(file, 0), plain, forMs))
}

async function measureManyRanges({ forMs }: MeasureOptions): Promise<Finding> {
  await using daemon = startChild('node')
  await using cluster = await connectTo(daemon)
  const withRanges = async (count: number): Promise<(call: Call) => Pair> => {
    const open = (): Promise<OpenFile> => fileLocks(cluster).open(`with-${count}`)
    const [file, other] = [await open(), await open()]
    for (let from = 0; from < count; from += 1_000) {
      const starts = Array.from({ length: Math.min(1_000, count) }, (_, at) => (from + at) * STEP)
      await Promise.all(
        starts.map((start) => file.lock({ mode: 'write', start, length: STEP / 2 })),
      )
    }
    return (call) => () => call(file, Math.floor(Math.random() * count) * STEP, other)
  }
  const [many, few] = [await withRanges(100_000), await withRanges(10)]
  const all: Compared[] = []
  for (const call of [lockFree, splitAndMerge, testFrom]) {
    all.push(await compareLatency(many(call), few(call), forMs / 3))
  }
  const detail = all.map((one) => inMs(one).detail).join('; ')
  return { ratio: Math.max(...all.map(({ ratio }) => ratio)), detail }
}

/** `start` is that of one of the file's ranges. `other` is another owner of the same file. */
type Call = (file: OpenFile, start: number, other: OpenFile) => Promise<void>

async function lockFree(file: OpenFile, start: number): Promise<void> {
  await file.lock({ mode: 'write', start: start + 12, length: 5 })
  await file.unlock({ start: start + 12, length: 5 })
}

async function splitAndMerge(file: OpenFile, start: number): Promise<void> {
  await file.unlock({ start: start + 4, length: 2 })
  await file.lock({ mode: 'write', start: start + 4, length: 2 })
}

async function testFrom(_: OpenFile, start: number, other: OpenFile): Promise<void> {
  await other.test({ mode: 'read', start })
}

function compareLatency(ours: Pair, theirs: Pair, forMs: number): Promise<Compared> {
  return compareVariants(latencyOf(ours), latencyOf(theirs), forMs)
}
