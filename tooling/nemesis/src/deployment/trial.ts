/** The trial `deployment`: embedded replicas in pods, through the life of a Kubernetes Deployment. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { createRandom } from '@holdfast/primitives'
import { Database, SERVERS, STORE_URL } from '../failover/database.ts'
import { now } from '../history/event.ts'
import { readHistory } from '../history/read-history.ts'
import { addHost, cabling, createUnderlay } from '../network/hosts.ts'
import { openSwitch } from '../network/switch.ts'
import type { Arguments } from '../run/args.ts'
import { Deployment } from './deployment.ts'
import { buildReplica } from './image.ts'
import { createPod, mountVolume, type Pod, VOLUME } from './pod.ts'
import { SCENARIOS, type Scenario } from './scenarios.ts'
import { formatVerdict, judgeEvent, type Played, TITLES, type Verdict } from './verdict.ts'

/** Longer than a lease duration, so that an eviction after the first grants shows. */
const AFTERMATH_MS = 3_500

/** Prints each event as it ends. Resolves with true when all are green. */
export async function tryDeployment(root: string, { events, json }: Arguments): Promise<boolean> {
  const chosen = SCENARIOS.filter(({ name }) => events?.includes(name) ?? true)
  const print = json ? console.error : console.log
  print(`${chosen.length} of ${SCENARIOS.length} events, about 20 s each\n\n${TITLES}`)
  await createUnderlay()
  await mountVolume(root)
  await buildReplica(root)
  await openSwitch(cabling, createRandom(1))
  await addHost('primary', SERVERS.primary)
  const database = new Database(root)
  await database.startPrimary()
  // The database has the addresses up to this one.
  let port = 100
  const nextPod = (): Promise<Pod> => {
    port += 1
    return createPod(port)
  }
  const verdicts: Verdict[] = []
  for (const [index, scenario] of chosen.entries()) {
    const { name, exits = false } = scenario
    const [folder, store] = [join(VOLUME, name), { url: STORE_URL, record: `event${index}` }]
    mkdirSync(folder)
    showProgress(`playing ${name} (${index + 1} of ${chosen.length})`)
    const deployment = new Deployment({ folder, store, advisoryUrl: STORE_URL, exits }, nextPod)
    const verdict = judgeEvent(scenario, await play(scenario, deployment), readHistory(folder))
    verdicts.push(verdict)
    showProgress('')
    print(formatVerdict(verdict))
  }
  await database.stop()
  const failed = verdicts.filter(({ failures }) => failures.length > 0).length
  const isGreen = failed === 0
  const totals = `\n${isGreen ? 'green' : 'red'}: ${failed} of ${chosen.length} failed`
  console.log(json ? JSON.stringify({ isGreen, events: verdicts }) : totals)
  return isGreen
}

async function play(scenario: Scenario, deployment: Deployment): Promise<Played> {
  const { stoppedAt, wokeAt } = deployment
  let from = now()
  try {
    // The first victim starts alone, so that it leads the cluster and masters the steady names.
    for (const count of [1, scenario.replicas - 1]) {
      await deployment.add(count)
      await deployment.awaitGrants()
    }
    await deployment.runJobs()
    await delay(1_000)
    from = now()
    await scenario.play(deployment)
    await deployment.awaitGrants()
    await delay(AFTERMATH_MS)
    await deployment.awaitGrants()
    return { from, until: now(), stoppedAt, wokeAt, repeats: await deployment.countRepeats() }
  } catch (error) {
    return { from, until: now(), stoppedAt, wokeAt, error: String(error) }
  } finally {
    await deployment.remove(Number.POSITIVE_INFINITY, 'SIGKILL')
  }
}

function showProgress(text: string): void {
  if (process.stderr.isTTY) process.stderr.write(`\r\u001B[K${text}`)
}
