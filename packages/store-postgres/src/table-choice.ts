/**
 * Chooses the table for a node that has none yet. The same settings may resolve to several tables: an earlier
 * release ignored `?schema=` and pool hooks, and `search_path` has several schemas.
 *
 * Invariant: a node uses no table while nodes with the same settings may keep the cluster in another.
 * Otherwise an upgraded node could find an empty table in its `?schema=`, and bootstrap a second cluster that
 * grants the same locks. It uses the other table if that is unambiguous, and refuses otherwise.
 */
import type { CatalogSnapshot, Relation, Row } from './catalog.ts'
import * as catalog from './catalog.ts'
import type { Statement } from './driver/transaction.ts'
import { ambiguousTableError, notOnSearchPathError, refuse } from './errors.ts'
import type { Settings } from './settings.ts'

export interface Choice {
  /** `undefined`: the table has yet to be created. */
  readonly relation: Relation | undefined
  /** The statements that each transaction begins with. */
  readonly opening: readonly Statement[]
}

/** What the node sees of the database. */
export interface Inspection {
  readonly look: CatalogSnapshot
  /** The same without the hooks of a pool. */
  readonly bare: CatalogSnapshot
  readonly settings: Settings
  /** The schema in the option `table`. */
  readonly schema: string | undefined
  /** Reads the row of the cluster. */
  rowIn(name: string, opening: readonly Statement[]): Promise<Row | undefined>
}

export async function choose(inspection: Inspection): Promise<Choice> {
  const { look, settings } = inspection
  const schema = inspection.schema ?? settings.schema
  const relation = tableIn(look, schema)
  const former = await formerTable(inspection, relation)
  if (former !== undefined) {
    const usable = look.relations.find((one) => one.name === former.name && isUsable(one))
    settings.warn(
      `the record stays in ${former.name}, where an earlier release put it without regard to ?schema= or the pool's hooks: give table=${former.name}, and grant it to ${look.role}`,
    )
    return { relation: usable ?? former, opening: usable ? [] : catalog.AS_LOGIN }
  }
  const rival = await rivalOf(inspection, relation)
  if (rival !== undefined) refuse(ambiguousTableError(rival.name, relation?.name ?? look.homeName))
  const other = look.relations.find((one) => one !== relation && one.fault !== 'foreign')
  if (schema !== undefined || other === undefined) return { relation, opening: [] }
  if (relation === undefined) refuse(notOnSearchPathError(other, look))
  settings.warn(
    `the nodes of ${relation.name} and of ${other.name} share no locks: name the right one with the option table`,
  )
  return { relation, opening: [] }
}

/** The table in that schema, or else the one that `search_path` finds. */
export function tableIn(
  { relations }: CatalogSnapshot,
  schema: string | undefined,
): Relation | undefined {
  return relations.find((one) => (schema ? one.schema === schema : one.isVisible))
}

/** The table that an earlier release uses for the cluster, if these settings now resolve to another. */
async function formerTable(
  inspection: Inspection,
  wanted?: Relation,
): Promise<Relation | undefined> {
  const former = tableIn(inspection.bare, inspection.schema)
  if (former === undefined || former.isMarked || !isUsable(former)) return undefined
  // A node of that release may be about to write its first record.
  if (wanted === undefined) return former
  if (former.name === wanted.name) return isUsable(wanted) ? undefined : former
  const row = await rowIn(inspection, wanted)
  // A restore may lose the identifying comment, but the record still shows which release wrote it.
  const isInWanted = row !== undefined && (wanted.isMarked || !row.isEarlier)
  const isInFormer = (await rowIn(inspection, former, catalog.AS_LOGIN)) !== undefined
  if (isInWanted !== isInFormer) return isInWanted ? undefined : former
  return isInWanted || wanted.isMarked
    ? refuse(ambiguousTableError(former.name, wanted.name))
    : former
}

/** Another table than `wanted` in which running nodes with these settings may have the cluster. */
async function rivalOf(inspection: Inspection, wanted?: Relation): Promise<Relation | undefined> {
  if (inspection.schema !== undefined) return undefined
  const isOther = (one: Relation): boolean => one.name !== wanted?.name && isUsable(one)
  const hasCluster = async (): Promise<boolean> => (await rowIn(inspection, wanted)) !== undefined
  // An earlier release may also use a table that this release created.
  const former = inspection.bare.relations.find((one) => one.isVisible && isOther(one))
  const row = await rowIn(inspection, former, catalog.AS_LOGIN)
  if (row?.isEarlier && !(await hasCluster())) return former
  if (inspection.settings.schema !== undefined || !wanted?.isMarked) return undefined
  // A new table shadows those later in `search_path`. Their nodes recreate a lost table, which is then the
  // newer one.
  for (const hidden of inspection.look.relations.filter((one) => one.isOnPath && isOther(one))) {
    const isUsed = hidden.oid < wanted.oid ? await rowIn(inspection, hidden) : !(await hasCluster())
    if (isUsed) return hidden
  }
  return undefined
}

async function rowIn(
  inspection: Inspection,
  relation: Relation | undefined,
  opening: readonly Statement[] = [],
): Promise<Row | undefined> {
  return relation && isUsable(relation) ? await inspection.rowIn(relation.name, opening) : undefined
}

export function isUsable({ mayEnter, mayUse, fault }: Relation): boolean {
  return mayEnter && mayUse && fault !== 'foreign'
}
