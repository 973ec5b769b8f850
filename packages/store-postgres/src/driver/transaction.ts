/** Sends a whole transaction in one round trip, so that no lock ever waits for this process. */
import type { Client, Connection } from 'pg'

/** SQL and its parameters. A query gives one column of JSON. */
export type Statement = readonly [text: string, ...values: (string | null)[]]

/** The server ends every wait by itself. These come first, because even parsing a statement waits for a locked table. */
const OPENING: readonly Statement[] = [
  ['BEGIN ISOLATION LEVEL READ COMMITTED'],
  ["SET LOCAL lock_timeout = '2s'"],
  ["SET LOCAL statement_timeout = '5s'"],
  ['SET LOCAL client_min_messages = warning'],
]

/** An operator may weaken the commit after the check. This comes last, so that no statement undoes it. */
const DURABLE: Statement = [
  `SELECT FROM set_config('synchronous_commit',
    regexp_replace(current_setting('synchronous_commit'), '^(off|local|remote_write)$', 'on'), true)`,
]

/**
 * Gives the rows of all statements. A write rejects at a warning. A server that waits for its standby answers a cancel
 * with success and a warning, although a failover would lose the write.
 */
export async function transact(
  client: Client,
  statements: readonly Statement[],
  isWrite: boolean,
): Promise<unknown[]> {
  let warning: string | undefined
  const onNotice = (notice: Partial<Record<'code' | 'message', string | undefined>>): void => {
    if (notice.code === '01000') warning = notice.message
  }
  client.on('notice', onNotice)
  const all = [...OPENING, ...statements, ...(isWrite ? [DURABLE] : []), ['COMMIT'] as const]
  const rows = await send(client, all).finally(() => client.off('notice', onNotice))
  if (isWrite && warning !== undefined) throw new Error(warning)
  return rows.map((row) => JSON.parse(row))
}

/** Values travel as parameters, so the secret shows in no view of running statements. A pool's type parsers have no say. */
function send(client: Client, statements: readonly Statement[]): Promise<string[]> {
  const rows: string[] = []
  const submit = (connection: Connection): void => {
    connection.stream.cork?.()
    for (const [text, ...values] of statements) {
      connection.parse({ name: '', text, types: [] }, true)
      connection.bind({ values }, true)
      connection.execute({}, true)
    }
    connection.sync()
    connection.stream.uncork?.()
  }
  return new Promise((resolve, reject) => {
    client.query({
      submit,
      handleDataRow: ({ fields }: { readonly fields: string[] }) => rows.push(...fields),
      handleCommandComplete: () => undefined,
      handleError: reject,
      handleReadyForQuery: () => resolve(rows),
    })
  })
}
