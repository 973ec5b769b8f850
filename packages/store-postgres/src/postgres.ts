import { type Store, type StoredRecord, StoreSetupError, type StoreTimeline } from '@holdfast/store'
import { portable } from '@holdfast/store/internal'
import { OPEN_TO, TABLE_DEFECT } from './catalog.ts'
import { Connections } from './driver/connections.ts'
import { portableSettings } from './driver/portable.ts'
import { literal, SECRET, type Statement } from './driver/transaction.ts'
import { explain, keyError } from './errors.ts'
import { type PostgresPool, readSettings } from './settings.ts'
import { Table } from './table.ts'
import { isUnsupported, TIMELINE_ID, Timelines } from './timeline.ts'

/** Where the record is kept. */
export interface PostgresOptions {
  /** The table, perhaps with its schema. Default: the parameter `table` of the URL, or else `holdfast`. */
  readonly table?: string
}

interface Answer {
  readonly isFit: boolean
  readonly openTo: string | null
  readonly records: readonly StoredRecord[] | null
  readonly isWritten: boolean
}

interface Swap extends StoredRecord {
  readonly expected: string | undefined
}

/** A second writer waits for the first, and then compares the stamp again. */
function changeOf(table: string, cluster: string, { expected, stamp, timeline }: Swap): string {
  const isOnTimeline = timeline === undefined ? 'true' : `${TIMELINE_ID} = ${literal(timeline)}`
  const mayWrite = `(SELECT yes AND ${isOnTimeline} FROM fit AS c)`
  return expected === undefined
    ? `INSERT INTO ${table} (cluster, stamp, record, written)
      SELECT ${literal(cluster)}, ${literal(stamp)}, ${SECRET}, now() WHERE ${mayWrite} ON CONFLICT DO NOTHING`
    : `UPDATE ${table} SET stamp = ${literal(stamp)}, record = ${SECRET}, written = now()
      WHERE cluster = ${literal(cluster)} AND stamp = ${literal(expected)} AND ${mayWrite}`
}

/**
 * One statement both validates and uses the table, so no restore can intervene. The cast from text resolves
 * the table at execution time, when it is locked.
 */
function statementOf(table: string, cluster: string, swap: Swap | undefined): Statement {
  const fit = `fit AS (SELECT oid, ${TABLE_DEFECT} IS NULL AS yes, ${OPEN_TO} AS roles
    FROM pg_class AS c WHERE oid = ${literal(table)}::text::regclass)`
  const done = swap === undefined ? '' : `, done AS (${changeOf(table, cluster, swap)} RETURNING 1)`
  const result =
    swap === undefined
      ? `'records', (SELECT json_agg(it) FROM (SELECT stamp, record AS text FROM ${table} WHERE cluster = ${literal(cluster)}) AS it)`
      : "'isWritten', (SELECT count(*) = 1 FROM done)"
  return `WITH ${fit}${done} SELECT json_build_object('isFit', (SELECT yes FROM fit), 'openTo', (SELECT roles FROM fit), ${result})`
}

/**
 * A store in a pool's database, or at a `postgres://` URL. It uses only the pool's settings and opens its own
 * connection, so an application that exhausts its pool loses no lock. Throws `StoreSetupError`.
 */
export function postgres(database: PostgresPool | string, options: PostgresOptions = {}): Store {
  const settings = readSettings(database)
  const connections = new Connections(settings)
  const tableName = options.table ?? settings.table ?? 'holdfast'
  const table = new Table(connections, settings, tableName)
  /** The clusters whose record this store has held. Writing such a record back is not a bootstrap. */
  const seen = new Set<string>()
  const execute = async (cluster: string, signal: AbortSignal, swap?: Swap): Promise<Answer> => {
    const place = table.checkedLocation ?? (await table.check(cluster, false, signal))
    const { name, opening } = place
    if (swap && swap.expected === undefined && !seen.has(cluster))
      await table.confirm(cluster, place, signal)
    const statements = [...opening, statementOf(name, cluster, swap)]
    const task = swap ? 'write' : 'read'
    const [answer] = await connections.run<Answer>(task, statements, signal, swap?.text)
    if ((answer?.records?.length ?? 0) > 1)
      throw new StoreSetupError(keyError(name, `REINDEX TABLE ${name}`))
    if (answer?.isWritten || answer?.records) seen.add(cluster)
    if (answer?.isFit) {
      table.warnIfOpen(name, answer.openTo)
      return answer
    }
    await table.check(cluster, false, signal)
    throw new Error(`the table ${name} was not fit for a moment: try again`)
  }
  const timelines = new Timelines(connections)
  const timeline = async (signal: AbortSignal): Promise<StoreTimeline> => {
    if (table.place === undefined) throw new Error('the table is not known yet: call check first')
    return await timelines.read(table.place, signal).catch(fail)
  }
  const store: Store = {
    description: settings.description,
    host: settings.host,
    place: () =>
      table.place && `${settings.server}/${table.place.database}?table=${table.place.name}`,
    check: async (cluster, signal) => void (await table.check(cluster, true, signal).catch(fail)),
    read: async (cluster, signal) => (await execute(cluster, signal).catch(fail)).records?.[0],
    timeline,
    async swap(cluster, expected, next, signal) {
      try {
        return (await execute(cluster, signal, { ...next, expected })).isWritten
      } catch (error) {
        // The comparison throws if the server has stopped exposing its timeline.
        const mayDiffer = next.timeline !== undefined && isUnsupported(error)
        return mayDiffer && (await timeline(signal)).id !== next.timeline ? false : fail(error)
      }
    },
    close: async () => connections.close(),
  }
  const copy = portableSettings(database, settings, tableName, () => table.place)
  return portable(store, copy)
}

function fail(error: unknown): never {
  throw explain(error)
}
