/**
 * Fault-injection trials: a real program, agent or node is killed or paused while a competing client (rival)
 * waits for the lock of the client under test (puppet).
 */
import type { LockReport } from '@holdfast/client'
import { sessionOf } from '@holdfast/console/internal'
import { signalEach } from '../processes/tree-search.ts'
import type { ObservedLock } from './observed-lock.ts'
import type { Puppet, PuppetOptions } from './puppet.ts'
import type { Rival } from './rival.ts'
import type { Trial, TrialRun } from './trial-run.ts'

/**
 * Longer than the shared agent's sublease and its timeout for silent clients. A lock still valid after this long has
 * had its lease renewed.
 */
export const BEYOND_DEADLINE_MS = 5_500
/**
 * The agent frees a silent program's lock after 3 s, so a grant within this time must be due to the
 * connection closing.
 */
const AT_ONCE_MS = 2_000

export interface Scene {
  readonly puppet: Puppet
  readonly holding: ObservedLock
  readonly rival: Rival
  readonly report: LockReport
}

type Agent = Omit<PuppetOptions, 'command'>

/** The puppet holds the lock, and a rival waits at another node. */
export async function contest(play: TrialRun, agent?: Agent): Promise<Scene> {
  const puppet = await play.puppet(agent)
  const holding = await play.locks(puppet)
  const rival = play.rival(holding, (await play.queued(1)).node)
  const report = await play.queued(2)
  await play.keeps(holding, 'before any fault')
  return { puppet, holding, rival, report }
}

export async function handOver(
  play: TrialRun,
  { puppet, holding, rival }: Omit<Scene, 'report'>,
): Promise<void> {
  await play.unlocks(puppet, holding)
  await play.grants(rival)
}

async function loss(play: TrialRun, { holding, rival }: Scene): Promise<string> {
  await play.grants(rival)
  return await play.loses(holding)
}

async function killProgram(play: TrialRun, scene: Scene): Promise<string> {
  scene.puppet.signal('SIGKILL')
  const killedAt = Date.now()
  await loss(play, scene)
  const tookMs = Math.max(0, (scene.rival.grantedAt ?? 0) - killedAt)
  if (tookMs < AT_ONCE_MS) return `free after ${tookMs} ms`
  const why = 'does another process have a copy of the connection?'
  throw new Error(`the lock was free only ${tookMs} ms after the puppet's death; ${why}`)
}

async function forkAndDie(play: TrialRun, agent?: Agent): Promise<string> {
  const scene = await contest(play, agent)
  const { puppet, holding } = scene
  puppet.order('fork')
  await play.until('the answer "forked"', () => (puppet.forked ?? holding.end) !== undefined)
  await play.keeps(holding, 'after its fork', 500)
  if (!puppet.hasFork())
    throw new Error(`the process ${puppet.forked} is no living child of the puppet`)
  return await killProgram(play, scene)
}

async function stopProgram(
  play: TrialRun,
  meanwhile?: (scene: Scene) => Promise<void>,
): Promise<string> {
  const scene = await contest(play)
  scene.puppet.signal('SIGSTOP')
  await meanwhile?.(scene)
  await play.grants(scene.rival)
  // Timestamps are compared in whole ms, so the puppet must resume in a later one.
  await play.pause(5)
  scene.puppet.signal('SIGCONT')
  return await loss(play, scene)
}

async function harmAgent(play: TrialRun, harm: 'kill' | 'stop'): Promise<string> {
  const agent = await play.stage.startAgent()
  play.atEnd(() => agent.kill())
  const scene = await contest(play, agent)
  await agent[harm]()
  return await loss(play, scene)
}

async function harmChild(play: TrialRun, signal: NodeJS.Signals): Promise<string> {
  const agents = play.stage.childAgents()
  const scene = await contest(play, agents)
  signalEach(agents.pids(), signal)
  return await loss(play, scene)
}

/** A service manager signals each process. The puppet is spared, as if it had handlers. */
async function signalChild(play: TrialRun): Promise<undefined> {
  const agents = play.stage.childAgents()
  const scene = await contest(play, agents)
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2'] as const) {
    signalEach(agents.pids(), signal)
    await play.keeps(scene.holding, `after ${signal} to its agent`, 200)
  }
  await handOver(play, scene)
}

/** Makes the call of `holdfast release --force`, or that of `holdfast end-session`. */
export async function revoke(
  play: TrialRun,
  { report }: Scene,
  what: 'lock' | 'session',
): Promise<void> {
  const target = what === 'lock' ? `${sessionOf(report)}#${report.lock}` : sessionOf(report)
  await play.await('the revocation', play.stage.cluster.revoke(target, 'a trial'))
}

async function take(play: TrialRun, what: 'lock' | 'session'): Promise<string> {
  const scene = await contest(play)
  await revoke(play, scene, what)
  return await loss(play, scene)
}

async function killNode(play: TrialRun): Promise<undefined> {
  const scene = await contest(play)
  await play.stage.node(scene.report.node).kill()
  await play.keeps(scene.holding, "after its node's death", BEYOND_DEADLINE_MS)
  await handOver(play, scene)
}

/** The session fails over only if it reaches another node in time, so only safety is guaranteed. */
async function stopNode(play: TrialRun): Promise<string> {
  const scene = await contest(play)
  const { holding, report } = scene
  play.stage.node(report.node).stop()
  const beyond = Date.now() + BEYOND_DEADLINE_MS
  const hasEnded = (): boolean => holding.end !== undefined
  await play.until('the answer "trusted" or "lost"', () => hasEnded() || holding.trustedAt > beyond)
  if (hasEnded()) return await loss(play, scene)
  await handOver(play, scene)
  return 'kept its lock'
}

async function restartNodes(play: TrialRun): Promise<undefined> {
  const scene = await contest(play)
  for (const node of play.stage.nodes) {
    await node.restart()
    await play.keeps(scene.holding, `in the restart of ${node.name}`)
  }
  await handOver(play, scene)
}

function trial(
  name: string,
  about: string,
  play: Trial['play'],
  lane: Trial['lane'] = 'cluster',
): Trial {
  return { name, about, lane, play }
}

/** Slowest first, so that the others run in parallel with them. */
export const FAULT_TRIALS: readonly Trial[] = [
  trial('agent-killed', 'gives up in time when its agent is killed', (play) =>
    harmAgent(play, 'kill'),
  ),
  trial('agent-stopped', 'gives up in time when its agent is stopped', (play) =>
    harmAgent(play, 'stop'),
  ),
  trial('child-killed', 'gives up in time when its own agent is killed', (play) =>
    harmChild(play, 'SIGKILL'),
  ),
  trial('child-stopped', 'gives up in time when its own agent is stopped', (play) =>
    harmChild(play, 'SIGSTOP'),
  ),
  trial('program-stopped', 'uses no lock when it resumes after a stop', (play) =>
    stopProgram(play),
  ),
  trial('release-stopped', 'uses no lock revoked during a stop', (play) =>
    stopProgram(play, (scene) => revoke(play, scene, 'lock')),
  ),
  trial('child-signals', 'keeps its lock when its own agent gets signals', signalChild),
  trial('program-killed', 'frees its lock at once when it is killed', async (play) =>
    killProgram(play, await contest(play)),
  ),
  trial('fork', 'frees its lock at its death, also after a fork', (play) => forkAndDie(play)),
  trial('child-fork', 'does the same with an agent of its own', (play) =>
    forkAndDie(play, play.stage.childAgents()),
  ),
  trial('release', 'gives up in time when an operator takes its lock', (play) =>
    take(play, 'lock'),
  ),
  trial('end-session', 'gives up in time when an operator ends its session', (play) =>
    take(play, 'session'),
  ),
  trial('node-killed', 'keeps its lock when its node is killed', killNode, 'nodes'),
  trial('rolling-restart', 'keeps its lock while each node restarts', restartNodes, 'nodes'),
  trial('node-stopped', 'shares its lock with nobody when its node is stopped', stopNode, 'nodes'),
]
