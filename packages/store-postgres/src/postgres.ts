import type { Store, StoreTimeline } from '@holdfast/store'
import { checkStoreOptions, portable } from '@holdfast/store/internal'
import { Connections } from './driver/connections.ts'
import { portableSettings } from './driver/portable.ts'
import { RowConnections } from './driver/row-connections.ts'
import { explain } from './errors.ts'
import { Records } from './records.ts'
import { type PostgresPool, readSettings } from './settings.ts'
import * as sql from './statements.ts'
import { Table } from './table.ts'
import { isUnsupported, Timelines } from './timeline.ts'

/** Where the record is kept. */
export interface PostgresOptions {
  /** The table, perhaps with its schema. Default: the parameter `table` of the URL, or else `holdfast`. */
  readonly table?: string
}

/**
 * A store in a pool's database, or at a `postgres://` URL. It uses only the pool's settings and opens its own
 * connection, so an application that exhausts its pool loses no lock. Throws `StoreSetupError`.
 */
export function postgres(database: PostgresPool | string, options: PostgresOptions = {}): Store {
  checkStoreOptions('postgres()', options, ['table'])
  const settings = readSettings(database)
  const connections = new Connections(settings)
  const rowConnections = new RowConnections(settings, connections)
  const tableName = options.table ?? settings.table ?? 'holdfast'
  const table = new Table(connections, settings, tableName)
  const records = new Records(table, connections, rowConnections)
  const timelines = new Timelines(connections)
  const timeline = async (signal: AbortSignal): Promise<StoreTimeline> => {
    if (table.place === undefined) throw new Error('the table is not known yet: call check first')
    return await timelines.read(table.place, signal).catch(fail)
  }
  const isWritten = async (
    write: Promise<sql.Answer>,
    wantedTimeline: string | undefined,
    signal: AbortSignal,
  ): Promise<boolean> => {
    try {
      return (await write).isWritten === true
    } catch (error) {
      // The comparison throws if the server has stopped exposing its timeline.
      const mayDiffer = wantedTimeline !== undefined && isUnsupported(error)
      return mayDiffer && (await timeline(signal)).id !== wantedTimeline ? false : fail(error)
    }
  }
  const store: Store = {
    description: settings.description,
    host: settings.host,
    place: () =>
      table.place && `${settings.server}/${table.place.database}?table=${table.place.name}`,
    check: async (cluster, signal) => void (await table.check(cluster, true, signal).catch(fail)),
    read: async (cluster, signal) =>
      (await records.onRecord(cluster, signal).catch(fail)).records?.[0],
    timeline,
    swap: (cluster, expected, next, signal) =>
      isWritten(records.onRecord(cluster, signal, { ...next, expected }), next.timeline, signal),
    async readRows(name, { from, to }, signal) {
      const read = records.onRows(name, (at) => sql.readRows(at, name, from, to), signal)
      const answer = await read.catch(fail)
      return { record: answer.records?.[0], rows: answer.rows ?? [] }
    },
    swapRows(name, expected, next, signal) {
      const swap = { ...next, expected }
      const write = records.onRows(name, (at) => sql.swapRows(at, name, swap, next.rows), signal)
      return isWritten(write, next.timeline, signal)
    },
    async close() {
      connections.close()
      rowConnections.close()
    },
  }
  const copy = portableSettings(database, settings, tableName, () => table.place)
  return portable(store, copy)
}

function fail(error: unknown): never {
  throw explain(error)
}
