import type { Cluster, LockReport, SessionReport } from '@holdfast/client'
import { EXIT } from '../exit-code.ts'
import { releaseCommand, writeResource } from '../lock-words.ts'
import { formatMillis } from '../table.ts'
import { type Terminal, toJson } from '../terminal.ts'
import { findLocks, locksOn, type NamedLock } from './find-locks.ts'
import { findSessions, sessionId } from './find-sessions.ts'
import { idOf } from './locks-table.ts'
import { runsInside } from './run-name.ts'
import { whoHas, whose } from './show.ts'

/** A step of the explanation: a lock that blocks the last one, and the lock that its session waits for. */
interface Step {
  readonly holder: LockReport
  /** How many other locks on the same name also block it. */
  readonly others: number
  /** False for an orphan, and for a lock whose session has no connection any more. */
  readonly isConnected: boolean
  readonly waitsFor?: LockReport
}

/** How many steps are followed. */
const STEPS_MAX = 32

/**
 * Explains why a lock cannot be granted: which program has it, and which lock that program waits for, to the
 * end.
 */
export async function why(cluster: Cluster, named: NamedLock, terminal: Terminal): Promise<number> {
  const { steps, isCircle } = await followFrom(cluster, await locksOn(cluster, named, terminal))
  if (terminal.json) terminal.print(toJson({ steps, isCircle }))
  else terminal.print(inWords(steps, isCircle, named).join('\n'))
  return EXIT.ok
}

async function followFrom(
  cluster: Cluster,
  locks: readonly LockReport[],
): Promise<{ readonly steps: readonly Step[]; readonly isCircle: boolean }> {
  const steps: Step[] = []
  const sessions = await findSessions(cluster)
  const seen = new Set<string>()
  let inTheWay = firstInTheWay(locks)
  while (inTheWay !== undefined && steps.length < STEPS_MAX) {
    const { holder, others } = inTheWay
    const session = sessionId(holder)
    if (seen.has(session)) return { steps, isCircle: true }
    seen.add(session)
    const isConnected = holder.orphan !== true && sessions.some((one) => sessionId(one) === session)
    const waitsFor = isConnected ? await longestWaitOf(cluster, holder, sessions) : undefined
    steps.push({ holder, others, isConnected, ...(waitsFor === undefined ? {} : { waitsFor }) })
    inTheWay = waitsFor && (await inTheWayOf(cluster, waitsFor))
  }
  return { steps, isCircle: false }
}

/** The longest wait of the holder's session. A `holdfast run` also waits when a run inside of it does. */
async function longestWaitOf(
  cluster: Cluster,
  holder: LockReport,
  sessions: readonly SessionReport[],
): Promise<LockReport | undefined> {
  const inside = holder.program === undefined ? [] : runsInside(holder.program, sessions)
  const locks = await Promise.all(
    [holder, ...inside.filter(({ waiting }) => waiting > 0)].map(({ node, session }) =>
      findLocks(cluster, { session: `${node}/${session}`, details: true }),
    ),
  )
  return longest(locks.flat().filter(({ queue }) => queue !== 'granted'))
}

interface InTheWay {
  readonly holder: LockReport
  readonly others: number
}

/** The lock that blocks the longest wait. Without waiting requests, the oldest lock above NL. */
function firstInTheWay(locks: readonly LockReport[]): InTheWay | undefined {
  const waiter = longest(locks.filter(({ queue }) => queue !== 'granted'))
  const holders = locks.filter(({ granted }) => granted !== undefined && granted !== 'NL')
  const ids = waiter?.blockedBy?.map(idOf)
  const blocking = ids === undefined ? holders : holders.filter((one) => ids.includes(idOf(one)))
  const holder = longest(blocking)
  return holder && { holder, others: blocking.length - 1 }
}

async function inTheWayOf(cluster: Cluster, waiter: LockReport): Promise<InTheWay | undefined> {
  const [first] = waiter.blockedBy ?? []
  if (first === undefined) return undefined
  const session = sessionId(first)
  const [holder] = await findLocks(cluster, { session, lock: first.lock, details: true })
  return holder && { holder, others: (waiter.blockedBy?.length ?? 1) - 1 }
}

function longest(locks: readonly LockReport[]): LockReport | undefined {
  return locks.toSorted((a, b) => b.forMs - a.forMs)[0]
}

function inWords(
  steps: readonly Step[],
  isCircle: boolean,
  { names, space }: NamedLock,
): readonly string[] {
  const [first] = steps
  const last = steps.at(-1)
  if (first === undefined || last === undefined) {
    return [`Nothing blocks ${space}/${names.join(' > ')}: it can be had.`]
  }
  const lines = steps.flatMap(({ holder, others, waitsFor }) => [
    `${writeResource(holder.resource)} is held by ${whoHas(holder)}${others > 0 ? `, and by ${others} more` : ''}.`,
    ...(waitsFor === undefined ? [] : [waitWords(holder, waitsFor)]),
  ])
  if (isCircle) {
    return [
      ...lines,
      'This is a circle: each program waits for the next one, for ever.',
      `To break it: ${releaseCommand(last.holder.resource)}`,
    ]
  }
  return [...lines, ...endWords(last)]
}

function waitWords(holder: LockReport, wait: LockReport): string {
  const isOwn = wait.node === holder.node && wait.session === holder.session
  const who = isOwn ? `${whose(holder)} waits itself,` : `Its command, ${whose(wait)}, waits`
  const name = writeResource(wait.resource)
  return `  ${who} for ${wait.wanted} on ${name} (${formatMillis(wait.forMs)} so far).`
}

function endWords({ holder, isConnected }: Step): readonly string[] {
  const { node, session, orphan, resource } = holder
  if (orphan === true) return [`To free it: ${releaseCommand(resource)}`]
  if (!isConnected) {
    const fate = holder.persistent === true ? 'becomes an orphan' : 'is free'
    return [
      `  Its session ${sessionId(holder)} has no connection any more.`,
      `The lock ${fate} within some seconds, unless the program connects again.`,
    ]
  }
  return [
    `  ${whose(holder)} waits for no lock: all others wait until it is done.`,
    `If it hangs: holdfast end-session ${node}/${session}`,
  ]
}
