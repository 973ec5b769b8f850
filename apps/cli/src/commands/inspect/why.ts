/** `holdfast why`: explains why a lock is blocked by following its wait-for chain. */
import type { Cluster, LockReport, SessionReport } from '@holdfast/client'
import { reservedFor } from '@holdfast/client/internal'
import {
  countOf,
  FIRST,
  HOLDERS_MAX,
  isAuxiliary,
  keyOfSession,
  type Path,
  pathFrom,
  readSemaphore,
  rowKeyOf,
  type Survey,
  semaphoreOf,
  sessionOf,
  summaryOf,
  WaitGraph,
} from '@holdfast/console/internal'
import { EXIT } from '../../io/exit-code.ts'
import { wrap } from '../../io/fit-text.ts'
import { type Terminal, toJson } from '../../io/terminal.ts'
import { findLocks, untilKnown } from '../queries/find-locks.ts'
import { connectionsOf, findSessions, isStalled } from '../queries/find-sessions.ts'
import { waitsIfKnown } from '../queries/find-waits.ts'
import { addressOf, type NamedLock, resolveLock } from '../queries/named-lock.ts'
import { findLastRun, withLastRun } from './last-run.ts'
import { describeStalled } from './show.ts'
import {
  type Disconnected,
  describeDisconnected,
  explain,
  explainSemaphore,
  type Step,
} from './why-text.ts'

/** How many steps are shown. */
const STEPS_MAX = 32

/**
 * Explains why a lock cannot be granted by following the wait-for chain: who holds it, what that program
 * waits for, and so on.
 */
export async function why(cluster: Cluster, named: NamedLock, terminal: Terminal): Promise<number> {
  const { resource, shown, semaphore } = await resolveLock(cluster, named, terminal, {
    withRecipes: true,
  })
  const [sessions, { limitedUser }] = await Promise.all([findSessions(cluster), cluster.status()])
  const survey = await untilKnown(cluster, () => waitsIfKnown(cluster, sessions))
  const locks = semaphore
    ? await readSemaphore(semaphore, (filter) => findLocks(cluster, filter))
    : (await findLocks(cluster, { resource, first: FIRST })).map((lock) =>
        survey.semaphores.mark(lock),
      )
  const path = follow(locks, survey, new WaitGraph(survey.waits, sessions))
  const steps = path.steps.map((step) => ({
    ...step,
    ...stateOf(step.holder, sessions, limitedUser),
  }))
  const { isCircle } = path
  const last = steps.at(-1)
  const queues = await queuesOf(
    cluster,
    survey,
    [locks[0], last?.waitsFor ?? last?.holder],
    semaphore && locks,
  )
  const disconnected = await findDisconnected(cluster, queues.flat(), sessions, limitedUser)
  const inTurn = queues.flat().filter(({ granted }) => granted)
  const holders = new Set([...steps.map(({ holder }) => holder), ...inTurn].map(sessionOf))
  const stalled = sessions.filter(
    (one) => isStalled(one) && connectionsOf(one).some((name) => holders.has(name)),
  )
  const lastRun = await findLastRun(cluster, last?.holder)
  if (terminal.json) {
    const detailed = await Promise.all(steps.map((step) => withDetails(cluster, step)))
    terminal.print(
      toJson({
        steps: detailed,
        isCircle,
        semaphore: semaphore && summaryOf(locks),
        ...(disconnected.length > 0 && { disconnected }),
        ...(stalled.length > 0 && { stalled }),
        ...(lastRun && { lastRun }),
      }),
    )
    return EXIT.ok
  }
  const explainChain = semaphore && !isCircle ? explainSemaphore : explain
  const chain = explainChain(steps, path, { shown, locks }, survey)
  const { sentences, advice } = withLastRun(chain, steps, lastRun)
  // The advice is a command, which stays in one line so that it can be copied.
  const lines = [
    ...sentences,
    ...describeDisconnected(disconnected),
    ...describeStalled(stalled),
  ].flatMap((line) => wrap(line, terminal.screen))
  terminal.print([...lines, ...(advice === undefined ? [] : [advice])].join('\n'))
  return EXIT.ok
}

/** The waiting calls on the rows of these locks. For a semaphore all its locks: a caller has its turn before its slot. */
function queuesOf(
  cluster: Cluster,
  { waits }: Survey,
  ends: readonly (LockReport | undefined)[],
  ofFirst: readonly LockReport[] | undefined,
): Promise<(readonly LockReport[])[]> {
  const rows = new Map(
    ends.filter((lock) => lock !== undefined).map((lock) => [rowKeyOf(lock), lock]),
  )
  return Promise.all(
    [...rows].map(([key, lock], at) => {
      const semaphore = semaphoreOf(lock)
      if (at === 0 && ofFirst) return ofFirst
      if (semaphore) return readSemaphore(semaphore, (filter) => findLocks(cluster, filter))
      return waits.map(({ call }) => call).filter((call) => rowKeyOf(call) === key)
    }),
  )
}

/** The programs whose locks only wait for the end of their sessions. */
async function findDisconnected(
  cluster: Cluster,
  locks: readonly LockReport[],
  sessions: readonly SessionReport[],
  limitedUser: string | undefined,
): Promise<readonly Disconnected[]> {
  const without = (all: readonly LockReport[], known: readonly SessionReport[]): LockReport[] => {
    const open = new Set(known.flatMap(connectionsOf))
    return all.filter((lock) => !open.has(sessionOf(lock)))
  }
  const isSeen = (lock: LockReport): boolean =>
    !lock.orphan && !reservedFor(lock) && !isHidden(lock, limitedUser)
  const unlisted = without(locks.filter(isSeen), sessions)
  // A program may have connected since the sessions were read.
  const gone = unlisted.length === 0 ? [] : without(unlisted, await findSessions(cluster))
  return [...Map.groupBy(gone, rowKeyOf).values()].map((all) => ({
    first: all[0] as LockReport,
    programs: new Set(all.map(keyOfSession)).size,
  }))
}

type Blocker = Omit<Step, 'isConnected' | 'isHidden'>

/** Begins with the calls that wait for these locks. Without any, it begins with the oldest lock above NL. */
function follow(
  locks: readonly LockReport[],
  survey: Survey,
  graph: WaitGraph,
): Omit<Path, 'steps'> & { readonly steps: readonly Blocker[] } {
  const { waits, circles } = survey
  const key = locks[0] && rowKeyOf(locks[0])
  const starts = waits.filter(({ call }) => rowKeyOf(call) === key)
  const ofWaiters = pathFrom(starts, graph, circles)
  const holders = locks.filter((lock) => (lock.granted ?? 'NL') !== 'NL' && !isAuxiliary(lock))
  holders.sort((a, b) => b.forMs - a.forMs)
  // The command may name a single slot, whose holder the path of the waiters need not pass.
  const isSlot = holders[0] !== undefined && semaphoreOf(holders[0]) !== undefined
  const holder = isSlot ? graph.slowestOf(holders) : holders[0]
  const others = holders.reduce((sum, lock) => sum + countOf(lock), -1)
  if (holder === undefined || (isSlot ? ofWaiters.isCircle : ofWaiters.steps.length > 0))
    return { ...ofWaiters, steps: stepsOf(ofWaiters, graph, survey) }
  // A deadlock of other tasks of its program does not block this holder.
  const path = pathFrom(
    graph.leadsOf(holder),
    graph,
    graph.waitsOf(holder).length > 0 ? circles : [],
  )
  const first = { holder, others, ...waitOf(holder, path.steps[0]?.call ?? path.back, graph) }
  return { ...path, steps: [first, ...stepsOf(path, graph, survey)] }
}

function stepsOf({ steps, back }: Path, graph: WaitGraph, survey: Survey): readonly Blocker[] {
  return steps.slice(0, STEPS_MAX).map(({ call, blocker: holder }, at) => {
    const { behind, holders = [] } = graph.waitOf(call) ?? {}
    // A wait names only some of many holders.
    const key = rowKeyOf(call)
    const summary = survey.contended.find((one) => one.key === key)
    const count = holders.length < HOLDERS_MAX ? holders.length : (summary?.holders ?? 0)
    const others = Math.max(0, count - 1)
    const wait = waitOf(holder, steps[at + 1]?.call ?? back, graph)
    return { holder, ...(behind && { isAhead: true }), others, ...wait }
  })
}

function waitOf(
  holder: LockReport,
  waitsFor: LockReport | undefined,
  graph: WaitGraph,
): Pick<Step, 'waitsFor' | 'isSameTask'> {
  if (waitsFor === undefined) return {}
  const isSameTask =
    holder === waitsFor || graph.waitsOf(holder).some(({ call }) => call === waitsFor)
  return { waitsFor, isSameTask }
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
  return isHidden(holder, limitedUser)
    ? { isConnected: true, isHidden: true }
    : { isConnected: false }
}

function isHidden(lock: LockReport, limitedUser: string | undefined): boolean {
  return limitedUser !== undefined && lock.program?.user === undefined
}
