/** The trial `busy-leader`. Programs at n1 have links at n3, which is partitioned, frozen or killed. No lock may be lost. */
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { createRandom } from '@holdfast/primitives'
import type { LeaderReport, LeadersOrder } from '../client/leaders.ts'
import { startProgram } from '../client/program.ts'
import { pauseProcess } from '../faults/process-faults.ts'
import { FAULT_DURATION_MS, prove, running } from '../faults/testbed.ts'
import { addHost } from '../network/hosts.ts'
import type { Port } from '../network/switch.ts'
import { hostOf, type Member, peerUrlOf } from '../processes/node-set.ts'
import { type StartedCluster, startCluster } from './start-cluster.ts'
import { awaitWhole, pollUntil } from './trial.ts'

const CLIENT_PORT = 101
const POLL_MS = 250

type Failure = (cluster: StartedCluster, victim: Member) => Promise<void>

const partition: Failure = async ({ network }, { name, port }) => {
  const isHit = (...ends: readonly Port[]): boolean =>
    ends.includes(port) && !ends.includes(CLIENT_PORT)
  const cut = network.begin({ net: 'peers', isHit, lossPercent: 100 })
  await delay(FAULT_DURATION_MS)
  cut.end()
  prove(cut.lost > 0, `no frame of ${name} was lost`)
}

const freeze: Failure = (_, victim) => pauseProcess(running(victim), victim.name)

const kill: Failure = async ({ nodeSet }, victim) => {
  const how = await nodeSet.end(victim, 'SIGKILL')
  prove(how === 'SIGKILL', `${victim.name} ended by ${how}`)
  await delay(FAULT_DURATION_MS)
  await nodeSet.start(victim)
}

const FAILURES: readonly Failure[] = [partition, freeze, kill]

export interface LeaderRound {
  readonly fault: string
  readonly programs: readonly LeaderReport[]
}

export async function* leaderRounds(folder: string, rounds: number): AsyncGenerator<LeaderRound> {
  const cluster = await startCluster(folder, 3, createRandom(1))
  const { nodeSet, certificate } = cluster
  const [, , n3] = nodeSet.members as readonly [Member, Member, Member]
  const host = hostOf(CLIENT_PORT)
  await addHost(host, CLIENT_PORT)
  const addresses = nodeSet.members.map(peerUrlOf)
  const settings = { name: 'leaders', addresses, token: nodeSet.userToken, certificate }
  const file = new URL('../client/leaders.ts', import.meta.url)
  const options = { file, host, settings, log: join(folder, 'leaders.log') }
  const leaders = await startProgram<LeadersOrder, readonly LeaderReport[]>(options)
  const haveLinks = async (): Promise<boolean> =>
    (await leaders.ask('look')).every(({ direct, nodes }) => !direct || nodes.includes(n3.name))
  await awaitWhole(cluster)
  for (let index = 0; index < rounds; index += 1) {
    const fail = FAILURES[index % FAILURES.length] as Failure
    await leaders.ask('start')
    prove(await pollUntil(haveLinks, POLL_MS), `a program had no link at ${n3.name}`)
    await fail(cluster, n3)
    const programs = await leaders.ask('stop')
    await awaitWhole(cluster)
    yield { fault: fail.name, programs }
  }
}

export function formatLeaderRound({ fault, programs }: LeaderRound): string {
  const losers = programs.filter(({ loss }) => loss !== undefined)
  const lines = losers.map(({ direct, loss }) => `  direct: ${direct}: ${loss}`)
  return [`${fault}: ${losers.length} of ${programs.length} programs lost a lock`, ...lines].join(
    '\n',
  )
}
