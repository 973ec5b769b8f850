/** The events in the life of a Deployment, each with the longest pause that it may cause. */
import assert from 'node:assert'
import { setTimeout as delay } from 'node:timers/promises'
import type { Deployment } from './deployment.ts'
import type { ApiServer, Site } from './site.ts'
import { INTERVAL_MS } from './workload.ts'

export interface Scenario {
  readonly name: string
  readonly replicas: number
  readonly boundMs: number
  /** Grants may depend on new processes, so the bound leaves out the time that those take to start. */
  readonly awaitsStarts?: boolean
  /** Pauses count from when the last replica wakes. */
  readonly countsFromWaking?: boolean
  /** Stalled replicas may lose their locks, because their nodes stall, too. */
  readonly freezes?: boolean
  /** The replicas answer SIGTERM with `process.exit()`. */
  readonly exits?: boolean
  play(deployment: Deployment, site: Site): Promise<void>
}

const BOUNDS_MS = {
  none: 300 + INTERVAL_MS,
  /** A blocked program catches up with its timers and its node's events. */
  waking: 1_000,
  /** The figure `store-takeover` of the benchmark. */
  failover: 2_900 + INTERVAL_MS,
  rejoin: 5_000,
  restart: 6_000,
  minority: 15_000,
  outage: 70_000,
} as const

function scenario(
  name: string,
  replicas: number,
  bound: keyof typeof BOUNDS_MS,
  play: Scenario['play'],
): Scenario {
  const awaitsStarts = bound === 'restart' || bound === 'outage'
  return { name, replicas, boundMs: BOUNDS_MS[bound], awaitsStarts, play }
}

const fromWaking = (base: Scenario): Scenario => ({ ...base, countsFromWaking: true })
const byExit = (base: Scenario): Scenario => ({ ...base, exits: true })

/** Each life is shorter than the outage time, so replicas that wait for it never get a lock. */
async function crashInLoop(deployment: Deployment): Promise<void> {
  await deployment.restart(2)
  for (const lifeMs of [8_000, 9_000]) {
    await delay(lifeMs)
    await deployment.restart(2)
  }
}

/** As with `maxSurge: 1` and `maxUnavailable: 0`. A pod is ready when it gets locks. */
async function rollOut(deployment: Deployment): Promise<void> {
  for (let replaced = 0; replaced < 3; replaced += 1) {
    await deployment.add(1)
    await deployment.awaitGrants()
    await deployment.remove(1, 'SIGTERM')
  }
}

export const SCENARIOS: readonly Scenario[] = [
  scenario('block-1-of-3', 3, 'none', (pods) => pods.block(1, 4_000)),
  scenario('block-2-of-3', 3, 'none', (pods) => pods.block(2, 4_000)),
  fromWaking(scenario('block-3-of-3', 3, 'waking', (pods) => pods.block(3, 4_000))),
  {
    ...fromWaking(scenario('freeze-2-of-3', 3, 'rejoin', (pods) => pods.freeze(2, 5_000))),
    freezes: true,
  },
  scenario('restart-1-of-3', 3, 'restart', (pods) => pods.restart(1)),
  scenario('restart-2-of-3', 3, 'restart', (pods) => pods.restart(2)),
  scenario('restart-3-of-3', 3, 'restart', (pods) => pods.restart(3)),
  scenario('restart-1-of-1', 1, 'restart', (pods) => pods.restart(1)),
  scenario('crash-loop', 2, 'restart', crashInLoop),
  byExit(scenario('exit-scale-down', 3, 'restart', (pods) => pods.remove(2, 'SIGTERM'))),
  byExit(scenario('exit-recreate', 3, 'restart', (pods) => pods.replace(3, 'SIGTERM'))),
  scenario('replace-2-of-3', 3, 'minority', (pods) => pods.replace(2, 'SIGKILL')),
  scenario('replace-3-of-3', 3, 'outage', (pods) => pods.replace(3, 'SIGKILL')),
  scenario('rolling-update', 3, 'none', rollOut),
  scenario('recreate', 3, 'restart', (pods) => pods.replace(3, 'SIGTERM')),
  scenario('kill-1-of-2', 2, 'failover', (pods) => pods.remove(1, 'SIGKILL')),
]

/** Watches for a whole outage time, after which nodes that had not written again would lose their locks. */
function onApiServer(name: string, fault: (server: ApiServer) => unknown): Scenario {
  return scenario(name, 3, 'none', async (_, { apiServer }) => {
    assert(apiServer)
    await Promise.all([fault(apiServer), delay(60_000)])
  })
}

export const KUBERNETES_SCENARIOS: readonly Scenario[] = [
  onApiServer('restart-api', (server) => server.restart()),
  onApiServer('delete-secret', (server) =>
    server.delete('/api/v1/namespaces/nemesis/secrets/delete-secret'),
  ),
]
