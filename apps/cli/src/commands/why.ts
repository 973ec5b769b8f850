import type { Cluster, LockReport, SessionReport } from '@holdfast/client'
import { keyOfSession, nameOfSession, runsInside, sessionOf } from '@holdfast/console/waits'
import { writeResource } from '@holdfast/lock-engine/script'
import { EXIT } from '../io/exit-code.ts'
import { releaseCommand } from '../io/lock-words.ts'
import { formatMillis } from '../io/table.ts'
import { type Terminal, toJson } from '../io/terminal.ts'
import { findLocks } from './find-locks.ts'
import { connectionsOf, findSessions } from './find-sessions.ts'
import { idOf } from './locks-table.ts'
import { findMeant, type NamedLock } from './named-lock.ts'
import { rangeOf, whoHas, whose, whoWants } from './show.ts'

/** A step of the explanation: a lock that blocks the last one, and the lock that its session waits for. */
interface Step {
  readonly holder: LockReport
  /** Present when that lock blocks only by its earlier place in the queue. */
  readonly isAhead?: true
  /** How many other holders of the same name also block it. */
  readonly others: number
  /** False for an orphan, and for a lock whose session has no connection any more. */
  readonly isConnected: boolean
  /** Present when the session may wait in lockspaces that the user may not read. */
  readonly isHidden?: true
  readonly waitsFor?: LockReport
}

/** How many steps are followed. */
const STEPS_MAX = 32

/**
 * Explains why a lock cannot be granted: which program has it, and which lock that program waits for, to the
 * end.
 */
export async function why(cluster: Cluster, named: NamedLock, terminal: Terminal): Promise<number> {
  const { resource, shown } = await findMeant(cluster, named, terminal)
  const locks = await findLocks(cluster, { resource, details: true })
  const { steps, isCircle } = await followFrom(cluster, locks)
  if (terminal.json) terminal.print(toJson({ steps, isCircle }))
  else terminal.print(inWords(steps, isCircle, shown).join('\n'))
  return EXIT.ok
}

async function followFrom(
  cluster: Cluster,
  locks: readonly LockReport[],
): Promise<{ readonly steps: readonly Step[]; readonly isCircle: boolean }> {
  const steps: Step[] = []
  const [sessions, { limitedUser }] = await Promise.all([findSessions(cluster), cluster.status()])
  const seen = new Set<string>()
  let inTheWay = await firstInTheWay(cluster, locks)
  while (inTheWay !== undefined && steps.length < STEPS_MAX) {
    const { holder, isAhead } = inTheWay
    // A request that is ahead in the queue depends only on its own grant. A holder depends on its whole session.
    const party = isAhead ? idOf(holder) : keyOfSession(holder)
    if (seen.has(party)) return { steps, isCircle: true }
    seen.add(party)
    const state = stateOf(holder, sessions, limitedUser)
    const looks = state.isConnected && !isAhead
    const ownWait = looks ? await longestWaitOf(cluster, holder, sessions) : undefined
    const waitsFor = isAhead ? holder : ownWait
    steps.push({ ...inTheWay, ...state, ...(waitsFor === undefined ? {} : { waitsFor }) })
    inTheWay = waitsFor && (await inTheWayOf(cluster, waitsFor))
  }
  return { steps, isCircle: false }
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

/** The longest wait of the holder's session. A `holdfast run` also waits when a run inside of it does. */
async function longestWaitOf(
  cluster: Cluster,
  holder: LockReport,
  sessions: readonly SessionReport[],
): Promise<LockReport | undefined> {
  const inside = holder.program === undefined ? [] : runsInside(holder.program, sessions)
  const locks = await Promise.all(
    [holder, ...inside.filter(({ waiting }) => waiting > 0)].map((one) =>
      findLocks(cluster, { session: sessionOf(one), details: true }),
    ),
  )
  return longest(locks.flat().filter(({ queue }) => queue !== 'granted'))
}

type InTheWay = Pick<Step, 'holder' | 'isAhead' | 'others'>

/** The lock that blocks the longest wait. Without waiting requests, the oldest lock above NL. */
async function firstInTheWay(
  cluster: Cluster,
  locks: readonly LockReport[],
): Promise<InTheWay | undefined> {
  const waiter = longest(locks.filter(({ queue }) => queue !== 'granted'))
  const holders = locks.filter(({ granted }) => granted !== undefined && granted !== 'NL')
  const blocksWaiter = (one: LockReport): boolean =>
    waiter?.blockedBy?.some((name) => idOf(name) === idOf(one) && name.mode === one.granted) ?? true
  const blocking = holders.filter(blocksWaiter)
  const holder = longest(blocking)
  if (holder !== undefined) return { holder, others: blocking.length - 1 }
  return waiter && (await inTheWayOf(cluster, waiter))
}

/** `blockedBy` names the holders first, with their granted modes. Then come the earlier calls, with their wanted modes. */
async function inTheWayOf(cluster: Cluster, waiter: LockReport): Promise<InTheWay | undefined> {
  const [first, ...rest] = waiter.blockedBy ?? []
  if (first === undefined) return undefined
  const session = sessionOf(first)
  const [holder] = await findLocks(cluster, { session, lock: first.lock, details: true })
  if (holder === undefined) return undefined
  if (holder.queue !== 'granted' && holder.granted !== first.mode)
    return { holder, isAhead: true, others: 0 }
  return { holder, others: rest.filter(({ queue }) => queue === 'granted').length }
}

function longest(locks: readonly LockReport[]): LockReport | undefined {
  return locks.toSorted((a, b) => b.forMs - a.forMs)[0]
}

function inWords(steps: readonly Step[], isCircle: boolean, shown: string): readonly string[] {
  const [first] = steps
  const last = steps.at(-1)
  if (first === undefined || last === undefined) {
    return [`Nothing blocks ${shown}: it can be had.`]
  }
  const lines = steps.flatMap(stepWords)
  if (isCircle) {
    return [
      ...lines,
      'This is a circle: each program waits for the next one, for ever.',
      `To break it: ${releaseCommand((steps.findLast((step) => !step.isAhead) ?? last).holder.resource)}`,
    ]
  }
  return [...lines, ...(last.isAhead ? [] : endWords(last))]
}

function stepWords({ holder, isAhead, others, waitsFor }: Step): readonly string[] {
  const name = writeResource(holder.resource)
  if (isAhead) return [`${name} is wanted first by ${whoWants(holder)}.`]
  return [
    `${name} is held by ${whoHas(holder)}${others > 0 ? `, and by ${others} more` : ''}.`,
    ...(waitsFor === undefined ? [] : [waitWords(holder, waitsFor)]),
  ]
}

function waitWords(holder: LockReport, wait: LockReport): string {
  const isOwn = keyOfSession(wait) === keyOfSession(holder)
  const who = isOwn ? `${whose(holder)} waits itself,` : `Its command, ${whose(wait)}, waits`
  const name = writeResource(wait.resource)
  return `  ${who} for ${wait.wanted}${rangeOf(wait)} on ${name} (${formatMillis(wait.forMs)} so far).`
}

function endWords({ holder, isConnected, isHidden }: Step): readonly string[] {
  const { orphan, resource } = holder
  if (orphan === true) return [`To free it: ${releaseCommand(resource)}`]
  if (isHidden) return [`  ${whose(holder)} waits for no lock that you may read.`]
  if (!isConnected) {
    const fate = holder.persistent === true ? 'becomes an orphan' : 'is free'
    return [
      `  Its session ${nameOfSession(holder)} has no connection any more.`,
      `The lock ${fate} within some seconds, unless the program connects again.`,
    ]
  }
  return [
    `  ${whose(holder)} waits for no lock: all others wait until it is done.`,
    `If it hangs: holdfast end-session ${nameOfSession(holder)}`,
  ]
}
