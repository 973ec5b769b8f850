/** Sends all statements of a transaction together with its COMMIT, so that no lock ever waits for this process. */
import type { Client, QueryArrayResult } from 'pg'

/** SQL without parameters, which multi-statement queries do not support. A query returns one JSON column. */
export type Statement = string

/** In a statement, the `secret` of its transaction. */
export const SECRET = "current_setting('holdfast.secret')"
/** Traces and pg_stat_activity show the SQL, so the secret goes ahead as a parameter. That takes no lock. */
const SET_SECRET = "SELECT FROM set_config('holdfast.secret', $1, true)"
/** Fails outside the transaction that has set the secret. Returns no row. */
const NEEDS_SECRET = `SELECT WHERE 1 / length(${SECRET}) < 0`

/** A statement whose text stays the same, but for some values. */
interface Template {
  readonly values: readonly (string | undefined)[]
  /** Takes SQL for each of the values. */
  text(values: readonly string[]): Statement
}

export interface Transaction {
  readonly operation: 'read' | 'write'
  readonly statements: readonly Statement[]
  readonly secret?: string | undefined
  /** The last statement of a write that is frequent. */
  readonly template?: Template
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
  let warning: string | undefined
  const onNotice = (notice: Notice): void => {
    if (isCancelledWait(notice)) warning = notice.message
  }
  client.on('notice', onNotice)
  const results = await send(client, transaction).finally(() => client.off('notice', onNotice))
  if (transaction.operation === 'write' && warning !== undefined) throw new Error(warning)
  return rowsOf(results)
}

type Results = Promise<QueryArrayResult<string[]>>

async function send(client: Client, transaction: Transaction): Results {
  const { operation, statements, secret, template } = transaction
  if (template && (await ownsBackend(client, transaction)))
    return await sendPrepared(client, transaction, template)
  const all = [...statements]
  if (template) all.push(template.text(template.values.map(literal)))
  if (operation === 'write') all.push(DURABLE)
  if (secret === undefined) return await commit(client, [opening(transaction), ...all])
  return await sendWithSecret(client, transaction, all)
}

/** Takes one round trip, if the driver has pipelines. Otherwise a slow path to the server would count three times. */
async function sendWithSecret(
  client: Client,
  transaction: Transaction,
  all: readonly Statement[],
  name?: string,
): Results {
  const begin = (): Promise<unknown> => client.query(opening(transaction))
  const setSecret = (): Promise<unknown> =>
    client.query({ name, text: SET_SECRET, values: [transaction.secret] })
  if (Object(client).pipeline !== true) {
    await begin()
    await setSecret()
    return await commit(client, all)
  }
  const { stream } = client.connection
  stream.cork()
  // If the opening fails, the transaction is aborted, or else the secret is gone.
  const sent = [begin(), setSecret(), commit(client, [NEEDS_SECRET, ...all])] as const
  stream.uncork()
  for (const end of await Promise.allSettled(sent)) if (end.status === 'rejected') throw end.reason
  return await sent[2]
}

function commit(client: Client, statements: readonly Statement[]): Results {
  return client.query<string[]>({ text: [...statements, 'COMMIT'].join(';\n'), ...AS_TEXT })
}

const isOwnBackend = new WeakMap<Client, boolean>()

/** False behind a pooler, which makes up the process id. Its backends change, and others use them, too. */
async function ownsBackend(client: Client, transaction: Transaction): Promise<boolean> {
  if (!isOwnBackend.has(client)) {
    const [pid] = rowsOf(await commit(client, [opening(transaction), 'SELECT pg_backend_pid()']))
    isOwnBackend.set(client, pid === Object(client).processID)
  }
  return isOwnBackend.get(client) === true
}

/** What each backend has prepared. The driver prepares `SET_SECRET`, and needs a new name after `DEALLOCATE`. */
const preparedOn = new WeakMap<Client, { readonly text: Statement; readonly name: string }>()
let preparations = 0

/**
 * `EXECUTE` shares one message with its COMMIT. The protocol's own prepared statements take several, and a network
 * that fails between them would leave a row locked beyond any timeout.
 */
async function sendPrepared(client: Client, transaction: Transaction, template: Template): Results {
  const { statements } = transaction
  const { values } = template
  const text = template.text(values.map((_, at) => `$${at + 1}`))
  if (preparedOn.get(client)?.text !== text) {
    preparedOn.delete(client)
    await commit(client, [
      opening(transaction),
      ...statements,
      'DEALLOCATE ALL',
      `PREPARE holdfast_write (${values.map(() => 'text')}) AS ${text}`,
      `PREPARE holdfast_durable AS ${DURABLE}`,
    ])
    preparedOn.set(client, { text, name: `holdfast_secret_${++preparations}` })
  }
  const all = [
    ...statements,
    // The plan must still be good when a small table has grown.
    'SET LOCAL enable_seqscan = off',
    `EXECUTE holdfast_write (${values.map(literal)})`,
    'EXECUTE holdfast_durable',
  ]
  return await sendWithSecret(client, transaction, all, preparedOn.get(client)?.name)
}

function rowsOf(results: Awaited<Results>): unknown[] {
  return [results].flat().flatMap(({ rows }) => rows.flat().map((json) => JSON.parse(json)))
}
