/** How long names wait while one of three daemons dies or leaves. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Lock } from '@holdfast/client'
import { median } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { startDaemons } from '../sides/daemons.ts'
import { startSide } from '../sides/start-side.ts'
import { inTurn } from './burdens.ts'
import { thousands } from './client.ts'

const LOCKS = 200_000
const WAIT_MS = 100
const BACK_MS = 3_000
const KILLS = 3
/** The nodes go on working for a moment after the last name is back, ms. */
const AFTER_MS = 2_000
const shared = { mode: 'PR' } as const

export const recoveryRows: readonly Row[] = [
  {
    name: 'unaffected-death',
    what: 'the longest wait for an unaffected name while 200,000 locks are recovered',
    against: `${WAIT_MS} ms`,
    atMost: 1,
    measure: (options) => measureUnaffected(options, 'SIGKILL'),
  },
  {
    name: 'unaffected-leave',
    what: 'the same while their master leaves, and hands them over',
    against: `${WAIT_MS} ms`,
    atMost: 1,
    measure: (options) => measureUnaffected(options, 'SIGTERM'),
  },
  {
    name: 'names-back',
    what: 'until the names of a dead node are back, default timing, median',
    against: `${BACK_MS} ms`,
    measure: measureBack,
  },
]

/** The first node masters the names, and a client of the last one has the locks. */
async function measureUnaffected(
  options: MeasureOptions,
  signal: NodeJS.Signals,
): Promise<Finding> {
  await using daemons = await startDaemons(options)
  const first = (await daemons.connect(0)).lockspace('bench')
  const last = (await daemons.connect(2)).lockspace('bench')
  const count = LOCKS * options.scale
  const locks: Lock[] = []
  await inTurn(count, async (name) => {
    await using _ = await first.acquire(name, shared)
    locks.push(await last.acquire(name, shared))
  })
  await using bystander = startSide('bystander', ...daemons.addresses.slice(1).toReversed())
  await bystander.hear()
  const since = performance.now()
  process.kill(daemons.pids[0] ?? Number.NaN, signal)
  const probe = await daemons.connect(1)
  for (let status = await probe.status(); status.members.length > 2; status = await probe.status())
    await delay(50)
  await Promise.all(
    [0, 1, 2, 3].map((at) => probe.lockspace('bench').acquire(`order/${at}`, shared)),
  )
  const seconds = ((performance.now() - since) / 1_000).toFixed(1)
  await delay(AFTER_MS)
  bystander.say('tell')
  const [local, remote] = JSON.parse(await bystander.hear()) as [number, number]
  locks.find((lock) => !lock.held)?.signal.throwIfAborted()
  const waits = `${local.toFixed(0)} ms with a local master, ${remote.toFixed(0)} ms with a remote one`
  const detail = `${waits}; ${thousands(count)} locks were back after ${seconds} s; over ${options.transport}`
  return { ratio: Math.max(local, remote) / WAIT_MS, detail }
}

async function measureBack(options: MeasureOptions): Promise<Finding> {
  const times: number[] = []
  for (let kill = 0; kill < KILLS; kill += 1) {
    await using daemons = await startDaemons(options)
    const other = (await daemons.connect((kill + 1) % KILLS)).lockspace('bench')
    await (await daemons.connect(kill)).lockspace('bench').request('name', () => undefined)
    const since = performance.now()
    process.kill(daemons.pids[kill] ?? Number.NaN, 'SIGKILL')
    await other.request('name', () => undefined)
    times.push(performance.now() - since)
  }
  return {
    ratio: median(times) / BACK_MS,
    detail: times.map((ms) => `${ms.toFixed(0)} ms`).join(', '),
  }
}
