import { startCounting } from './calls.ts'
import { inProcess, startNodes } from './cluster.ts'
import { groups, type Scenario } from './scenarios.ts'
import type { Counts } from './verdict.ts'
import { runLoop } from './virtual/event-loop.ts'
import { useCheckout } from './virtual/modules.ts'
import { replaceSystem, resetSystem } from './virtual/system.ts'

/** Runs all scenarios on the sources of a checkout. A process can do that once. */
export async function measure(checkout: string): Promise<Counts> {
  // The product rightly warns of the blocked program, and Node.js of its function that strips types.
  process.removeAllListeners('warning')
  replaceSystem()
  useCheckout(checkout)
  await startCounting()
  const all: Record<string, number> = {}
  for (const group of groups) {
    console.error(`Counting ${Object.keys(group).join(', ')}`)
    resetSystem()
    const results = await runLoop(async () => {
      await startNodes()
      return await Promise.all(Object.entries(group).map(([name, one]) => run(name, one)))
    })
    Object.assign(all, ...results)
  }
  return all
}

async function run(name: string, scenario: Scenario): Promise<Counts> {
  const counts = Object.entries(await inProcess(name, () => scenario(name)))
  return Object.fromEntries(counts.map(([what, count]) => [`${name}: ${what}`, count]))
}
