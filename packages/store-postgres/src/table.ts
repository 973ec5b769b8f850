/** Finds the one table of a store, or makes it, and refuses one that is not fit. */
import { StoreSetupError } from '@holdfast/store'
import type { Look, Relation, Row, Stranger } from './catalog.ts'
import * as catalog from './catalog.ts'
import type { Connections } from './driver/connections.ts'
import type { Statement } from './driver/transaction.ts'
import {
  astrayFault,
  codeOf,
  elsewhereFault,
  keyFault,
  missingFault,
  rivalFault,
  serverFault,
  tableFault,
} from './faults.ts'
import type { Settings } from './settings.ts'

const NAME = /^(?:(?:([a-z_]\w{0,62})|"((?:[^"\0]|"")+)")\.)?([a-z_]\w{0,62})$/i
const MAY_NOT_MAKE = ['42501', '3F000']
/** A restore drops a table and makes it later, and fails if a node was quicker. A person may leave psql open, so these waits end. */
const GRACE_S = { withPsql: 30, otherwise: 3 }

/** The table as it was found first. No later `search_path` moves it. */
export interface Place {
  readonly database: string
  readonly schema: string
  /** With the schema, and quoted for SQL. */
  readonly name: string
  /** The table that a node with these settings makes if it finds none. */
  readonly home: string
  /** A table that is made again gets no mark that it lacked, or the next node might go elsewhere. */
  readonly isMarked: boolean
  /** The statements that each transaction begins with. */
  readonly opening: readonly Statement[]
}

export class Table {
  readonly #connections: Connections
  readonly #settings: Settings
  readonly #bareName: string
  /** The schema in the option `table`. */
  readonly #schema: string | undefined
  #place: Place | undefined
  #missedAtS: number | undefined
  #hasSeenGrants = false

  constructor(connections: Connections, settings: Settings, table: string) {
    const [, plain, quoted, name] =
      NAME.exec(table) ??
      refuse('table must be a plain name such as holdfast, or myschema.holdfast')
    this.#connections = connections
    this.#settings = settings
    this.#bareName = String(name).toLowerCase()
    this.#schema = plain?.toLowerCase() ?? quoted?.replaceAll('""', '"')
  }

  get place(): Place | undefined {
    return this.#place
  }

  /** The place, unless the table was missing at the last look. */
  get checkedPlace(): Place | undefined {
    return this.#missedAtS === undefined ? this.#place : undefined
  }

  /** Rejects with `StoreSetupError` when the server or the table is not fit. */
  async check(cluster: string, mayMake: boolean, signal: AbortSignal): Promise<Place> {
    const { look, relation, opening } = await this.#find(cluster, signal)
    if (relation === undefined) this.#missedAtS ??= process.uptime()
    this.#refuseRival(look)
    if (relation === undefined) {
      if (!mayMake) refuse(`the table ${look.homeName} is missing: start a node, which makes it`)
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
    const { database, homeName: home } = look
    const place = this.#place ?? { database, schema, name, home, isMarked, opening }
    this.#place = place
    if (relation.hasGrants && !this.#hasSeenGrants) await this.#guard(relation, opening, signal)
    return place
  }

  /** The schema that the user has named, or that was found before. */
  #fixedSchema(): string | undefined {
    return this.#place?.schema ?? this.#schema ?? this.#settings.schema
  }

  async #find(
    cluster: string,
    signal: AbortSignal,
  ): Promise<{ look: Look; relation: Relation | undefined; opening: readonly Statement[] }> {
    const schema = this.#fixedSchema()
    const opening = this.#place?.opening ?? []
    const question = catalog.look(this.#bareName, schema)
    const again = this.#settings.hasHooks() ? [...catalog.AS_LOGIN, question] : []
    const looks = await this.#connections.run<Look>(
      'read',
      [...opening, question, ...again],
      signal,
    )
    const [look, bare = look] = looks as [Look, Look?]
    refuseAny(serverFault({ ...look, commit: bare.commit }))
    const relation = look.relations.find((one) => (schema ? one.schema === schema : one.isVisible))
    const former = this.#place ? undefined : await this.#former(bare, relation, cluster, signal)
    if (former !== undefined) {
      const usable = look.relations.find((one) => one.name === former.name && isUsable(one))
      this.#settings.warn(
        `the record stays in ${former.name}, where an earlier release put it without regard to ?schema= or the pool's hooks: give table=${former.name}, and grant it to ${look.role}`,
      )
      return { look, relation: usable ?? former, opening: usable ? [] : catalog.AS_LOGIN }
    }
    if (this.#place === undefined) await this.#refuseAstray([look, bare], relation, cluster, signal)
    const other = look.relations.find((one) => one !== relation && one.fault !== 'foreign')
    if (schema !== undefined || other === undefined) return { look, relation, opening }
    if (relation === undefined) refuse(elsewhereFault(other, look))
    this.#settings.warn(
      `the nodes of ${relation.name} and of ${other.name} share no locks: name the right one with the option table`,
    )
    return { look, relation, opening }
  }

  /** The table that an earlier release uses for the cluster, if these settings would lead away from it. */
  async #former(
    bare: Look,
    wanted: Relation | undefined,
    cluster: string,
    signal: AbortSignal,
  ): Promise<Relation | undefined> {
    const schema = this.#schema
    const former = bare.relations.find((one) => (schema ? one.schema === schema : one.isVisible))
    if (former === undefined || former.isMarked || !isUsable(former)) return undefined
    // A node of that release may be about to write its first record.
    if (wanted === undefined) return former
    if (former.name === wanted.name && isUsable(wanted)) return undefined
    if (former.name === wanted.name) return former
    const row = await this.#rowIn(wanted, [], cluster, signal)
    // A restore may lose the mark, but the record still tells which release wrote it.
    const isInWanted = row !== undefined && (wanted.isMarked || !row.isEarlier)
    const isInFormer = (await this.#rowIn(former, catalog.AS_LOGIN, cluster, signal)) !== undefined
    if (isInWanted !== isInFormer) return isInWanted ? undefined : former
    return isInWanted || wanted.isMarked ? refuse(astrayFault(former.name, wanted.name)) : former
  }

  /**
   * A node that started while the table was gone has made one at `home`. Both sides make first and look then,
   * so either that node has seen this table, or this node sees that one.
   */
  #refuseRival({ relations }: Look): void {
    if (this.#place === undefined || this.#missedAtS === undefined) return
    const { name, home } = this.#place
    const rival = relations.find((one) => one.name === home && one.fault !== 'foreign')
    if (rival !== undefined && home !== name) refuse(rivalFault(name, home))
  }

  /** Refuses when running nodes with these settings may have the cluster in another table than `wanted`. */
  async #refuseAstray(
    [look, bare = look]: readonly [Look, Look?],
    wanted: Relation | undefined,
    cluster: string,
    signal: AbortSignal,
  ): Promise<void> {
    if (this.#schema !== undefined) return
    // An earlier release also uses a table that this one has made.
    const former = bare.relations.find((one) => one.isVisible && one.name !== wanted?.name)
    const row = await this.#rowIn(former, catalog.AS_LOGIN, cluster, signal)
    if (former && row?.isEarlier && !(await this.#rowIn(wanted, [], cluster, signal)))
      refuse(astrayFault(former.name, wanted?.name ?? look.homeName))
    if (this.#settings.schema !== undefined || !wanted?.isMarked) return
    // A new table hides those that come later in `search_path`.
    for (const older of look.relations.filter((one) => one.isOnPath && one.oid < wanted.oid)) {
      if (await this.#rowIn(older, [], cluster, signal))
        refuse(astrayFault(older.name, wanted.name))
    }
  }

  async #rowIn(
    relation: Relation | undefined,
    opening: readonly Statement[],
    cluster: string,
    signal: AbortSignal,
  ): Promise<Row | undefined> {
    if (relation === undefined || !isUsable(relation)) return undefined
    const statements = [...opening, catalog.rowOf(relation.name, cluster)]
    return (await this.#connections.run<Row>('read', statements, signal))[0]
  }

  async #make(look: Look, opening: readonly Statement[], signal: AbortSignal): Promise<void> {
    const { homeName: name } = look
    const programs = await this.#connections.run<string>('read', [catalog.RESTORERS], signal)
    const graceS = programs.includes('psql') ? GRACE_S.withPsql : GRACE_S.otherwise
    if (programs.includes('pg_restore'))
      refuse(`the table ${name} is missing while pg_restore runs: wait for its end`)
    if (this.#place !== undefined && process.uptime() < Number(this.#missedAtS) + graceS)
      refuse(
        `the table ${name} is gone: unless a restore brings it, the node makes it within ${graceS} s`,
      )
    if (look.home === null)
      refuse(`the search_path of ${look.role} has no schema to use: give the option table=${name}`)
    const rival = this.#fixedSchema() === undefined ? this.#bareName : undefined
    const isMarked = this.#place?.isMarked ?? true
    const statements = [...opening, ...catalog.create(name, rival, isMarked)]
    await this.#connections.run('write', statements, signal).catch((cause: unknown) => {
      if (!MAY_NOT_MAKE.includes(codeOf(cause))) throw cause
      throw new StoreSetupError(missingFault(look, isMarked), { cause })
    })
  }

  /** Takes away the rights that no node can need, and warns of those that a node may need. */
  async #guard(
    relation: Relation,
    opening: readonly Statement[],
    signal: AbortSignal,
  ): Promise<void> {
    const { name, isOwn } = relation
    const question = [...opening, catalog.strangers(name)]
    const all = await this.#connections.run<Stranger>('read', question, signal)
    this.#hasSeenGrants = true
    const listOf = (some: readonly Stranger[]): string => some.map((one) => one.name).join(', ')
    const revoke = (some: readonly Stranger[]): string =>
      `REVOKE ALL ON ${name} FROM ${listOf(some)};`
    const spare = all.filter(({ isSpare }) => isSpare && isOwn)
    const isRevoked =
      spare.length > 0 &&
      (await this.#connections.run('write', [...opening, [revoke(spare)]], signal).then(
        () => true,
        () => false,
      ))
    if (isRevoked)
      this.#settings.warn(`${name} holds the secret of the nodes, so Holdfast ran ${revoke(spare)}`)
    const left = all.filter((one) => !(isRevoked && spare.includes(one)))
    if (left.length === 0) return
    this.#settings.warn(
      `${name} holds the secret of the nodes, and is open to ${listOf(left)}: unless nodes depend on that, run ${revoke(left)}`,
    )
  }
}

function isUsable({ mayEnter, mayUse, fault }: Relation): boolean {
  return mayEnter && mayUse && fault !== 'foreign'
}

function refuse(sentence: string): never {
  throw new StoreSetupError(sentence)
}

function refuseAny(sentence: string | undefined): void {
  if (sentence !== undefined) refuse(sentence)
}
