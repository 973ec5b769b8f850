/** A light load that fails on a lost lock, a failed call, a second holder or a fencing token that does not rise. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Cluster } from '@holdfast/client'

const NAMES = 4
const HOLD_MS = 20
const PAUSE_MS = 1_000

export interface LoadReport {
  readonly grants: number
  readonly longestWaitMs: number
}

/** During `work` each client holds a lock, tries that of its neighbour, and takes turns at shared names. */
export async function underCheckedLoad(
  clients: readonly Cluster[],
  work: () => Promise<void>,
): Promise<LoadReport> {
  const spaces = clients.map((client) => client.lockspace('bench'))
  const held = await Promise.all(spaces.map((space, at) => space.acquire(`held/${at}`)))
  const report = { grants: 0, longestWaitMs: 0 }
  const inUse = new Set<string>()
  const tokens = new Map<string, bigint>()
  const use = async (name: string, token: bigint): Promise<void> => {
    if (inUse.has(name)) throw new Error(`${name} has two holders`)
    if (token <= (tokens.get(name) ?? 0n)) throw new Error(`the token of ${name} did not rise`)
    tokens.set(name, token)
    inUse.add(name)
    await delay(HOLD_MS)
    inUse.delete(name)
    report.grants += 1
  }
  let isOver = false
  const loops = spaces.map(async (space, at) => {
    const neighbours = `held/${(at + 1) % spaces.length}`
    for (let turn = at; !isOver; turn += 1) {
      await delay(2 * PAUSE_MS * Math.random())
      const [name, since] = [`shared/${turn % NAMES}`, performance.now()]
      if (await space.tryAcquire(neighbours)) throw new Error(`${neighbours} has two holders`)
      await using lock = await space.acquire(name, { timeoutMs: 30_000 })
      report.longestWaitMs = Math.max(report.longestWaitMs, performance.now() - since)
      await use(name, lock.token ?? 0n)
      lock.assertHeld()
    }
  })
  // A failed loop is reported after `work`, so that no process starts during the cleanup.
  const ended = Promise.allSettled(loops)
  await work().finally(() => {
    isOver = true
  })
  await ended
  for (const lock of held) lock.assertHeld()
  await Promise.all(loops)
  return report
}
