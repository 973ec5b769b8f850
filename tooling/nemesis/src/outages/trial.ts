/** The trial `outages`: which outages a holder survives with default settings, and how long others wait for a dead one. */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { createRandom } from '@holdfast/primitives'
import { addHost, cabling, createUnderlay, joinNetwork } from '../network/hosts.ts'
import { openSwitch, type Switch } from '../network/switch.ts'
import { hostOf } from '../processes/node-set.ts'
import { type Arguments, CLUSTERS, type ClusterName } from '../run/args.ts'
import { startEtcd } from './etcd.ts'
import { OUTAGE_EVENTS, type OutageEvent } from './events.ts'
import { startHoldfast } from './holdfast.ts'
import { installLanguages } from './languages.ts'
import type { Service } from './service.ts'
import { HOSTS, Stage } from './stage.ts'
import { formatTable, formatVerdict, judgeOutage, type Verdict } from './verdict.ts'

const OWN_PORT = 250

/** Prints each event as it ends, and then the table. Resolves with true when all are green. */
export async function tryOutages(root: string, options: Arguments): Promise<boolean> {
  const { clusters = CLUSTERS, rounds = 1, longerMs = 0, json } = options
  const events = OUTAGE_EVENTS.filter(({ name }) => options.events?.includes(name) ?? true).map(
    (event) => (event.forMs ? { ...event, forMs: event.forMs + longerMs } : event),
  )
  // The programs get no setting but the trial's. The cache shortens their many starts.
  for (const key of Object.keys(process.env))
    if (/^(HOLDFAST|ETCD)/.test(key)) delete process.env[key]
  process.env['NODE_COMPILE_CACHE'] ??= join(root, 'cache')
  installLanguages(root)
  await createUnderlay()
  const network = await openSwitch(cabling, createRandom(1))
  await joinNetwork(OWN_PORT)

  const verdicts: Verdict[] = []
  const playOn = async (cluster: ClusterName): Promise<void> => {
    const own = events.filter((event) => event.clusters.includes(cluster))
    if (own.length === 0 || !clusters.includes(cluster)) return
    const folder = join(root, cluster)
    const service = await start(cluster, folder, options)
    for (const [index, event] of Array.from({ length: rounds }, () => own)
      .flat()
      .entries()) {
      const verdict = await play(event, {
        service,
        network,
        folder,
        prefix: `${index + 1}-${event.name}`,
      })
      verdicts.push(verdict)
      console.error(formatVerdict(verdict))
    }
    await service.stop()
  }
  // etcd needs little CPU time, so it runs beside the others.
  const etcd = playOn('etcd')
  for (const cluster of CLUSTERS) if (cluster !== 'etcd') await playOn(cluster)
  await etcd

  const failed = verdicts.filter(({ failures }) => failures.length > 0).length
  const isGreen = failed === 0 && verdicts.length > 0
  const totals = `${isGreen ? 'green' : 'red'}: ${failed} of ${verdicts.length} failed`
  const text = `\n${formatTable(events, clusters, verdicts)}\n\n${totals}`
  console.log(json ? JSON.stringify({ isGreen, events: verdicts }) : text)
  return isGreen
}

async function start(
  name: ClusterName,
  folder: string,
  { sessionTimeoutMs }: Arguments,
): Promise<Service> {
  mkdirSync(folder)
  // The database has the ports below.
  const base = 30 + 10 * CLUSTERS.indexOf(name)
  for (const offset of Object.values(HOSTS)) await addHost(hostOf(base + offset), base + offset)
  const flags = sessionTimeoutMs === undefined ? [] : [`--session-timeout-ms=${sessionTimeoutMs}`]
  return name === 'etcd' ? startEtcd(base, folder) : startHoldfast(name, base, folder, flags)
}

async function play(
  event: OutageEvent,
  site: { service: Service; network: Switch; folder: string; prefix: string },
): Promise<Verdict> {
  const { name, holders: kinds, forMs } = event
  const cluster = site.service.name
  const stage = new Stage({ ...site, kinds, servers: await site.service.heal() })
  try {
    const fault = (): unknown => event.play(stage, forMs ?? 0)
    const seen = await stage.watch(fault, forMs === undefined, event.skipsProbe)
    return judgeOutage(event, cluster, seen)
  } catch (error) {
    stage.clear()
    return {
      event: name,
      cluster,
      holders: 0,
      lost: 0,
      waitMs: Number.NaN,
      failures: [String(error)],
    }
  }
}
