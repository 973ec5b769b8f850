import {
  CallRefusedError,
  type Cluster,
  ConnectError,
  type NodeStatus,
  SessionClosedError,
  type SessionReport,
} from '@holdfast/client'
import { sessionOf, type Wait } from '@holdfast/console/waits'
import { writeResource } from '@holdfast/lock-engine/script'
import { parseDuration } from '../io/duration.ts'
import { EXIT, ExitError, usageError } from '../io/exit-code.ts'
import { type Column, cutTable, fitTable } from '../io/fit-table.ts'
import { wrap } from '../io/fit-text.ts'
import { formatStatus } from '../io/format-status.ts'
import { writeBriefly } from '../io/lock-words.ts'
import { ENDLESS } from '../io/screen.ts'
import { formatMillis } from '../io/table.ts'
import { type Terminal, toJson } from '../io/terminal.ts'
import { delay } from '../io/timer.ts'
import { findLocks } from './find-locks.ts'
import { findSessions } from './find-sessions.ts'
import { blockerOf, circleWords, type Waits, waitsIfKnown } from './find-waits.ts'
import { addressOf } from './named-lock.ts'
import { busiestFirst, moreSessions, sessionTable } from './sessions.ts'
import { whose } from './show.ts'
import { membersOf, verdictOf } from './status.ts'

export interface WatchFlags {
  readonly every: string
  readonly once?: boolean
}

/** The state of the cluster at one moment. */
interface Look {
  readonly status: NodeStatus
  /** Absent while the waits are not known. */
  readonly waits: Waits | undefined
  readonly sessions: readonly SessionReport[]
}

/** How many waits have their blockers and counts in JSON. */
const DETAILED_MAX = 10
/** The height of one look in a pipe. */
const LINES = 24
/** The sessions keep so many lines, however many calls wait. */
const SESSION_LINES = 5
/** Each look asks all members for their sessions, so a shorter pause would keep them busy. */
const PAUSE_MS_MIN = 100
const CLEAR = '\u001b[H\u001b[2J\u001b[3J'

/** Shows the cluster again and again, until the operator ends it. */
export async function watch(
  cluster: Cluster,
  { every, once = false }: WatchFlags,
  terminal: Terminal,
): Promise<number> {
  const pauseMs = parseDuration('--every', every)
  if (pauseMs < PAUSE_MS_MIN)
    throw usageError(`--every ${every} must be at least ${PAUSE_MS_MIN}ms`)
  const clear = process.stdout.isTTY && !terminal.json && !once ? CLEAR : ''
  const show = async (): Promise<number> => {
    const seen = await look(cluster)
    terminal.print(terminal.json ? await inJson(cluster, seen) : clear + inTables(seen, terminal))
    return seen.status.trouble === undefined ? EXIT.ok : EXIT.unavailable
  }
  if (once) return await show()
  for (;;) {
    await show().catch((error: unknown) => {
      if (!isOutage(error)) throw error
      if (terminal.json) terminal.tell(error.message, { event: 'trouble' })
      else terminal.print(`${clear}Nothing can be shown now: ${error.message}`)
    })
    await delay(pauseMs)
  }
}

/** An operator watches most of all while nodes go and come, so that must not end the command. */
function isOutage(error: unknown): error is Error {
  if (ExitError.is(error)) return error.exitCode === EXIT.unavailable
  return ConnectError.is(error) || SessionClosedError.is(error) || CallRefusedError.is(error)
}

async function look(cluster: Cluster): Promise<Look> {
  const status = await cluster.status()
  const sessions = await findSessions(cluster)
  const waits = status.trouble === undefined ? await waitsIfKnown(cluster, sessions) : undefined
  return { status, waits, sessions }
}

/** The longest waits have their details. The details of all would cost a master too much. */
async function inJson(cluster: Cluster, { status, waits, sessions }: Look): Promise<string> {
  const calls = (waits?.waits ?? []).map(({ call }) => call)
  for (const [at, call] of calls.slice(0, DETAILED_MAX).entries()) {
    const filter = { resource: addressOf(call.resource), session: sessionOf(call), lock: call.lock }
    const [detailed] = await findLocks(cluster, { ...filter, details: true })
    if (detailed?.wanted !== undefined) calls[at] = detailed
  }
  return toJson({ status, waits: calls, sessions: busiestFirst(sessions), circles: waits?.circles })
}

const OF_PROGRAM = { widthMin: 14, keepsEnd: true }

const WAIT_COLUMNS: readonly Column<Wait>[] = [
  {
    heading: 'LONGEST WAITS',
    cell: ({ call }) => writeResource(call.resource),
    turn: 3,
    widthMin: 16,
    keepsEnd: true,
  },
  { heading: 'FOR', cell: ({ call }) => formatMillis(call.forMs) },
  { heading: 'MODE', cell: ({ call }) => call.wanted ?? '' },
  {
    heading: 'PROGRAM',
    cell: ({ call }) => whose(call),
    brief: ({ call }) => writeBriefly(call),
    ...OF_PROGRAM,
    turn: 1,
  },
  {
    heading: 'BLOCKED BY',
    cell: blockerOf,
    brief: ({ holders, behind }) => writeBriefly(holders[0] ?? behind ?? {}),
    ...OF_PROGRAM,
    turn: 2,
  },
]

/** The waits come first. When the screen is too small, the end of the look is left out. */
function inTables({ status, waits, sessions }: Look, terminal: Terminal): string {
  const { paint } = terminal
  const isWide = terminal.screen === ENDLESS
  const { columns, lines } = terminal.screen
  const screen = isWide || Number.isFinite(lines) ? terminal.screen : { columns, lines: LINES }
  const ofNodes = isWide
    ? [formatStatus(status, paint)]
    : [...verdictOf(status, waits, paint), membersOf(status)]
  const circles = (waits?.circles ?? []).slice(0, isWide ? undefined : 2).map(circleWords)
  const health = [...circles, ...ofNodes].flatMap((line) => wrap(line, screen))
  // Two lines are empty, and the cursor needs one.
  const room = screen.lines - health.length - 3
  const none = waits === undefined ? 'The waits are not known now.' : 'No program waits for a lock.'
  const all = waits?.waits.length ? fitTable(WAIT_COLUMNS, waits.waits, { screen, paint }) : [none]
  const more = (count: number): string => `${count} more waits: holdfast watch --wide`
  const ofWaits = cutTable(all, room - Math.min(SESSION_LINES, sessions.length + 1), more)
  const ofSessions = cutTable(
    sessionTable(sessions, { screen, paint }),
    room - ofWaits.length,
    moreSessions,
  )
  return [...ofWaits, '', ...health, '', ...ofSessions].slice(0, screen.lines - 1).join('\n')
}
