/** The trial `async-failover`: embedded replicas in two zones, and a PostgreSQL that loses acknowledged writes. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { createRandom } from '@holdfast/primitives'
import { readHistory } from '../history/read-history.ts'
import { addHost, cabling, createUnderlay } from '../network/hosts.ts'
import { openSwitch } from '../network/switch.ts'
import type { Arguments } from '../run/args.ts'
import { SERVERS } from './database.ts'
import { REPLICA_PORTS, Round } from './round.ts'
import { SCENARIOS, scenarioOf } from './scenarios.ts'
import { formatVerdict, judgeFailover, TITLES, type Verdict } from './verdict.ts'

/** Prints each round as it ends. Resolves with true when all are green. */
export async function tryFailovers(root: string, options: Arguments): Promise<boolean> {
  const { rounds: count = SCENARIOS.length, json, plant } = options
  await createUnderlay()
  const network = await openSwitch(cabling, createRandom(1))
  for (const [name, port] of Object.entries(SERVERS)) await addHost(name, port)
  for (const port of REPLICA_PORTS) await addHost(`r${port}`, port)
  const print = json ? console.error : console.log
  const rounds: Verdict[] = []
  print(TITLES)
  for (let index = 0; index < count; index += 1) {
    const [folder, scenario] = [join(root, `round-${index + 1}`), scenarioOf(index)]
    mkdirSync(folder)
    const round = new Round({ folder, network, hidesTimeline: plant === 'no-timeline' }, scenario)
    const verdict = judgeFailover(scenario, await round.play(), readHistory(folder))
    rounds.push(verdict)
    print(formatVerdict(index + 1, verdict))
  }
  const failed = rounds.filter(({ failures }) => failures.length > 0).length
  const isGreen = failed === 0
  const totals = `\n${isGreen ? 'green' : 'red'}: ${count} failovers, ${failed} failed`
  console.log(json ? JSON.stringify({ isGreen, rounds }) : totals)
  return isGreen
}
