/** The memory of daemons as the system counts it, which is what a container must allow. */
import { spawn } from 'node:child_process'
import { setTimeout as delay } from 'node:timers/promises'
import { ofCells, sideBySide, thousands, withNote } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { memoryOf } from '../measure/system.ts'
import { connectToRedis, setKeys, startRedis } from '../peers/redis.ts'
import { startDaemons } from '../sides/daemons.ts'
import { holdMany, openSessions } from '../sides/hold-many.ts'

/** How long a node has been idle when it is measured, ms. */
const IDLE_MS = 12_000
/** How long memory may take to be returned, in ms. */
const BACK_MS = 120_000
const BACK_RATIO = 2

export const footprintRows: readonly Row[] = [
  {
    name: 'pss-idle',
    what: 'an idle node of three, PSS',
    against: 'an idle Node.js with a ws server',
    atMost: 1.4,
    measure: async (options) => (await measured(options)).idle,
  },
  {
    name: 'pss-lock',
    what: 'bytes per held lock at a million: growth of the PSS of three nodes',
    against: 'a Redis key, measured alike',
    atMost: 2,
    measure: async (options) => (await measured(options)).held,
  },
  {
    name: 'pss-back',
    what: 'the PSS of the largest node after those locks have gone',
    against: 'its PSS when idle',
    atMost: BACK_RATIO,
    measure: async (options) => (await measured(options)).back,
  },
]

type Findings = Readonly<Record<'idle' | 'held' | 'back', Finding>>
let findings: Promise<Findings> | undefined

/** One run gives all three figures. */
function measured(options: MeasureOptions): Promise<Findings> {
  findings ??= measure(options)
  return findings
}

async function measure({ transport, many, scale }: MeasureOptions): Promise<Findings> {
  await using parts = new AsyncDisposableStack()
  const bare = parts.use(spawn(process.execPath, ['-e', WS_SERVER], { cwd: import.meta.dirname }))
  const { pids, connect } = parts.use(await startDaemons({ transport }))
  const count = many * scale
  let opened = 0
  const clusters = await openSessions(count, () => {
    opened += 1
    return connect(opened % pids.length)
  })
  const [key] = await Promise.all([keyBytes(count), delay(IDLE_MS)])
  const idle = compareIdle(pids, bare.pid ?? 0)
  const before = pids.map((pid) => memoryOf([pid]))
  const allBefore = memoryOf(pids)
  const locks = await holdMany(count, clusters)
  const bytes = (memoryOf(pids) - allBefore) / count
  if (!locks.every((lock) => lock.held)) throw new Error('locks were lost')
  const held = sideBySide(bytes / key, `${bytes.toFixed(0)} B`, `${key.toFixed(0)} B`)
  await Promise.all(clusters.map((cluster) => cluster.close()))
  return {
    idle,
    held: withNote(held, `at ${thousands(count)}`),
    back: await untilBack(pids, before),
  }
}

const WS_SERVER = `new (require('ws').WebSocketServer)({ host: '127.0.0.1', port: 0 })
process.stdin.on('end', process.exit).resume()`

/**
 * Node.js processes on one host share the pages of the executable. Alone in a container, a process's PSS
 * equals its RSS.
 */
function compareIdle(pids: readonly number[], bare: number): Finding {
  const both = (field: string): readonly [number, number] => [
    Math.max(...pids.map((pid) => memoryOf([pid], field))),
    memoryOf([bare], field),
  ]
  const [ours, theirs] = both('Pss')
  const [ourRss, theirRss] = both('Rss').map(inMiB)
  return sideBySide(
    ours / theirs,
    `${inMiB(ours)} (RSS ${ourRss})`,
    `${inMiB(theirs)} (RSS ${theirRss})`,
  )
}

/** Ends as soon as the target is met. */
async function untilBack(pids: readonly number[], idle: readonly number[]): Promise<Finding> {
  const since = performance.now()
  for (;;) {
    await delay(1_000)
    const now = pids.map((pid) => memoryOf([pid]))
    const ratio = Math.max(...now.map((bytes, at) => bytes / (idle[at] ?? 0)))
    const ms = performance.now() - since
    if (ratio > BACK_RATIO && ms < BACK_MS) continue
    return ofCells(ratio, {
      Holdfast: `${inMiB(Math.max(...now))} after ${(ms / 1_000).toFixed(0)} s`,
    })
  }
}

async function keyBytes(count: number): Promise<number> {
  await using server = await startRedis()
  using parts = new DisposableStack()
  const redis = parts.adopt(connectToRedis(server.port), (one) => one.disconnect())
  await redis.ping()
  const before = memoryOf([server.pid])
  await setKeys(redis, count)
  return (memoryOf([server.pid]) - before) / count
}

function inMiB(bytes: number): string {
  return `${(bytes / 2 ** 20).toFixed(0)} MiB`
}
