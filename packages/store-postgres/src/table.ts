/** Finds or creates the store's table, and rejects an unsuitable one. */
import { StoreSetupError } from '@holdfast/store'
import type { CatalogSnapshot, Row } from './catalog.ts'
import * as catalog from './catalog.ts'
import type { Connections } from './driver/connections.ts'
import type { Statement } from './driver/transaction.ts'
import {
  ambiguousTableError,
  codeOf,
  keyError,
  missingTableError,
  refuse,
  rivalTableError,
  serverError,
  tableError,
} from './errors.ts'
import type { Settings } from './settings.ts'
import { type Choice, choose, type Inspection, isUsable, tableIn } from './table-choice.ts'

const NAME = /^(?:(?:([a-z_]\w{0,62})|"((?:[^"\0]|"")+)")\.)?([a-z_]\w{0,62})$/i
const MAY_NOT_MAKE = ['42501', '3F000']
/**
 * How long to wait before recreating a missing table. A restore drops the table and creates it later, and
 * fails if a node did so first. The waits are bounded, because someone may leave psql open.
 */
const GRACE_S = { withPsql: 30, otherwise: 3 }

/** Where the table was first found. Later changes of `search_path` do not affect it. */
export interface TableLocation {
  readonly database: string
  readonly schema: string
  /** With the schema, and quoted for SQL. */
  readonly name: string
  /**
   * A recreated table gets the identifying comment only if it had one, or the next node might choose another
   * table.
   */
  readonly isMarked: boolean
  /** The role that a hook of the pool has set, quoted for SQL. */
  readonly role: string | undefined
  /** See `setupOf`. */
  readonly setup: string | undefined
  /** The statements that each transaction begins with. */
  readonly opening: readonly Statement[]
}

export class Table {
  readonly #connections: Connections
  readonly #settings: Settings
  readonly #bareName: string
  /** The schema in the option `table`. */
  readonly #schema: string | undefined
  #location: TableLocation | undefined
  #missedAtS: number | undefined

  constructor(connections: Connections, settings: Settings, table: string) {
    const [, plain, quoted, name] =
      NAME.exec(table) ??
      refuse('table must be a plain name such as holdfast, or myschema.holdfast')
    this.#connections = connections
    this.#settings = settings
    this.#bareName = String(name).toLowerCase()
    this.#schema = plain?.toLowerCase() ?? quoted?.replaceAll('""', '"')
  }

  get place(): TableLocation | undefined {
    return this.#location
  }

  /** The location, unless the table was missing at the last check. */
  get checkedLocation(): TableLocation | undefined {
    return this.#missedAtS === undefined ? this.#location : undefined
  }

  /** Rejects with `StoreSetupError` when the server or the table is unsuitable. */
  async check(cluster: string, mayMake: boolean, signal: AbortSignal): Promise<TableLocation> {
    const inspection = await this.#inspect(cluster, this.#location, signal)
    const { look, bare } = inspection
    refuseAny(serverError({ ...look, commit: bare.commit }))
    const { relation, opening } = this.#kept(look) ?? (await choose(inspection))
    if (relation === undefined) this.#missedAtS ??= process.uptime()
    const isUrgent = await this.#findsRivalTable(cluster, signal)
    if (relation === undefined) {
      if (!mayMake) refuse(`the table ${look.homeName} is missing: start a node, which makes it`)
      if (!isUrgent) await this.#awaitRestore(look.homeName, signal)
      await this.#make(look, opening, signal)
      return await this.check(cluster, false, signal)
    }
    const { schema, name, isMarked } = relation
    this.#missedAtS = undefined
    if (relation.fault === 'key' && relation.mayEnter) {
      const statements = [...opening, catalog.keyChanges(name)]
      const [changes] = await this.#connections.run<string>('read', statements, signal)
      refuse(keyError(name, `ALTER TABLE ${name} ${changes}`))
    }
    refuseAny(tableError(relation, look.role))
    const { database } = look
    const role = opening.length > 0 || look.role === bare.role ? undefined : look.role
    const setup = catalog.setupOf(look, bare)
    this.#location ??= { database, schema, name, isMarked, role, setup, opening }
    this.warnIfOpen(name, relation.openTo)
    return this.#location
  }

  /** Revoking is left to the operator, because the catalog does not show which roles run nodes. */
  warnIfOpen(name: string, roles: string | null): void {
    if (roles === null) return
    this.#settings.warn(
      `${name} is open to ${roles}: whoever may write it can act as a node. Unless nodes depend on that, run REVOKE ALL ON ${name} FROM ${roles};`,
    )
  }

  /**
   * Call this before the write that bootstraps a cluster. By then the node has watched its empty table for
   * some seconds, and members whose table was dropped have recreated it. So the choice must still be the
   * same.
   */
  async confirm(cluster: string, { name }: TableLocation, signal: AbortSignal): Promise<void> {
    const { relation } = await choose(await this.#inspect(cluster, undefined, signal))
    if (relation !== undefined && relation.name !== name)
      refuse(ambiguousTableError(relation.name, name))
  }

  #kept(look: CatalogSnapshot): Choice | undefined {
    const place = this.#location
    return place && { relation: tableIn(look, place.schema), opening: place.opening }
  }

  async #inspect(
    cluster: string,
    place: TableLocation | undefined,
    signal: AbortSignal,
  ): Promise<Inspection> {
    const [connections, settings] = [this.#connections, this.#settings]
    const query = catalog.snapshotQuery(
      this.#bareName,
      place?.schema ?? this.#schema ?? settings.schema,
    )
    const again = settings.hasHooks() ? [...catalog.AS_LOGIN, query] : []
    const statements = [...(place?.opening ?? []), query, ...again]
    const snapshots = await connections.run<CatalogSnapshot>('read', statements, signal)
    const [look, bare = look] = snapshots as [CatalogSnapshot, CatalogSnapshot?]
    const rowIn: Inspection['rowIn'] = async (name, opening) =>
      (await connections.run<Row>('read', [...opening, catalog.rowOf(name, cluster)], signal))[0]
    return { look, bare, settings, schema: this.#schema, rowIn }
  }

  /**
   * True when another node started while this table was missing, and created one elsewhere. It will not
   * bootstrap there once this table is back. Rejects if it has already done so.
   */
  async #findsRivalTable(cluster: string, signal: AbortSignal): Promise<boolean> {
    if (this.#location === undefined || this.#missedAtS === undefined) return false
    const { name } = this.#location
    const { look, rowIn } = await this.#inspect(cluster, undefined, signal)
    const rival = tableIn(look, this.#schema ?? this.#settings.schema)
    if (rival === undefined || rival.name === name || !isUsable(rival)) return false
    return (await rowIn(rival.name, [])) === undefined || refuse(rivalTableError(name, rival.name))
  }

  /** Rejects while a restore may still recreate the table. */
  async #awaitRestore(name: string, signal: AbortSignal): Promise<void> {
    const programs = await this.#connections.run<string>('read', [catalog.RESTORERS], signal)
    const graceS = programs.includes('psql') ? GRACE_S.withPsql : GRACE_S.otherwise
    if (programs.includes('pg_restore'))
      refuse(`the table ${name} is missing while pg_restore runs: wait for its end`)
    if (this.#location !== undefined && process.uptime() < Number(this.#missedAtS) + graceS)
      refuse(
        `the table ${name} is gone: unless a restore brings it, the node makes it within ${graceS} s`,
      )
  }

  async #make(
    look: CatalogSnapshot,
    opening: readonly Statement[],
    signal: AbortSignal,
  ): Promise<void> {
    const { homeName: name } = look
    if (look.home === null)
      refuse(`the search_path of ${look.role} has no schema to use: give the option table=${name}`)
    const other = look.relations.find((one) => one.fault !== 'foreign')?.name
    if (!look.hasHome && other !== undefined)
      refuse(
        `the schema of ${name} is missing, and ${other} may hold this cluster: give table=${other}, or create the schema to start a separate cluster`,
      )
    const schema = this.#location?.schema ?? this.#schema ?? this.#settings.schema
    const rival = schema === undefined ? this.#bareName : undefined
    const isMarked = this.#location?.isMarked ?? true
    const statements = [...opening, catalog.create(name, rival, isMarked)]
    await this.#connections.run('write', statements, signal).catch((cause: unknown) => {
      if (!MAY_NOT_MAKE.includes(codeOf(cause))) throw cause
      throw new StoreSetupError(missingTableError(look, isMarked), { cause })
    })
  }
}

function refuseAny(message: string | undefined): void {
  if (message !== undefined) refuse(message)
}
