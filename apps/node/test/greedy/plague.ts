/**
 * Lets greedy clients loose on a node, and measures what a modest client beside them has to wait.
 */
import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { connect } from '@holdfast/client'
import { TIMING_DEFAULT } from '@holdfast/membership'
import { createNode } from '../../src/index.ts'
import type { Greed } from './greedy-client.ts'

/**
 * Processor time of the node's thread, ms, shortest first. Other programs on the
 * machine do not count.
 */
export interface Findings {
  /** Of each turn of its event loop. */
  readonly turns: readonly number[]
  /** While the modest client waited for a lock that nobody else wanted. */
  readonly waits: readonly number[]
  /** True when the modest client held another lock all the time. */
  readonly stillHeld: boolean
}

const token = 'a-token-for-the-clients'
/** Long leases, because the clock says nothing on a busy machine. */
const LEASE_MS = 120_000

/** Ends when the greedy clients have their answers, or after `forMs` of CPU time. */
export async function plague(
  greed: Omit<Greed, 'address' | 'token'>,
  forMs: number,
): Promise<Findings> {
  await using node = await createNode({
    name: 'n1',
    listen: { port: 0 },
    quickStart: true,
    clientToken: token,
    timing: { ...TIMING_DEFAULT, promiseMs: LEASE_MS },
    limits: { sessionLeaseMs: LEASE_MS },
  })
  await using modest = await connect(node.address, { token })
  const space = modest.lockspace('modest')
  const held = await space.acquire('held')
  const greedy = new Worker(new URL('greedy-client.ts', import.meta.url), {
    workerData: { ...greed, address: node.address, token } satisfies Greed,
    execArgv: ['--conditions=@holdfast/source'],
  })
  await once(greedy, 'message')
  const begun = threadMs()
  let isOver = false
  void once(greedy, 'message').then(() => {
    isOver = true
  })
  greedy.postMessage('go')
  const turns = watchTurns(() => isOver)
  const waits: number[] = []
  while (!isOver && threadMs() - begun < forMs) {
    const since = threadMs()
    const lock = await space.acquire('mine')
    waits.push(threadMs() - since)
    await lock.unlock()
    await new Promise((resolve) => setTimeout(resolve, 2))
  }
  isOver = true
  const stillHeld = held.held
  await greedy.terminate()
  return { turns: turns.sort(rising), waits: waits.sort(rising), stillHeld }
}

function threadMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1_000
}

/** Measures each turn of the event loop, until the returned function is called. */
function watchTurns(isOver: () => boolean): number[] {
  const turns: number[] = []
  let last = threadMs()
  const look = (): void => {
    const now = threadMs()
    turns.push(now - last)
    last = now
    if (!isOver()) setImmediate(look)
  }
  setImmediate(look)
  return turns
}

const rising = (a: number, b: number): number => a - b

/** The value below which that part of the values lies. */
export function quantile(sorted: readonly number[], part: number): number {
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * part))] ?? Number.NaN
}
