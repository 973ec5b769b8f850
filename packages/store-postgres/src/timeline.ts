/**
 * Identifies the table's write history (timeline), to detect failovers and restores. By default every role
 * may call the functions used here.
 */
import type { StoreTimeline } from '@holdfast/store'
import type { Connections } from './driver/connections.ts'
import { literal, type Statement } from './driver/transaction.ts'
import { codeOf, fsyncError, refuse } from './errors.ts'
import type { TableLocation } from './table.ts'

/** The name of a WAL file begins with its timeline. `pg_control_checkpoint()` shows a promotion only minutes later. */
const WAL_TIMELINE = `CASE WHEN NOT pg_is_in_recovery()
  THEN ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int END`

/** The timeline's id for the relation `c`, or null on a standby. A restore gives a table a new oid, but VACUUM FULL does not. */
export const TIMELINE_ID: string = `(SELECT system_identifier FROM pg_control_system()) || '-' || ${WAL_TIMELINE}
  || '-' || (SELECT oid FROM pg_database WHERE datname = current_database()) || '-' || c.oid`

/**
 * No function gives the time of the promotion. These come after it: a start without recovery, a checkpoint on this timeline
 * (in whole seconds), and the start of the WAL writer, which only privileged roles see.
 */
const FAILOVER_AGE_MS = `SELECT to_json(greatest(0, floor(1000 * extract(epoch FROM now() - least(
  CASE WHEN pg_last_wal_replay_lsn() IS NULL THEN pg_postmaster_start_time() END,
  (SELECT checkpoint_time + interval '1 s' FROM pg_control_checkpoint() WHERE timeline_id = ${WAL_TIMELINE}),
  (SELECT max(backend_start) FROM pg_stat_activity WHERE backend_type = 'walwriter'))))))`

const UNREADABLE =
  'the server does not show its timeline, so a failover that loses writes would go unnoticed: fail over only to a synchronous standby, or within one Aurora cluster'
const FORBIDDEN = `${UNREADABLE}, or allow pg_control_system, pg_current_wal_lsn and pg_walfile_name`
/** Each refused statement costs a connection, and a line in the server's log. */
const RETRY_S = 60

interface Row {
  readonly id: string | null
  readonly wal: number | null
  readonly syncs: boolean
  readonly standbys: string
}

export class Timelines {
  readonly #connections: Connections
  readonly #refusals = new Map<Statement, { readonly code: string; readonly retryAtS: number }>()
  readonly #hasWorked = new Set<Statement>()

  constructor(connections: Connections) {
    this.#connections = connections
  }

  async read(place: TableLocation, signal: AbortSignal): Promise<StoreTimeline> {
    const statement = `SELECT json_build_object('id', ${TIMELINE_ID}, 'wal', ${WAL_TIMELINE},
      'syncs', current_setting('fsync')::bool, 'standbys', current_setting('synchronous_standby_names'))
      FROM pg_class AS c WHERE oid = to_regclass(${literal(place.name)})`
    const rows = await this.#tryRun<Row>(place, statement, signal)
    // A partial id would not work: roles with different privileges would disagree on it.
    if (rows === undefined)
      return { warning: this.#refusals.get(statement)?.code === '42501' ? FORBIDDEN : UNREADABLE }
    const row =
      rows[0] ?? refuse(`the table ${place.name} is missing: start a node, which makes it`)
    // With a warning, a standby would pass for a store without timelines.
    if (row.id === null) return {}
    const timeline = { id: row.id, warning: fsyncError(row.syncs, row.standbys) }
    if (row.wal === 1) return timeline
    const [failoverAgeMs = 0] = (await this.#tryRun<number>(place, FAILOVER_AGE_MS, signal)) ?? []
    return { ...timeline, failoverAgeMs }
  }

  /**
   * Returns `undefined` if the server lacks or forbids a function. An outage must not be mistaken for that,
   * and rejects.
   */
  async #tryRun<Result>(
    { opening }: TableLocation,
    statement: Statement,
    signal: AbortSignal,
  ): Promise<Result[] | undefined> {
    signal.throwIfAborted()
    if (process.uptime() < (this.#refusals.get(statement)?.retryAtS ?? 0)) return undefined
    try {
      const rows = await this.#connections.run<Result>('read', [...opening, statement], signal)
      this.#hasWorked.add(statement)
      return rows
    } catch (error) {
      // A transient error must not disable the protection. Once a statement has worked, only a revoked
      // privilege or a missing function does.
      const isTransient = this.#hasWorked.has(statement) && !/42501|42883/.test(codeOf(error))
      if (isTransient || !isUnsupported(error)) throw error
      this.#refusals.set(statement, { code: codeOf(error), retryAtS: process.uptime() + RETRY_S })
      return undefined
    }
  }
}

/** A refused login, and a pooler that has lost its server, have some of these codes too, but as FATAL. */
export function isUnsupported(error: unknown): boolean {
  return /^(0A|22|42|55000|58P01|XX000)/.test(codeOf(error)) && Object(error).severity !== 'FATAL'
}
