/** `holdfast why`: explains why a lock is blocked by following its wait-for chain. */
import type { Cluster, LockReport, SessionReport } from '@holdfast/client'
import {
  HOLDERS_MAX,
  keyOf,
  keyOfSession,
  nameOfSession,
  type Path,
  pathFrom,
  type Survey,
  sessionOf,
  WaitGraph,
} from '@holdfast/console/internal'
import { writeResource } from '@holdfast/lock-engine/internal/script'
import { EXIT } from '../io/exit-code.ts'
import { wrap } from '../io/fit-text.ts'
import { releaseCommand } from '../io/format-lock.ts'
import { formatMillis } from '../io/table.ts'
import { type Terminal, toJson } from '../io/terminal.ts'
import { findLocks, untilKnown } from './find-locks.ts'
import { connectionsOf, findSessions } from './find-sessions.ts'
import { waitsIfKnown } from './find-waits.ts'
import { addressOf, type NamedLock, resolveLock } from './named-lock.ts'
import { rangeOf, whoHas, whose, whoWants } from './show.ts'

/** A step of the explanation: a lock that blocks the last one, and the lock that its session waits for. */
interface Step {
  readonly holder: LockReport
  /** Set if that lock blocks only by being ahead in the queue. */
  readonly isAhead?: true
  /** How many other holders of the same name also block it. */
  readonly others: number
  /** False for an orphan, and for a lock whose session has no connection any more. */
  readonly isConnected: boolean
  /** Present when the session may wait in lockspaces that the user may not read. */
  readonly isHidden?: true
  readonly waitsFor?: LockReport
}

/** How many steps are shown. */
const STEPS_MAX = 32

/**
 * Explains why a lock cannot be granted by following the wait-for chain: who holds it, what that program
 * waits for, and so on.
 */
export async function why(cluster: Cluster, named: NamedLock, terminal: Terminal): Promise<number> {
  const { resource, shown } = await resolveLock(cluster, named, terminal)
  const [sessions, { limitedUser }] = await Promise.all([findSessions(cluster), cluster.status()])
  const waits = await untilKnown(cluster, () => waitsIfKnown(cluster, sessions))
  const path = follow(await findLocks(cluster, { resource }), waits, sessions)
  const steps = path.steps.map((step) => ({
    ...step,
    ...stateOf(step.holder, sessions, limitedUser),
  }))
  const { isCircle } = path
  if (terminal.json) {
    const detailed = await Promise.all(steps.map((step) => withDetails(cluster, step)))
    terminal.print(toJson({ steps: detailed, isCircle }))
    return EXIT.ok
  }
  const { sentences, advice } = explain(steps, isCircle, shown)
  // The advice is a command, which stays in one line so that it can be copied.
  const lines = sentences.flatMap((line) => wrap(line, terminal.screen))
  terminal.print([...lines, ...(advice === undefined ? [] : [advice])].join('\n'))
  return EXIT.ok
}

type Blocker = Omit<Step, 'isConnected' | 'isHidden'>

/** Begins with the calls that wait for the resource of these locks. Without any, it begins with the oldest lock above NL. */
function follow(
  locks: readonly LockReport[],
  survey: Survey,
  sessions: readonly SessionReport[],
): { readonly steps: readonly Blocker[]; readonly isCircle: boolean } {
  const { waits, circles } = survey
  const graph = new WaitGraph(waits, sessions)
  const key = locks[0] && keyOf(locks[0].resource)
  const starts = waits.filter(({ call }) => keyOf(call.resource) === key)
  const ofWaiters = pathFrom(starts, graph, circles)
  const holders = locks.filter(({ granted = 'NL' }) => granted !== 'NL')
  const [holder] = holders.toSorted((a, b) => b.forMs - a.forMs)
  if (ofWaiters.steps.length > 0 || holder === undefined)
    return { steps: stepsOf(ofWaiters, graph, survey), isCircle: ofWaiters.isCircle }
  const own = holder.orphan === true ? [] : graph.waitsOf(keyOfSession(holder))
  const path = pathFrom(own, graph, circles)
  const waitsFor = path.steps[0]?.call ?? path.back
  const first = { holder, others: holders.length - 1, ...(waitsFor && { waitsFor }) }
  return { steps: [first, ...stepsOf(path, graph, survey)], isCircle: path.isCircle }
}

function stepsOf({ steps, back }: Path, graph: WaitGraph, survey: Survey): readonly Blocker[] {
  return steps.slice(0, STEPS_MAX).map(({ call, blocker: holder }, at) => {
    const { behind, holders = [] } = graph.waitOf(call) ?? {}
    const waitsFor = steps[at + 1]?.call ?? back
    // A wait names only some of many holders.
    const summary = survey.contended.find((one) => keyOf(one.resource) === keyOf(call.resource))
    const count = holders.length < HOLDERS_MAX ? holders.length : (summary?.holders ?? 0)
    const others = Math.max(0, count - 1)
    return { holder, ...(behind && { isAhead: true }), others, ...(waitsFor && { waitsFor }) }
  })
}

async function withDetails(cluster: Cluster, step: Step): Promise<Step> {
  const detailed = async (lock: LockReport): Promise<LockReport> => {
    const filter = { resource: addressOf(lock.resource), session: sessionOf(lock), lock: lock.lock }
    return (await findLocks(cluster, { ...filter, details: true }))[0] ?? lock
  }
  const holder = await detailed(step.holder)
  return { ...step, holder, ...(step.waitsFor && { waitsFor: await detailed(step.waitsFor) }) }
}

/** A user does not see the sessions of all others, so such a session counts as connected. */
function stateOf(
  holder: LockReport,
  sessions: readonly SessionReport[],
  limitedUser: string | undefined,
): Pick<Step, 'isConnected' | 'isHidden'> {
  if (holder.orphan === true) return { isConnected: false }
  if (sessions.some((one) => connectionsOf(one).includes(sessionOf(holder))))
    return { isConnected: true }
  const isHidden = limitedUser !== undefined && holder.program?.user === undefined
  return isHidden ? { isConnected: true, isHidden } : { isConnected: false }
}

interface Explanation {
  readonly sentences: readonly string[]
  readonly advice?: string
}

function explain(steps: readonly Step[], isCircle: boolean, shown: string): Explanation {
  const last = steps.at(-1)
  if (last === undefined) return { sentences: [`Nothing blocks ${shown}: it can be had.`] }
  const end = isCircle ? describeCycle(steps, last) : describeEnd(last)
  return { ...end, sentences: [...steps.flatMap(describeStep), ...end.sentences] }
}

function describeCycle(steps: readonly Step[], last: Step): Explanation {
  const { holder } = steps.findLast((step) => !step.isAhead) ?? last
  const entry = steps.findLast((step) => step !== last && step.waitsFor === last.waitsFor)
  const cycle = steps.slice(entry === undefined ? 0 : steps.indexOf(entry) + 1)
  const sentence = cycle.every((step) => keyOfSession(step.holder) === keyOfSession(holder))
    ? 'This is a cycle within one program. It lasts for ever, unless one of its tasks has a lock and does not wait.'
    : 'This is a cycle: each program waits for the next one, for ever.'
  return { sentences: [sentence], advice: `To break it: ${releaseCommand(holder.resource)}` }
}

function describeStep({ holder, isAhead, others, waitsFor }: Step): readonly string[] {
  const name = writeResource(holder.resource)
  if (isAhead) return [`${name} is wanted first by ${whoWants(holder)}.`]
  return [
    `${name} is held by ${whoHas(holder)}${others > 0 ? `, and by ${others} more` : ''}.`,
    ...(waitsFor === undefined ? [] : [describeWait(holder, waitsFor)]),
  ]
}

function describeWait(holder: LockReport, wait: LockReport): string {
  const isOwn = keyOfSession(wait) === keyOfSession(holder)
  const who = isOwn ? `${whose(holder)} waits itself,` : `Its command, ${whose(wait)}, waits`
  const name = writeResource(wait.resource)
  return `  ${who} for ${wait.wanted}${rangeOf(wait)} on ${name} (${formatMillis(wait.forMs)} so far).`
}

function describeEnd({ holder, isAhead, isConnected, isHidden, waitsFor }: Step): Explanation {
  const { orphan, resource } = holder
  if (isAhead) return { sentences: [] }
  if (orphan === true) return { sentences: [], advice: `To free it: ${releaseCommand(resource)}` }
  if (isHidden) return { sentences: [`  ${whose(holder)} waits for no lock that you may read.`] }
  if (!isConnected) {
    const fate = holder.persistent === true ? 'becomes an orphan' : 'is free'
    const sentences = [
      `  Its session ${nameOfSession(holder)} has no connection any more.`,
      `The lock ${fate} within some seconds, unless the program connects again.`,
    ]
    return { sentences }
  }
  const sentence =
    waitsFor === undefined
      ? `  ${whose(holder)} waits for no lock: all others wait until it is done.`
      : 'If the task that has the lock made that call, it may wait for ever. Otherwise all wait until that task is done.'
  return {
    sentences: [sentence],
    advice: `If it hangs: holdfast end-session ${nameOfSession(holder)}`,
  }
}
