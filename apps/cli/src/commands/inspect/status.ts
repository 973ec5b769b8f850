/** `holdfast status`: summarizes the cluster's health and lock contention, with advice on any problem. */
import { hostname } from 'node:os'
import type { Cluster, NodeStatus, SessionReport } from '@holdfast/client'
import { isOwn, isSlow, type Survey } from '@holdfast/console/internal'
import { EXIT } from '../../io/exit-code.ts'
import { fitTable } from '../../io/fit-table.ts'
import { wrap } from '../../io/fit-text.ts'
import { commandOn } from '../../io/format-lock.ts'
import { adviceOf } from '../../io/format-status.ts'
import { storeLines } from '../../io/format-store.ts'
import { type Paint, type Terminal, toJson } from '../../io/terminal.ts'
import { sessionsIfKnown } from '../queries/find-sessions.ts'
import { describeCycles, waitsIfKnown } from '../queries/find-waits.ts'
import { isGranting } from './members.ts'
import { moreLocks, SUMMARY_COLUMNS, summariesInJson } from './summary-table.ts'

/** How many wait cycles are described. */
const CYCLES_MAX = 3
/** How many locks get a row. */
const LOCKS_MAX = 5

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
  const use = sessions && usageOf(sessions)
  const [oldestWait] = waits?.waits ?? []
  const lines = [
    ...verdictOf(known, waits, terminal.paint),
    ...factsOf(known, use && { ...use, ...callersOf(waits) }),
    ...hintOnTimeout(known, sessions),
    ...(waits === undefined ? [] : describeWaits(waits, terminal)),
  ]
  const contended = waits && summariesInJson(waits)
  const forPrograms = { ...known, use, oldestWait, circles: waits?.circles, contended }
  terminal.print(terminal.json ? toJson(forPrograms) : lines.join('\n'))
  return isGranting(known) ? EXIT.ok : EXIT.unavailable
}

function usageOf(sessions: readonly SessionReport[]): Usage {
  const programs = new Set<string>()
  const use = { held: 0, waiting: 0 }
  for (const { node, session, program, held, waiting } of sessions) {
    const { host, pid } = program
    programs.add(pid === undefined ? `${node}/${session}` : `${host} ${pid}`)
    use.held += held
    use.waiting += waiting
  }
  programs.delete(`${hostname()} ${process.pid}`)
  return { programs: programs.size, ...use }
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
): readonly string[] {
  const advice = adviceOf(known, paint)
  if (advice.length > 0) return advice
  if (waits === undefined)
    return [paint.yellow('The cluster changes, or a member does not answer. Ask again.')]
  if (waits.circles.length > 0) {
    const who = waits.circles.every(isOwn) ? 'a program is' : 'programs are'
    return [paint.red(`The nodes are healthy, but ${who} stuck in a deadlock.`)]
  }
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
