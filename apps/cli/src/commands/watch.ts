import {
  CallRefusedError,
  type Cluster,
  ConnectError,
  type LockReport,
  type NodeStatus,
  SessionClosedError,
  type SessionReport,
} from '@holdfast/client'
import { writeResource } from '@holdfast/lock-engine/script'
import { parseDuration } from '../io/duration.ts'
import { EXIT, ExitError, usageError } from '../io/exit-code.ts'
import { formatStatus } from '../io/format-status.ts'
import { formatMillis, formatTable } from '../io/table.ts'
import { type Terminal, toJson } from '../io/terminal.ts'
import { delay } from '../io/timer.ts'
import { findLocks } from './find-locks.ts'
import { findSessions } from './find-sessions.ts'
import { sessionTable } from './sessions.ts'
import { whose } from './show.ts'

export interface WatchFlags {
  readonly every: string
  readonly once?: boolean
}

/** The state of the cluster at one moment. */
interface Look {
  readonly status: NodeStatus
  /** The requests that have waited longest. */
  readonly waits: readonly LockReport[]
  /** The sessions with the most locks. */
  readonly sessions: readonly SessionReport[]
}

const ROWS_MAX = 10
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
    terminal.print(terminal.json ? toJson(seen) : clear + inTables(seen, terminal))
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
  const isWaiting = status.trouble === undefined && sessions.some(({ waiting }) => waiting > 0)
  const locks = isWaiting ? await findLocks(cluster, { details: true }) : []
  return {
    status,
    waits: locks
      .filter(({ queue }) => queue !== 'granted')
      .toSorted((a, b) => b.forMs - a.forMs)
      .slice(0, ROWS_MAX),
    sessions: sessions
      .toSorted((a, b) => b.waiting - a.waiting || b.held - a.held)
      .slice(0, ROWS_MAX),
  }
}

function inTables({ status, waits, sessions }: Look, terminal: Terminal): string {
  const { paint } = terminal
  const headings = ['LONGEST WAITS', 'FOR', 'MODE', 'PROGRAM', 'HELD BY']
  const rows = waits.map((lock) => [
    writeResource(lock.resource),
    formatMillis(lock.forMs),
    lock.wanted ?? '',
    whose(lock),
    (lock.blockedBy ?? []).slice(0, 1).map(whose).join(''),
  ])
  const none = status.trouble ? 'The waits are not known now.' : 'No program waits for a lock.'
  return [
    formatStatus(status, paint),
    rows.length === 0 ? none : formatTable(headings, rows, paint.bold),
    sessionTable(sessions, terminal).join('\n'),
  ].join('\n\n')
}
