/**
 * The trial `local-holder`. A holder and a waiter run on the host of n1, which is partitioned from its peers.
 * The holder fails over to n2 while n1's lease is still valid. If n1 took the closed loopback connection as
 * proof that the holder had exited, it would grant the lock to the waiter, and both would hold it.
 */
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { createRandom } from '@holdfast/primitives'
import { type Program, startProgram } from '../client/program.ts'
import type { Observation, RivalCommand } from '../client/rival.ts'
import { FAULT_DURATION_MS, isWhole, prove } from '../faults/testbed.ts'
import { now } from '../history/event.ts'
import type { Port } from '../network/switch.ts'
import { hostOf, LOOPBACK_URL, type Member, type NodeSet, urlOf } from '../processes/node-set.ts'
import { type StartedCluster, startCluster } from './start-cluster.ts'
import { PERIODS_MS, phaseOf, type Round } from './trial-rounds.ts'

/**
 * The time from the holder's first ping to the earliest partition, in ms. By then each program has its
 * extended lease.
 */
const SETTLE_MS = 3 * PERIODS_MS.ping
/** Timeout for each step of a round, in ms. Ample even on a loaded host. */
const WITHIN_MS = 60_000
const POLL_MS = { program: 10, cluster: 250 } as const

type Rival = Program<RivalCommand, Observation>

interface Scene extends StartedCluster {
  readonly n1: Member
  readonly n2: Member
  readonly holder: Rival
  readonly waiter: Rival
}

export interface TrialOptions {
  readonly folder: string
  readonly rounds: number
  readonly onRound: (round: Round) => void
}

export async function runTrial({ folder, rounds, onRound }: TrialOptions): Promise<void> {
  const scene = await build(folder)
  for (let index = 0; index < rounds; index += 1) onRound(await play(scene, index))
}

async function build(folder: string): Promise<Scene> {
  const cluster = await startCluster(folder, 3, createRandom(1))
  const { nodeSet, certificate } = cluster
  const [n1, n2] = nodeSet.members as readonly [Member, Member]
  await awaitWhole(cluster)
  const start = (name: string, addresses: readonly string[]): Promise<Rival> => {
    const settings = { name, addresses, token: nodeSet.userToken, certificate }
    const file = new URL('../client/rival.ts', import.meta.url)
    return startProgram({ file, host: hostOf(n1.port), settings, log: join(folder, `${name}.log`) })
  }
  const holder = await start('holder', [LOOPBACK_URL, urlOf(n2)])
  const waiter = await start('waiter', [LOOPBACK_URL])
  // Wait for both programs to start, so that the first round does not miss its phase.
  await Promise.all([holder, waiter].map((rival) => ask(rival, { kind: 'look' })))
  return { ...cluster, n1, n2, holder, waiter }
}

async function play(scene: Scene, index: number): Promise<Round> {
  const { holder, waiter } = scene
  const moment = phaseOf(index)
  // Heartbeats follow the clock, whereas pings start with the session. So the partition is scheduled by the
  // clock, and the holder connects at the right offset before it. Ping slots shift that by up to 100 ms.
  const leadMs = SETTLE_MS + moment.pingMs
  const beats = Math.ceil((now() + leadMs - moment.beatMs) / PERIODS_MS.beat)
  const planned = beats * PERIODS_MS.beat + moment.beatMs
  await sleepUntil(planned - leadMs)
  await lineUp(scene, `round-${index + 1}`)
  await sleepUntil(planned)
  const cutAt = now()
  const lostFrames = await partitionNode(scene)
  await awaitWhole(scene)
  const held = await ask(holder, { kind: 'unlock' })
  await pollUntil(() => isGranted(waiter), POLL_MS.program)
  const waited = await ask(waiter, { kind: 'look' })
  await Promise.all([holder, waiter].map((rival) => ask(rival, { kind: 'close' })))
  return { number: index + 1, moment, cutAt, lostFrames, holder: held, waiter: waited }
}

/** Lets the holder take the lock and the waiter ask for it, and proves that both are at n1 over loopback. */
async function lineUp({ n1, holder, waiter }: Scene, lock: string): Promise<void> {
  await ask(holder, { kind: 'want', lock })
  prove(await pollUntil(() => isGranted(holder), POLL_MS.program), 'the holder got no lock')
  await ask(waiter, { kind: 'want', lock })
  // Only the master of the name can grant it again while it has no peers.
  const isQueued = async (): Promise<boolean> =>
    (await ask(waiter, { kind: 'queue' })).mastered === 2
  prove(await pollUntil(isQueued, POLL_MS.program), `${n1.name} does not master both requests`)
  for (const rival of [holder, waiter]) {
    const { node, hasLoopback, isLost } = await ask(rival, { kind: 'look' })
    prove(node === n1.name, `the ${rival.name} was at ${node} before the cut`)
    prove(hasLoopback, `the ${rival.name} was not on loopback`)
    prove(!isLost, `the ${rival.name} lost its lock before the cut`)
  }
}

/**
 * Partitions n1 from its peers for at least 5 s, until they evict it. Returns the number of dropped frames.
 */
async function partitionNode({ nodeSet, network, n1, n2 }: Scene): Promise<number> {
  const isHit = (from: Port, to: Port): boolean => from === n1.port || to === n1.port
  const partition = network.begin({ net: 'peers', isHit, lossPercent: 100 })
  const open = network.begin({
    net: 'clients',
    isHit: (from, to) => from === n2.port && to === n1.port,
  })
  await delay(FAULT_DURATION_MS)
  const isEvicted = async (): Promise<boolean> => {
    const view = await nodeSet.ask(n2)
    return view?.active === true && view.members.every(({ node }) => node !== n1.name)
  }
  const wasEvicted = await pollUntil(isEvicted, POLL_MS.cluster)
  partition.end()
  open.end()
  prove(partition.lost > 0, `no frame of ${n1.name} was lost`)
  prove(wasEvicted, `${n2.name} had no active view without ${n1.name}`)
  prove(open.passed > 0, `${n2.name} sent nothing to the clients during the cut`)
  return partition.lost
}

export async function awaitWhole({ nodeSet }: StartedCluster): Promise<void> {
  const isSettled = async (): Promise<boolean> =>
    (await isWhole(nodeSet)) && (await mayAllMaster(nodeSet))
  const isHealthy = await pollUntil(isSettled, POLL_MS.cluster)
  if (!isHealthy) throw new Error(`the cluster was not whole after ${WITHIN_MS / 1_000} s`)
}

/** A node that joins a running cluster masters nothing until the next view. */
async function mayAllMaster({ members, ask }: NodeSet): Promise<boolean> {
  const view = await ask(members[0] as Member)
  if (view?.active !== true) return false
  const joiners = view.members.filter(({ joined }) => joined === view.epoch)
  return joiners.length === 0 || joiners.length === view.members.length
}

async function isGranted(rival: Rival): Promise<boolean> {
  return (await ask(rival, { kind: 'look' })).grantedAt !== undefined
}

/** Sends a command with a timeout, so that a hung library call fails the trial. */
async function ask(rival: Rival, command: RivalCommand): Promise<Observation> {
  const answered = new AbortController()
  const limit = delay(WITHIN_MS, undefined, { signal: answered.signal })
  const seen = await Promise.race([rival.ask(command), limit]).finally(() => answered.abort())
  if (seen === undefined) throw new Error(`the ${rival.name} did not finish "${command.kind}"`)
  return seen
}

export async function pollUntil(isTrue: () => Promise<boolean>, pollMs: number): Promise<boolean> {
  const endAt = now() + WITHIN_MS
  while (now() < endAt) {
    if (await isTrue()) return true
    await delay(pollMs)
  }
  return false
}

const sleepUntil = (at: number): Promise<void> => delay(Math.max(0, at - now()))
