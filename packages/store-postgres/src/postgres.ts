import { type Store, type StoredRecord, StoreSetupError } from '@holdfast/store'
import { FAULT, RIGHTS } from './catalog.ts'
import { Connections } from './driver/connections.ts'
import { explain, keyFault } from './faults.ts'
import { type PostgresPool, readSettings } from './settings.ts'
import { Table } from './table.ts'

/** Where the record is kept. */
export interface PostgresOptions {
  /** The table, perhaps with its schema. Default: the parameter `table` of the URL, or else `holdfast`. */
  readonly table?: string
}

interface Answer {
  readonly isFit: boolean
  readonly rights: string | null
  readonly records: readonly StoredRecord[] | null
  readonly isWritten: boolean
}

type Change = (table: string) => string

const insert: Change = (table) => `INSERT INTO ${table} (cluster, stamp, record, written)
  SELECT $2, $3, $4, now() FROM fit WHERE yes ON CONFLICT DO NOTHING`
/** A second writer waits for the first, and then compares the stamp again. */
const update: Change = (table) => `UPDATE ${table} SET stamp = $3, record = $4, written = now()
  WHERE cluster = $2 AND stamp = $5 AND (SELECT yes FROM fit)`

/** One statement judges the table and uses it, so no restore can come in between. */
function statementOf(table: string, change: Change | undefined): string {
  const fit = `fit AS (SELECT ${FAULT} IS NULL AS yes, ${RIGHTS} AS rights FROM pg_class AS c WHERE oid = $1::text::regclass)`
  const done = change === undefined ? '' : `, done AS (${change(table)} RETURNING 1)`
  const result =
    change === undefined
      ? `'records', (SELECT json_agg(it) FROM (SELECT stamp, record AS text FROM ${table} WHERE cluster = $2::text) AS it)`
      : "'isWritten', (SELECT count(*) = 1 FROM done)"
  return `WITH ${fit}${done} SELECT json_build_object('isFit', (SELECT yes FROM fit), 'rights', (SELECT rights FROM fit), ${result})`
}

/**
 * A store in the database of a pool, or at a `postgres://` URL. It takes only the settings of a pool, and opens a
 * connection of its own. So a program that has used up its pool loses no lock. Throws `StoreSetupError`.
 */
export function postgres(database: PostgresPool | string, options: PostgresOptions = {}): Store {
  const settings = readSettings(database)
  const connections = new Connections(settings)
  const table = new Table(connections, settings, options.table ?? settings.table ?? 'holdfast')
  /** The clusters whose record this store has had. To put such a record back founds nothing. */
  const seen = new Set<string>()
  const ask = async (
    change: Change | undefined,
    values: readonly [cluster: string, ...string[]],
    signal: AbortSignal,
  ): Promise<Answer> => {
    const place = table.checkedPlace ?? (await table.check(values[0], false, signal))
    const { name, opening } = place
    if (change === insert && !seen.has(values[0])) await table.confirm(values[0], place, signal)
    const statements = [...opening, [statementOf(name, change), name, ...values] as const]
    const [answer] = await connections.run<Answer>(change ? 'write' : 'read', statements, signal)
    if ((answer?.records?.length ?? 0) > 1)
      throw new StoreSetupError(keyFault(name, `REINDEX TABLE ${name}`))
    if (answer?.isWritten || answer?.records) seen.add(values[0])
    if (answer?.isFit) {
      void table.grants.inspect(place, answer.rights)
      return answer
    }
    await table.check(values[0], false, signal)
    throw new Error(`the table ${name} was not fit for a moment: try again`)
  }
  return {
    description: settings.description,
    host: settings.host,
    place: () =>
      table.place && `${settings.server}/${table.place.database}?table=${table.place.name}`,
    check: async (cluster, signal) => void (await table.check(cluster, true, signal).catch(fail)),
    async read(cluster, signal) {
      const { records } = await ask(undefined, [cluster], signal).catch(fail)
      return records?.[0]
    },
    async swap(cluster, expected, { stamp, text }, signal) {
      const [change, more] = expected === undefined ? [insert, []] : [update, [expected]]
      const { isWritten } = await ask(change, [cluster, stamp, text, ...more], signal).catch(fail)
      return isWritten
    },
    noteStart: (incarnation, signal) => table.grants.noteStart(incarnation, signal),
    async close() {
      table.grants.close()
      connections.close()
    },
  }
}

function fail(error: unknown): never {
  throw explain(error)
}
