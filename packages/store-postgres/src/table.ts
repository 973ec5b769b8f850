/** Finds or creates the store's table, and rejects an unsuitable one. */
import { StoreSetupError } from '@holdfast/store'
import type { Look, Row } from './catalog.ts'
import * as catalog from './catalog.ts'
import { type Choice, choose, isUsable, type Sight, tableIn } from './choice.ts'
import type { Connections } from './driver/connections.ts'
import type { Statement } from './driver/transaction.ts'
import {
  astrayFault,
  codeOf,
  keyFault,
  missingFault,
  refuse,
  rivalFault,
  serverFault,
  tableFault,
} from './faults.ts'
import { Grants } from './grants.ts'
import type { Settings } from './settings.ts'

const NAME = /^(?:(?:([a-z_]\w{0,62})|"((?:[^"\0]|"")+)")\.)?([a-z_]\w{0,62})$/i
const MAY_NOT_MAKE = ['42501', '3F000']
/**
 * How long to wait before recreating a missing table. A restore drops the table and creates it later, and
 * fails if a node did so first. The waits are bounded, because someone may leave psql open.
 */
const GRACE_S = { withPsql: 30, otherwise: 3 }

/** Where the table was first found. Later changes of `search_path` do not affect it. */
export interface Place {
  readonly database: string
  readonly schema: string
  /** With the schema, and quoted for SQL. */
  readonly name: string
  /**
   * A recreated table gets the marker comment only if it had one, or the next node might choose another
   * table.
   */
  readonly isMarked: boolean
  /** The statements that each transaction begins with. */
  readonly opening: readonly Statement[]
}

export class Table {
  readonly grants: Grants
  readonly #connections: Connections
  readonly #settings: Settings
  readonly #bareName: string
  /** The schema in the option `table`. */
  readonly #schema: string | undefined
  #place: Place | undefined
  #missedAtS: number | undefined

  constructor(connections: Connections, settings: Settings, table: string) {
    const [, plain, quoted, name] =
      NAME.exec(table) ??
      refuse('table must be a plain name such as holdfast, or myschema.holdfast')
    this.grants = new Grants(connections, settings)
    this.#connections = connections
    this.#settings = settings
    this.#bareName = String(name).toLowerCase()
    this.#schema = plain?.toLowerCase() ?? quoted?.replaceAll('""', '"')
  }

  get place(): Place | undefined {
    return this.#place
  }

  /** The location, unless the table was missing at the last check. */
  get checkedPlace(): Place | undefined {
    return this.#missedAtS === undefined ? this.#place : undefined
  }

  /** Rejects with `StoreSetupError` when the server or the table is unsuitable. */
  async check(cluster: string, mayMake: boolean, signal: AbortSignal): Promise<Place> {
    const sight = await this.#look(cluster, this.#place, signal)
    const { look, bare } = sight
    refuseAny(serverFault({ ...look, commit: bare.commit }))
    const { relation, opening } = this.#kept(look) ?? (await choose(sight))
    if (relation === undefined) this.#missedAtS ??= process.uptime()
    const isUrgent = await this.#meetsNewcomer(cluster, signal)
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
      refuse(keyFault(name, `ALTER TABLE ${name} ${changes}`))
    }
    refuseAny(tableFault(relation, look.role))
    const { database } = look
    const place = this.#place ?? { database, schema, name, isMarked, opening }
    this.#place = place
    await this.grants.inspect(place, relation.rights, signal)
    return place
  }

  /**
   * Call this before the write that bootstraps a cluster. By then the node has watched its empty table for
   * some seconds, and members whose table was dropped have recreated it. So the choice must still be the
   * same.
   */
  async confirm(cluster: string, { name }: Place, signal: AbortSignal): Promise<void> {
    const { relation } = await choose(await this.#look(cluster, undefined, signal))
    if (relation !== undefined && relation.name !== name) refuse(astrayFault(relation.name, name))
  }

  #kept(look: Look): Choice | undefined {
    const place = this.#place
    return place && { relation: tableIn(look, place.schema), opening: place.opening }
  }

  async #look(cluster: string, place: Place | undefined, signal: AbortSignal): Promise<Sight> {
    const [connections, settings] = [this.#connections, this.#settings]
    const question = catalog.look(this.#bareName, place?.schema ?? this.#schema ?? settings.schema)
    const again = settings.hasHooks() ? [...catalog.AS_LOGIN, question] : []
    const statements = [...(place?.opening ?? []), question, ...again]
    const looks = await connections.run<Look>('read', statements, signal)
    const [look, bare = look] = looks as [Look, Look?]
    const rowIn: Sight['rowIn'] = async (name, opening) =>
      (await connections.run<Row>('read', [...opening, catalog.rowOf(name, cluster)], signal))[0]
    return { look, bare, settings, schema: this.#schema, rowIn }
  }

  /**
   * True when another node started while this table was missing, and created one elsewhere. It will not
   * bootstrap there once this table is back. Rejects if it has already done so.
   */
  async #meetsNewcomer(cluster: string, signal: AbortSignal): Promise<boolean> {
    if (this.#place === undefined || this.#missedAtS === undefined) return false
    const { name } = this.#place
    const { look, rowIn } = await this.#look(cluster, undefined, signal)
    const rival = tableIn(look, this.#schema ?? this.#settings.schema)
    if (rival === undefined || rival.name === name || !isUsable(rival)) return false
    return (await rowIn(rival.name, [])) === undefined || refuse(rivalFault(name, rival.name))
  }

  /** Rejects while a restore may still recreate the table. */
  async #awaitRestore(name: string, signal: AbortSignal): Promise<void> {
    const programs = await this.#connections.run<string>('read', [catalog.RESTORERS], signal)
    const graceS = programs.includes('psql') ? GRACE_S.withPsql : GRACE_S.otherwise
    if (programs.includes('pg_restore'))
      refuse(`the table ${name} is missing while pg_restore runs: wait for its end`)
    if (this.#place !== undefined && process.uptime() < Number(this.#missedAtS) + graceS)
      refuse(
        `the table ${name} is gone: unless a restore brings it, the node makes it within ${graceS} s`,
      )
  }

  async #make(look: Look, opening: readonly Statement[], signal: AbortSignal): Promise<void> {
    const { homeName: name } = look
    if (look.home === null)
      refuse(`the search_path of ${look.role} has no schema to use: give the option table=${name}`)
    const schema = this.#place?.schema ?? this.#schema ?? this.#settings.schema
    const rival = schema === undefined ? this.#bareName : undefined
    const isMarked = this.#place?.isMarked ?? true
    const statements = [...opening, ...catalog.create(name, rival, isMarked)]
    await this.#connections.run('write', statements, signal).catch((cause: unknown) => {
      if (!MAY_NOT_MAKE.includes(codeOf(cause))) throw cause
      throw new StoreSetupError(missingFault(look, isMarked), { cause })
    })
  }
}

function refuseAny(sentence: string | undefined): void {
  if (sentence !== undefined) refuse(sentence)
}
