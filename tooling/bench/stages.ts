/** A CPU profile of one lock between a client and a daemon, and the host's baseline costs. */
import { freemem } from 'node:os'
import { performance } from 'node:perf_hooks'
import { setImmediate as turn } from 'node:timers/promises'
import { runLanes } from './measure/lanes.ts'
import { type Stages, startProfile } from './measure/profile.ts'
import { tableOf } from './measure/table.ts'
import { openEcho } from './sides/echo-client.ts'
import { connectTo, unlocking } from './sides/holdfast.ts'
import { startChild } from './sides/start-child.ts'

const IN_FLIGHT = [1, 128]

/** µs for a lock and its unlock, by process and by how many locks are in flight. */
export interface StageRow {
  readonly stage: string
  readonly microseconds: readonly number[]
}

export async function measureStages(forMs: number): Promise<readonly StageRow[]> {
  await using side = startChild('node')
  await using cluster = await connectTo(side)
  const pair = unlocking(cluster.lockspace('bench'))
  const columns: Stages[] = []
  for (const inFlight of IN_FLIGHT) {
    await runLanes(pair, inFlight, forMs / 4)
    await side.startProfile()
    const stop = startProfile()
    const { pairs } = await runLanes(pair, inFlight, forMs / 4)
    for (const stages of [await stop(), await side.stopProfile()]) {
      const each = Object.entries(stages).map(([stage, time]) => [stage, time / pairs] as const)
      columns.push(Object.fromEntries(each))
    }
  }
  const names = [...new Set(columns.flatMap((column) => Object.keys(column)))].sort()
  const rows = names.map((stage) => row(stage, (column) => column[stage] ?? 0))
  return [
    ...rows,
    row('all', (column) => Object.values(column).reduce((sum, time) => sum + time, 0)),
  ]

  function row(stage: string, of: (column: Stages) => number): StageRow {
    return { stage, microseconds: columns.map(of) }
  }
}

export function stageTable(rows: readonly StageRow[]): string {
  const cells = rows.map(({ stage, microseconds }) => [
    stage,
    ...microseconds.map((time) => time.toFixed(1)),
  ])
  const titles = IN_FLIGHT.flatMap((count) => [`client, ${count}`, `daemon, ${count}`])
  return tableOf(['µs for a lock and its unlock, in flight:', ...titles], cells)
}

export interface MachineRow {
  readonly what: string
  readonly microseconds: number
}

/** Costs that no program on this machine can avoid. */
export async function measureMachine(forMs: number): Promise<readonly MachineRow[]> {
  await using echo = startChild('echo')
  const pair = await openEcho(await echo.receive())
  const rows: MachineRow[] = []
  for (const inFlight of IN_FLIGHT) {
    await runLanes(pair, inFlight, forMs / 4)
    const { pairsPerSecond } = await runLanes(pair, inFlight, forMs / 4)
    const what = `two messages there and back over ws, ${inFlight} in flight`
    rows.push({ what, microseconds: 1e6 / pairsPerSecond })
  }
  const clock = await timeOf(100_000, () => void performance.now())
  const microtask = await timeOf(100_000, () => Promise.resolve())
  const loop = await timeOf(10_000, () => turn())
  return [
    ...rows,
    { what: 'one turn of the event loop', microseconds: loop },
    { what: 'one promise that is waited for', microseconds: microtask },
    { what: 'one reading of the clock, in the same loop', microseconds: clock },
    { what: 'the first use of 1 MiB of memory, at its slowest', microseconds: firstUseOfMemory() },
  ]
}

const MIB = 2 ** 20
const PAGE_BYTES = 4_096
const PIECE_MIB = 64

/**
 * The cost of first-touch page faults. In a virtual machine the host may have to back the page too, but only
 * once the guest has no previously used pages left. So this touches up to 2 GiB, in chunks.
 */
function firstUseOfMemory(): number {
  const count = Math.max(1, Math.floor(Math.min(2_048, freemem() / MIB / 2) / PIECE_MIB))
  const pieces = Array.from({ length: count }, () => Buffer.allocUnsafeSlow(PIECE_MIB * MIB))
  const costs = pieces.map((piece) => {
    const from = performance.now()
    for (let at = 0; at < piece.length; at += PAGE_BYTES) piece[at] = 1
    return ((performance.now() - from) * 1_000) / PIECE_MIB
  })
  return Math.max(...costs)
}

async function timeOf(times: number, step: () => Promise<unknown> | undefined): Promise<number> {
  const from = performance.now()
  for (let time = 0; time < times; time += 1) {
    const waited = step()
    if (waited !== undefined) await waited
  }
  return ((performance.now() - from) * 1_000) / times
}

export function machineTable(rows: readonly MachineRow[]): string {
  const cells = rows.map(({ what, microseconds }) => [what, microseconds.toFixed(2)])
  return tableOf(['what the machine allows', 'µs'], cells)
}
