/** `holdfast watch`: periodically shows the cluster's health, contended locks and busiest sessions. */
import {
  CallRefusedError,
  type Cluster,
  ConnectError,
  type NodeStatus,
  SessionClosedError,
  type SessionReport,
} from '@holdfast/client'
import { busiestFirst, type Survey, sessionOf } from '@holdfast/console/internal'
import { parseDuration } from '../../io/duration.ts'
import { EXIT, ExitError, usageError } from '../../io/exit-code.ts'
import { cutTable, fitTable, heightOf } from '../../io/fit-table.ts'
import { wrap } from '../../io/fit-text.ts'
import { formatStatus } from '../../io/format-status.ts'
import { ENDLESS } from '../../io/screen.ts'
import { type Terminal, toJson } from '../../io/terminal.ts'
import { delay } from '../../io/timer.ts'
import { findLocks } from '../queries/find-locks.ts'
import { readSessions } from '../queries/find-sessions.ts'
import { CONTENDED_MAX, describeCycles, readWaits, waitsIfKnown } from '../queries/find-waits.ts'
import { addressOf } from '../queries/named-lock.ts'
import { moreSessions, sessionTable } from './sessions.ts'
import { membersOf, verdictOf } from './status.ts'
import { moreLocks, SUMMARY_COLUMNS, summariesInJson } from './summary-table.ts'

export interface WatchFlags {
  readonly interval: string
  readonly once?: boolean
}

/** The state of the cluster at one moment. */
interface Snapshot {
  readonly status: NodeStatus
  /** Absent while the waits are not known. */
  readonly waits: Survey | undefined
  readonly sessions: readonly SessionReport[]
}

/** How many waits have their blockers and counts in JSON. */
const DETAILED_MAX = 10
/** The height of one snapshot when the output is piped. */
const LINES = 24
/** Lines reserved for the sessions, however many calls wait. */
const SESSION_LINES = 5
/** Each refresh queries all members for their sessions, so a shorter interval would keep them busy. */
const PAUSE_MS_MIN = 100
const CLEAR = '\u001b[H\u001b[2J\u001b[3J'

/** Shows the cluster periodically until interrupted. */
export async function watch(
  cluster: Cluster,
  { interval, once = false }: WatchFlags,
  terminal: Terminal,
): Promise<number> {
  const pauseMs = parseDuration('--interval', interval)
  if (pauseMs < PAUSE_MS_MIN)
    throw usageError(`--interval ${interval} must be at least ${PAUSE_MS_MIN}ms`)
  const clear = process.stdout.isTTY && !terminal.json && !once ? CLEAR : ''
  // The JSON has every waiting call.
  const first = terminal.json ? CONTENDED_MAX : undefined
  const show = async (): Promise<number> => {
    // A wait cycle that is still too recent appears in the next refresh.
    const seen = await takeSnapshot(cluster, once ? waitsIfKnown : readWaits, first)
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

/** Operators watch mostly while nodes fail and rejoin, so an outage must not end the command. */
function isOutage(error: unknown): error is Error {
  if (ExitError.is(error)) return error.exitCode === EXIT.unavailable
  return ConnectError.is(error) || SessionClosedError.is(error) || CallRefusedError.is(error)
}

async function takeSnapshot(
  cluster: Cluster,
  read: typeof readWaits,
  first?: number,
): Promise<Snapshot> {
  const status = await cluster.status()
  const { known: sessions, isPartial } = await readSessions(cluster)
  const waits =
    status.trouble === undefined && !isPartial ? await read(cluster, sessions, first) : undefined
  return { status, waits, sessions }
}

/** The longest waits have their details. The details of all would cost a master too much. */
async function inJson(cluster: Cluster, { status, waits, sessions }: Snapshot): Promise<string> {
  const calls = (waits?.waits ?? []).map(({ call }) => call)
  for (const [at, call] of calls.slice(0, DETAILED_MAX).entries()) {
    const filter = { resource: addressOf(call.resource), session: sessionOf(call), lock: call.lock }
    const [detailed] = await findLocks(cluster, { ...filter, details: true })
    if (detailed?.wanted !== undefined) calls[at] = detailed
  }
  const found = waits && { circles: waits.circles, contended: summariesInJson(waits) }
  return toJson({
    status,
    waits: calls,
    sessions: busiestFirst(sessions),
    ...(found ?? { partial: true }),
  })
}

/** Waits come first. The output is truncated if the screen is too small. */
function inTables({ status, waits, sessions }: Snapshot, terminal: Terminal): string {
  const { paint } = terminal
  const isWide = terminal.screen === ENDLESS
  const { columns, lines } = terminal.screen
  const screen = isWide || Number.isFinite(lines) ? terminal.screen : { columns, lines: LINES }
  const ofNodes = isWide
    ? [formatStatus(status, paint)]
    : [...verdictOf(status, waits, paint), membersOf(status)]
  const circles = waits === undefined ? [] : describeCycles(waits, isWide ? Infinity : 2)
  const health = [...circles, ...ofNodes].flatMap((line) => wrap(line, screen))
  // Two lines are empty, and the cursor needs one.
  const freeLines = screen.lines - health.length - 3
  const none = waits === undefined ? 'The waits are not known now.' : 'No program waits for a lock.'
  const locks = waits?.contended ?? []
  const all = locks.length > 0 ? fitTable(SUMMARY_COLUMNS, locks, { screen, paint }) : [none]
  const ofWaits = cutTable(all, freeLines - Math.min(SESSION_LINES, sessions.length + 1), moreLocks)
  const ofSessions = cutTable(
    sessionTable(sessions, { screen, paint }),
    freeLines - heightOf(ofWaits),
    moreSessions,
  )
  const text = [...ofWaits, '', ...health, '', ...ofSessions].join('\n')
  return text
    .split('\n')
    .slice(0, screen.lines - 1)
    .join('\n')
}
