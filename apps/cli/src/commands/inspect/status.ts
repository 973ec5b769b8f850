/** `holdfast status`: summarizes the cluster's health and lock contention, with advice on any problem. */
import { hostname } from 'node:os'
import type { Cluster, NodeStatus, SessionReport } from '@holdfast/client'
import {
  busiestFirst,
  countHeld,
  isOwn,
  isSlow,
  MANY_LOCKS,
  nameOfSession,
  type Survey,
} from '@holdfast/console/internal'
import { EXIT } from '../../io/exit-code.ts'
import { fitTable } from '../../io/fit-table.ts'
import { wrap } from '../../io/fit-text.ts'
import { commandOn } from '../../io/format-lock.ts'
import { adviceOf } from '../../io/format-status.ts'
import { storeLines } from '../../io/format-store.ts'
import { type Paint, type Terminal, toJson } from '../../io/terminal.ts'
import { isStalled, sessionsIfKnown } from '../queries/find-sessions.ts'
import { describeCycles, waitsIfKnown } from '../queries/find-waits.ts'
import { isGranting } from './members.ts'
import { describeStalled, whose } from './show.ts'
import { moreLocks, SUMMARY_COLUMNS, summariesInJson } from './summary-table.ts'

/** How many wait cycles are described. */
const CYCLES_MAX = 3
/** How many locks get a row. */
const LOCKS_MAX = 5
/** A program needs one. */
const MANY_SESSIONS = 10

interface Usage {
  /** How many programs are connected, without this command. */
  readonly programs: number
  readonly held: number
  readonly waiting: number
}

/**
 * Reports the cluster's health, with advice if something is wrong. Resolves with the exit code: 69 while
 * nothing can be granted.
 */
export async function status(cluster: Cluster, terminal: Terminal): Promise<number> {
  const known = await cluster.status()
  // A node that grants nothing knows only its own sessions.
  const sessions = known.trouble === undefined ? await sessionsIfKnown(cluster) : undefined
  const waits = sessions && (await waitsIfKnown(cluster, sessions))
  const use = sessions && { ...usageOf(sessions), held: await countHeld(cluster, sessions) }
  const [oldestWait] = waits?.waits ?? []
  const stalled = (sessions ?? []).filter(isStalled)
  const lines = [
    ...verdictOf(known, waits, terminal.paint, stalled.length > 0),
    ...factsOf(known, use && { ...use, ...callersOf(waits) }),
    ...describeLargest(sessions ?? []),
    ...describeStalled(stalled).flatMap((line) => wrap(line, terminal.screen)),
    ...hintOnTimeout(known, sessions),
    ...(waits === undefined ? [] : describeWaits(waits, terminal)),
  ]
  const contended = waits && summariesInJson(waits)
  const forPrograms = {
    ...known,
    use,
    oldestWait,
    circles: waits?.circles,
    contended,
    ...(stalled.length > 0 && { stalled }),
  }
  terminal.print(terminal.json ? toJson(forPrograms) : lines.join('\n'))
  return isGranting(known) ? EXIT.ok : EXIT.unavailable
}

/** The sessions of each program, without this command. */
function byProgram(sessions: readonly SessionReport[]): readonly (readonly SessionReport[])[] {
  const programs = new Map<string, SessionReport[]>()
  for (const one of sessions) {
    const { host, pid } = one.program
    const key = pid === undefined ? `${one.node}/${one.session}` : `${host} ${pid}`
    if (!programs.has(key)) programs.set(key, [])
    programs.get(key)?.push(one)
  }
  programs.delete(`${hostname()} ${process.pid}`)
  return [...programs.values()]
}

function usageOf(sessions: readonly SessionReport[]): Usage {
  const sum = (count: 'held' | 'waiting'): number =>
    sessions.reduce((all, one) => all + one[count], 0)
  return { programs: byProgram(sessions).length, held: sum('held'), waiting: sum('waiting') }
}

/** Names the programs with the most locks and the most sessions, if they have many. */
export function describeLargest(sessions: readonly SessionReport[]): readonly string[] {
  const programs = byProgram(sessions).map((own) => ({ own, ...usageOf(own) }))
  const [byLocks] = programs.toSorted((a, b) => b.held + b.waiting - a.held - a.waiting)
  const [bySessions] = programs.toSorted((a, b) => b.own.length - a.own.length)
  const [largest] = busiestFirst(byLocks?.own ?? [])
  const lines: string[] = []
  if (byLocks && largest && byLocks.held + byLocks.waiting > MANY_LOCKS) {
    const use = `holds ${byLocks.held} and waits for ${byLocks.waiting}`
    lines.push(`Most locks: ${whose(largest)} ${use}; session ${nameOfSession(largest)}.`)
  }
  if (bySessions?.own[0] && bySessions.own.length > MANY_SESSIONS)
    lines.push(`Most sessions: ${whose(bySessions.own[0])} has ${bySessions.own.length}.`)
  return lines
}

/** A session counts a request for each slot that the caller of a semaphore waits for. */
function callersOf(waits: Survey | undefined): Partial<Usage> {
  if (waits === undefined || waits.isCut) return {}
  return { waiting: waits.contended.reduce((sum, { waiting }) => sum + waiting, 0) }
}

/** Advice about the nodes, or a one-line health summary. */
export function verdictOf(
  known: NodeStatus,
  waits: Survey | undefined,
  paint: Paint,
  hasStalled = false,
): readonly string[] {
  const advice = adviceOf(known, paint)
  if (advice.length > 0) return advice
  if (waits === undefined)
    return [paint.yellow('The cluster changes, or a member does not answer. Ask again.')]
  if (waits.circles.length > 0) {
    const who = waits.circles.every(isOwn) ? 'a program is' : 'programs are'
    return [paint.red(`The nodes are healthy, but ${who} stuck in a deadlock.`)]
  }
  if (hasStalled)
    return [paint.yellow('The nodes are healthy, but a program with locks is blocked.')]
  return [
    waits.contended.some(isSlow)
      ? paint.yellow('The nodes are healthy, but a program has waited for long.')
      : paint.green('All is well.'),
  ]
}

export function membersOf({ members, votes, store }: NodeStatus): string {
  const heard = votes === undefined || store ? '' : `, ${votes.heard} of ${votes.total} votes heard`
  return `Members: ${members.map(({ node }) => node).join(', ') || 'none'}${heard}.`
}

function factsOf(known: NodeStatus, use: Usage | undefined): readonly string[] {
  const lines = [membersOf(known), ...storeLines(known)]
  if (use === undefined) return lines
  lines.push(`Programs: ${use.programs}; locks held: ${use.held}, waited for: ${use.waiting}.`)
  if (known.limitedUser) lines.push(`User ${known.limitedUser} sees only some locks and programs.`)
  return lines
}

/** Only for a cluster that nobody has tuned, and whose holders connect to their nodes: embedded ones gain nothing. */
function hintOnTimeout(
  { timing, members, release }: NodeStatus,
  sessions: readonly SessionReport[] = [],
): readonly string[] {
  const isUpgraded = members.every((member) => member.release === release)
  const wouldHelp = sessions.some(({ held, program }) => held > 0 && program.from !== undefined)
  if (timing !== 'default' || !isUpgraded || !wouldHelp) return []
  return ['To keep locks through pauses over 2 s: holdfast timing sessionTimeoutMs=10000']
}

/** Suggested commands are not wrapped, so that they can be copied. */
function describeWaits(waits: Survey, terminal: Terminal): readonly string[] {
  const { contended } = waits
  const [worst] = contended
  if (worst === undefined) return []
  const others = contended.length - LOCKS_MAX
  return [
    '',
    ...fitTable(SUMMARY_COLUMNS, contended.slice(0, LOCKS_MAX), terminal),
    ...(others > 0 ? [moreLocks(others)] : []),
    '',
    ...describeCycles(waits, CYCLES_MAX).flatMap((line) => wrap(line, terminal.screen)),
    `See more: ${commandOn('why', worst.resource)}`,
  ]
}
