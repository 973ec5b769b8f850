/** What many clients and many members cost. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { setTimeout as delay } from 'node:timers/promises'
import type { Cluster, Lock } from '@holdfast/client'
import { median, ofCells, thousands } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { cpuTimeOf, memoryOf } from '../measure/system.ts'
import { underCheckedLoad } from '../sides/checked-load.ts'
import { type Daemons, startDaemons } from '../sides/daemons.ts'
import { startChild } from '../sides/start-child.ts'

const MEMBERS = 30
const DEPLOYED = 500
const RECOVERY_MS_MAX = 25_000
const WAVES = 10
/** The CPU time that an idle client may cost the nodes, in ms per second. */
const CLIENT_MS = 0.5

export const fleetRows: readonly Row[] = [
  ...[300, 1_000].map(
    (count): Row => ({
      name: `idle-${count}`,
      what: `${thousands(count)} idle clients with a lock each: the cost of one at three nodes`,
      against: `${CLIENT_MS} ms of CPU time a second`,
      atMost: 1,
      measure: (options) => measureIdleClients(Math.ceil(count * options.scale), options),
    }),
  ),
  {
    name: `deploy-${DEPLOYED}`,
    what: `${DEPLOYED} clients start at once, and a node is killed: a bystander's longest wait`,
    against: 'a wait of 1 s',
    atMost: 1,
    measure: measureDeploy,
  },
  {
    name: `members-${MEMBERS}`,
    what: `${MEMBERS} members idle, and then restart three at a time under a checked load`,
    against: 'a wait of 1 s',
    measure: measureMembers,
  },
]

/** The CPU time of each process, in ms per second. */
async function loadsOf(pids: readonly number[], forMs: number): Promise<readonly number[]> {
  const [since, before] = [performance.now(), pids.map((pid) => cpuTimeOf([pid]))]
  await delay(forMs)
  return pids.map((pid, at) => (cpuTimeOf([pid]) - (before[at] ?? 0)) / (performance.now() - since))
}

async function measureIdleClients(count: number, options: MeasureOptions): Promise<Finding> {
  await using daemons = await startDaemons(options)
  const { pids } = daemons
  const loadOver = async (forMs: number): Promise<number> =>
    (await loadsOf(pids, forMs)).reduce((sum, load) => sum + load)
  const [clients, locks]: [Cluster[], Lock[]] = [[], []]
  while (locks.length < count) {
    const client = await daemons.connect(locks.length % pids.length)
    clients.push(client)
    locks.push(await client.lockspace('bench').acquire(`held/${locks.length}`))
  }
  await delay(4 * options.forMs)
  const loaded = await loadOver(5 * options.forMs)
  const rss = Math.max(...pids.map((pid) => memoryOf([pid], 'Rss')))
  for (const lock of locks) lock.assertHeld()
  await Promise.all(clients.map((client) => client.close()))
  // The median leaves out the cleanup, and the garbage collection that follows it.
  const empty: number[] = []
  while (empty.length < 7) empty.push(await loadOver(1_000))
  const each = (loaded - median(empty)) / count
  return ofCells(each / CLIENT_MS, {
    'CPU per client': `${each.toFixed(2)} ms/s`,
    'RSS of a node': `${(rss / 2 ** 20).toFixed(0)} MiB`,
    'CPU without clients': `${median(empty).toFixed(0)} ms/s`,
  })
}

async function measureDeploy(options: MeasureOptions): Promise<Finding> {
  const names = Array.from({ length: Math.ceil(DEPLOYED * options.scale) }, (_, at) => `held/${at}`)
  await using daemons = await startDaemons(options)
  const rival = (await daemons.connectOnly(1)).lockspace('bench')
  const locks: Lock[] = []
  const start = async (name: string, at: number): Promise<void> => {
    const client = await daemons.connect(at % daemons.pids.length)
    locks.push(await client.lockspace('bench').acquire(name))
  }
  let [dials, startMs] = [0, 0]
  const onDial = (): void => {
    dials += 1
  }
  const atStart = await longestWaitDuring(daemons, async () => {
    const since = performance.now()
    subscribe('net.client.socket', onDial)
    await Promise.all(names.map(start))
    startMs = performance.now() - since
    // The first pings belong to the start.
    await delay(options.forMs)
    unsubscribe('net.client.socket', onDial)
  })
  const atKill = await longestWaitDuring(daemons, async () => {
    process.kill(daemons.pids[0] as number, 'SIGKILL')
    // The names of the dead node have an answer only after the recovery.
    const signal = AbortSignal.timeout(RECOVERY_MS_MAX)
    const taken = await Promise.all(names.map((name) => rival.tryAcquire(name, { signal })))
    await delay(options.forMs)
    const lost = locks.filter(({ held }) => !held).length
    if (lost > 0) throw new Error(`${lost} of ${locks.length} locks were lost`)
    if (taken.some(Boolean)) throw new Error('a lock has two holders')
  })
  return ofCells(Math.max(atStart, atKill) / 1_000, {
    'all have a lock': `${(startMs / 1_000).toFixed(1)} s`,
    'dials per client': (dials / names.length).toFixed(1),
    'wait at the start': `${thousands(Math.round(atStart))} ms`,
    'wait at the kill': `${thousands(Math.round(atKill))} ms`,
  })
}

/** The longest wait of another process, whose names do not depend on the first node, in ms. */
async function longestWaitDuring(
  { addresses }: Daemons,
  work: () => Promise<void>,
): Promise<number> {
  await using bystander = startChild('bystander', ...addresses.slice(1))
  await bystander.receive()
  await work()
  bystander.send('tell')
  return Math.max(...(JSON.parse(await bystander.receive()) as number[]))
}

async function measureMembers({ transport, scale, forMs }: MeasureOptions): Promise<Finding> {
  const weights = Array.from({ length: Math.max(3, Math.ceil(MEMBERS * scale)) }, () => 1)
  // With so many members on one machine, a view change can starve one for longer than the default lease.
  await using daemons = await startDaemons({ transport, weights, timing: 'wan' })
  await delay(forMs)
  const loads = await loadsOf(daemons.pids, forMs)
  const rss = median(daemons.pids.map((pid) => memoryOf([pid], 'Rss')))
  const clients: Cluster[] = []
  for (const index of weights.keys()) clients.push(await daemons.connect(index))
  const since = performance.now()
  const { grants, longestWaitMs } = await underCheckedLoad(clients, async () => {
    for (let wave = 0; wave < WAVES; wave += 1) {
      const due = [...weights.keys()].filter((index) => index % WAVES === wave)
      await Promise.all(due.map((index) => daemons.restart(index)))
    }
  })
  const { members } = await (await daemons.connect(0)).status()
  if (members.length !== weights.length) throw new Error(`only ${members.length} members are left`)
  return ofCells(longestWaitMs / 1_000, {
    'idle CPU': `${median(loads).toFixed(0)} ms/s, at most ${Math.max(...loads).toFixed(0)}`,
    RSS: `${(rss / 2 ** 20).toFixed(0)} MiB`,
    'rolling restart': `${((performance.now() - since) / 1_000).toFixed(0)} s, ${thousands(grants)} grants`,
    'longest wait': `${(longestWaitMs / 1_000).toFixed(1)} s`,
  })
}
