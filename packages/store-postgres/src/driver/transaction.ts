/** Sends all statements of a transaction together with its COMMIT, so that no lock ever waits for this process. */
import type { Client } from 'pg'

/** SQL without parameters, which multi-statement queries do not support. A query returns one JSON column. */
export type Statement = string

/** In a statement, the `secret` of its transaction. */
export const SECRET = "current_setting('holdfast.secret')"

export interface Transaction {
  readonly operation: 'read' | 'write'
  readonly statements: readonly Statement[]
  readonly secret?: string | undefined
  /** Replaces the default timeout of each statement. */
  readonly timeoutMs?: number
}

/** Server-side timeouts bound every wait. They come first: even parsing blocks on a locked table. */
function opening({ operation, timeoutMs }: Transaction): string {
  // A slow write must still succeed, because the members' leases depend on it.
  const limit = operation === 'write' ? '60s' : '5s'
  return `BEGIN ISOLATION LEVEL READ COMMITTED; SET LOCAL lock_timeout = '2s'; SET LOCAL statement_timeout = '${timeoutMs ?? limit}';
  SET LOCAL idle_in_transaction_session_timeout = '${limit}'`
}

/**
 * An operator may weaken `synchronous_commit` after the check, or hide warnings. This comes last, so that no
 * statement undoes it.
 */
const DURABLE = `SELECT FROM set_config('synchronous_commit',
  regexp_replace(current_setting('synchronous_commit'), '^(off|local|remote_write)$', 'on'), true) AS commit,
  set_config('client_min_messages', 'warning', true) AS messages`

type Notice = Partial<Record<'file' | 'message', string | undefined>>

/**
 * True for the warning that a commit has stopped waiting for its standby. Its code is that of most warnings, and its
 * text is translated, so only its source tells. The text counts where a proxy has removed the source.
 */
function isCancelledWait({ file, message = '' }: Notice): boolean {
  return file ? file.endsWith('syncrep.c') : /cancel.* synchronous replication/.test(message)
}

/** Bypasses the pool's type parsers. */
const AS_TEXT = { rowMode: 'array', types: { getTypeParser: () => String } } as const

/** Quotes a value, whatever `standard_conforming_strings` and the client's encoding are. */
export function literal(value: string | undefined): string {
  return value === undefined
    ? 'NULL'
    : `E'${value.replaceAll('\\', '\\134').replaceAll("'", "''")}'`
}

/**
 * Returns the rows of all statements. A write rejects if it was cancelled while waiting for its
 * standby. The server then reports success with a warning, although a failover would lose the write.
 */
export async function transact(client: Client, transaction: Transaction): Promise<unknown[]> {
  const { operation, statements, secret } = transaction
  const isWrite = operation === 'write'
  const all = [...statements, ...(isWrite ? [DURABLE] : []), 'COMMIT']
  if (secret === undefined) all.unshift(opening(transaction))
  else {
    // Traces and pg_stat_activity show the SQL, so the secret goes ahead as a parameter. That takes no lock.
    await client.query(opening(transaction))
    await client.query("SELECT FROM set_config('holdfast.secret', $1, true)", [secret])
  }
  let warning: string | undefined
  const onNotice = (notice: Notice): void => {
    if (isCancelledWait(notice)) warning = notice.message
  }
  client.on('notice', onNotice)
  const results = await client
    .query<string[]>({ text: all.join(';\n'), ...AS_TEXT })
    .finally(() => client.off('notice', onNotice))
  if (isWrite && warning !== undefined) throw new Error(warning)
  return [results].flat().flatMap(({ rows }) => rows.flat().map((json) => JSON.parse(json)))
}
