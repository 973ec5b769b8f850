/**
 * Measures how a heavy client or a node failure affects a node's event loop delay, and a light client of that
 * node.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, connect, type Lock, type Lockspace } from '@holdfast/client'
import getPort from 'get-port'
import type { Finding, Row } from '../measure/row.ts'
import { type BenchChild, startChild } from '../sides/start-child.ts'
import { CLIENT_TOKEN } from '../sides/tokens.ts'
import { BOUND_MS } from './event-loop-delay.ts'

/** The first client is on the first node, and the second client on the last one, which is measured. */
interface Scene {
  readonly cluster: Cluster
  readonly first: Lockspace
  readonly second: Lockspace
  /** Sends the first node a signal, and waits for the recovery of the others. */
  stopFirst(signal: NodeJS.Signals): Promise<void>
}

interface StressCase {
  readonly what: string
  readonly nodes?: number
  /**
   * Takes the locks, and returns the action to measure. A string returned by that action is shown in the
   * result.
   */
  prepare(scene: Scene): Promise<() => unknown>
}

/** The node keeps working for a moment after the last reply. */
const AFTER_MS = 2_000
const RECOVERY_MS = 12_000
const shared = { mode: 'PR' } as const

const stressCases: Readonly<Record<string, StressCase>> = {
  flood: {
    what: '100,000 requests come in one `Promise.all`',
    prepare:
      async ({ first }) =>
      () =>
        atOnce(100_000, (name) => first.request(name, () => 0)),
  },
  close: {
    what: 'a session with 500,000 locks closes',
    async prepare({ cluster, first }) {
      await inBatches(500_000, (name) => first.acquire(name))
      return () => cluster.close()
    },
  },
  discard: {
    what: 'a session discards 200,000 locks with their lockspace',
    async prepare({ cluster }) {
      const space = await cluster.openLockspace('opened')
      await inBatches(200_000, (name) => space.acquire(name))
      return () => space.leave({ force: 'discard' })
    },
  },
  notify: {
    what: '64 denied requests notify 20,000 holders',
    async prepare({ first, second }) {
      await inBatches(20_000, () => first.acquire('one', shared))
      const call = { name: 'one', mode: 'EX', noQueue: true, tellHolders: true } as const
      return () => atOnce(64, () => second.enqueue(call).completion)
    },
  },
  search: {
    what: 'the deadlock search reads 10,000 holders and 1,000 waiters',
    async prepare({ first, second }) {
      await inBatches(10_000, () => first.enqueue({ name: 'one', ...shared }).completion)
      return () => atOnce(1_000, () => second.enqueue({ name: 'one', mode: 'EX' }))
    },
  },
  details: {
    what: 'four queries list 1,500 waiters with details',
    async prepare({ cluster, first }) {
      await atOnce(1_501, () => first.enqueue({ name: 'one', mode: 'EX', alone: true }))
      return () =>
        atOnce(4, async () => {
          for await (const _ of cluster.locks({ filter: { details: true } }));
        })
    },
  },
  takeover: {
    what: 'the master of 200,000 locks of this node is killed',
    nodes: 3,
    async prepare({ first, second, stopFirst }) {
      for (const space of [first, second])
        await inBatches(200_000, (name) => space.acquire(name, shared))
      return () => stopFirst('SIGKILL')
    },
  },
  leave: {
    what: 'another node leaves with 200,000 locks',
    nodes: 3,
    async prepare({ first, stopFirst }) {
      const locks: Lock[] = []
      await inBatches(200_000, async (name) => locks.push(await first.acquire(name)))
      const former = locks[0]?.handle.session
      return async () => {
        const since = performance.now()
        await stopFirst('SIGTERM')
        while (locks.some((lock) => lock.handle.session === former && lock.held)) await delay(500)
        const kept = locks.filter(({ held }) => held).length.toLocaleString('en')
        return `${kept} locks were kept, and moved within ${Math.ceil((performance.now() - since) / 1_000)} s`
      }
    },
  },
}

export const stressRows: readonly Row[] = Object.entries(stressCases).map(([name, stressCase]) => ({
  name: `turns-${name}`,
  what: `the same while ${stressCase.what}`,
  against: `${BOUND_MS} ms`,
  atMost: 1,
  measure: () => measure(stressCase),
}))

async function measure({ nodes = 1, prepare }: StressCase): Promise<Finding> {
  const ports = await atOnce(nodes, () => getPort())
  await using sides = new AsyncDisposableStack()
  const members = ports.map((port) => sides.use(startChild('member', port, ...ports)))
  const addresses = await Promise.all(members.map((member) => member.receive()))
  await using cluster = await open(addresses[0])
  await using other = await open(addresses.at(-1))
  const [firstNode, lastNode] = [members[0], members.at(-1)] as [BenchChild, BenchChild]
  const act = await prepare({
    cluster,
    first: cluster.lockspace('bench'),
    second: other.lockspace('bench'),
    async stopFirst(signal) {
      process.kill(firstNode.pid, signal)
      await delay(RECOVERY_MS)
    },
  })
  await using modest = startChild('modest', addresses.at(-1) ?? '')
  await modest.receive()
  lastNode.send('measure')
  const outcome = await act()
  await delay(AFTER_MS)
  const { ratio, detail } = await findingOf(lastNode, modest)
  return { ratio, detail: typeof outcome === 'string' ? `${detail}; ${outcome}` : detail }
}

async function findingOf(node: BenchChild, modest: BenchChild): Promise<Finding> {
  for (const side of [node, modest]) side.send('tell')
  const { p999, longest } = JSON.parse(await node.receive()) as Record<'p999' | 'longest', number>
  const { isKept, waitedMs } = JSON.parse(await modest.receive()) as {
    isKept: boolean
    waitedMs: number
  }
  const other = isKept ? `waited up to ${waitedMs.toFixed(0)} ms` : 'LOST ITS LOCK'
  const detail = `${p999.toFixed(1)} ms, the longest ${longest.toFixed(1)} ms; another client ${other}`
  return { ratio: isKept ? p999 / BOUND_MS : Number.POSITIVE_INFINITY, detail }
}

async function open(address = ''): Promise<Cluster> {
  const cluster = await connect(address, { token: CLIENT_TOKEN })
  await cluster.ready()
  return cluster
}

function atOnce<Result>(
  count: number,
  call: (name: string) => Result,
  from = 0,
): Promise<Awaited<Result>[]> {
  return Promise.all(Array.from({ length: count }, (_, at) => call(`order/${from + at}`)))
}

export async function inBatches(count: number, call: (name: string) => unknown): Promise<void> {
  for (let from = 0; from < count; from += 1_000) await atOnce(1_000, call, from)
}
