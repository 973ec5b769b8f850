/** Locks that need no other process: this node masters them, or the program has kept them. */
import { setImmediate as turn } from 'node:timers/promises'
import type { Cluster } from '@holdfast/client'
import { createNode } from '@holdfast/node'
import { Mutex } from 'async-mutex'
import { compare, sideBySide } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'

const NAME = 'order/42'

export const embeddedRows: readonly Row[] = [
  {
    name: 'embedded',
    what: 'embedded node, master local, uncontended lock and unlock',
    against: 'async-mutex',
    atLeast: 1,
    measure: (options) => againstMutex(options, openPlain),
  },
  {
    name: 'kept',
    what: 'kept lock used again',
    against: 'async-mutex',
    atLeast: 5,
    measure: (options) => againstMutex(options, openKept),
  },
]

/** Runs pairs one after the other, with nothing else in the loop: one more promise would show. */
type Loop = (pairs: number) => Promise<void>

const PAIRS_AT_ONCE = 1_000

async function againstMutex(
  { forMs }: MeasureOptions,
  open: (cluster: Cluster) => Loop,
): Promise<Finding> {
  await using node = await createNode({ name: 'near', listen: { port: 0 } })
  await using cluster = await node.connect()
  const ours = open(cluster)
  const compared = await compare(speed(ours), speed(lockMutex), forMs)
  const [holdfast, mutex] = [1 / compared.ours, 1 / compared.theirs]
  return sideBySide(compared.ratio, `${holdfast.toFixed(2)} µs`, `${mutex.toFixed(2)} µs`)
}

/** Pairs per microsecond of CPU time. No other process is involved, so load on the host does not matter. */
function speed(loop: Loop): (forMs: number) => Promise<number> {
  return async (forMs) => {
    const before = process.cpuUsage()
    let pairs = 0
    let microseconds = 0
    while (microseconds < forMs * 1_000) {
      await loop(PAIRS_AT_ONCE)
      // Yield: a node whose event loop is blocked for seconds loses its lease.
      await turn()
      pairs += PAIRS_AT_ONCE
      const { user, system } = process.cpuUsage(before)
      microseconds = user + system
    }
    return pairs / microseconds
  }
}

async function lockMutex(pairs: number): Promise<void> {
  const mutex = new Mutex()
  for (let pair = 0; pair < pairs; pair += 1) {
    const release = await mutex.acquire()
    release()
  }
}

function openPlain(cluster: Cluster): Loop {
  const space = cluster.lockspace('bench')
  return async (pairs) => {
    for (let pair = 0; pair < pairs; pair += 1) {
      const lock = await space.acquire(NAME)
      await lock.unlock()
    }
  }
}

function openKept(cluster: Cluster): Loop {
  const space = cluster.lockspace('bench')
  return async (pairs) => {
    for (let pair = 0; pair < pairs; pair += 1) {
      const lock = await space.acquire(NAME, { keep: true })
      await lock.unlock()
    }
  }
}
