/** How long names are unavailable when one of three daemons crashes or leaves. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Lock } from '@holdfast/client'
import { median, thousands } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { type Daemons, startDaemons } from '../sides/daemons.ts'
import { startChild } from '../sides/start-child.ts'
import { inBatches } from './stress.ts'

const LOCKS = 200_000
const WAIT_MS = 100
const BACK_MS = 3_000
const KILLS = 3
const LOCKS_UNDER_LOAD = 50_000
/** The flood runs for so long before the kill, ms. */
const FLOOD_MS = 2_000
/** The nodes keep working for a moment after the last name is recovered, in ms. */
const AFTER_MS = 2_000
const shared = { mode: 'PR' } as const

export const recoveryRows: readonly Row[] = [
  {
    name: 'unaffected-death',
    what: 'the longest wait for an unaffected name while 200,000 locks are recovered',
    against: `${WAIT_MS} ms`,
    measure: (options) => measureUnaffected(options, 'SIGKILL'),
  },
  {
    name: 'unaffected-leave',
    what: 'the same while their master leaves, and hands them over',
    against: `${WAIT_MS} ms`,
    measure: (options) => measureUnaffected(options, 'SIGTERM'),
  },
  {
    name: 'names-back',
    what: 'until the names of a dead node are back, default timing, median',
    against: `${BACK_MS} ms`,
    measure: measureBack,
  },
  {
    name: 'recovery-under-load',
    what: 'the recovery of 50,000 locks while clients saturate a survivor, median',
    against: 'no load',
    atMost: 3,
    measure: measureUnderLoad,
  },
]

/** The first node masters the names, and a client of the last one has the locks. */
async function holdAtFirst(daemons: Daemons, count: number, more = {}): Promise<readonly Lock[]> {
  const first = (await daemons.connect(0)).lockspace('bench')
  const last = (await daemons.connect(2)).lockspace('bench')
  const locks: Lock[] = []
  await inBatches(count, async (name) => {
    await using _ = await first.acquire(name, shared)
    locks.push(await last.acquire(name, { ...shared, ...more }))
  })
  return locks
}

/**
 * Resolves when the first node's names are recovered, with the time at which the view without it was seen.
 */
async function untilBack(daemons: Daemons): Promise<number> {
  const probe = await daemons.connect(1)
  for (let status = await probe.status(); status.members.length > 2; status = await probe.status())
    await delay(20)
  const viewAt = performance.now()
  await Promise.all(
    [0, 1, 2, 3].map((at) => probe.lockspace('bench').acquire(`order/${at}`, shared)),
  )
  return viewAt
}

async function measureUnaffected(
  options: MeasureOptions,
  signal: NodeJS.Signals,
): Promise<Finding> {
  await using daemons = await startDaemons(options)
  const count = LOCKS * options.scale
  const locks = await holdAtFirst(daemons, count)
  await using bystander = startChild('bystander', ...daemons.addresses.slice(1).toReversed())
  await bystander.receive()
  const since = performance.now()
  process.kill(daemons.pids[0] ?? Number.NaN, signal)
  await untilBack(daemons)
  const seconds = ((performance.now() - since) / 1_000).toFixed(1)
  await delay(AFTER_MS)
  bystander.send('tell')
  const [local, remote] = JSON.parse(await bystander.receive()) as [number, number]
  locks.find((lock) => !lock.held)?.signal.throwIfAborted()
  const waits = `${local.toFixed(0)} ms with a local master, ${remote.toFixed(0)} ms with a remote one`
  const detail = `${waits}; ${thousands(count)} locks were back after ${seconds} s; over ${options.transport}`
  const waitMs = Math.max(local, remote)
  const cells = { Holdfast: `${seconds} s; ${(waitMs / 1_000).toFixed(1)} s` }
  return { ratio: waitMs / WAIT_MS, detail, cells }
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
    cells: { Holdfast: `${(median(times) / 1_000).toFixed(1)} s` },
    detail: times.map((ms) => `${ms.toFixed(0)} ms`).join(', '),
  }
}

/** The time from the view without the dead node until its names are recovered, in ms. */
async function recoveryMs(options: MeasureOptions, isLoaded: boolean): Promise<number> {
  await using daemons = await startDaemons(options)
  const locks = await holdAtFirst(daemons, LOCKS_UNDER_LOAD * options.scale, { useValue: true })
  await using flooder = startChild('flooder', daemons.addresses[2] ?? '')
  await flooder.receive()
  if (isLoaded) flooder.send('begin')
  await delay(FLOOD_MS)
  process.kill(daemons.pids[0] ?? Number.NaN, 'SIGKILL')
  const viewAt = await untilBack(daemons)
  const tookMs = performance.now() - viewAt
  locks.find((lock) => !lock.held)?.signal.throwIfAborted()
  // A flooder that has failed would flatter the result, and this rejects then.
  if (isLoaded) await Promise.all([flooder.receive(), flooder.send('tell')])
  return tookMs
}

async function measureUnderLoad(options: MeasureOptions): Promise<Finding> {
  const [loaded, quiet]: [number[], number[]] = [[], []]
  for (let kill = 0; kill < KILLS; kill += 1) {
    quiet.push(await recoveryMs(options, false))
    loaded.push(await recoveryMs(options, true))
  }
  const shown = (times: number[]): string => times.map((ms) => ms.toFixed(0)).join(', ')
  const detail = `${shown(loaded)} ms; without load ${shown(quiet)} ms`
  return { ratio: median(loaded) / median(quiet), detail }
}
