/** SQL that queries the system catalogs about the server and the table, and that creates the table. */
import { literal, type Statement } from './driver/transaction.ts'

/**
 * A table comment that marks a table whose location honours `?schema=` and pool hooks, unlike one from an
 * earlier release.
 */
const TABLE_COMMENT = 'The records of Holdfast clusters'
const COLUMNS =
  'cluster text PRIMARY KEY, stamp text NOT NULL, record text NOT NULL, written timestamptz NOT NULL'
/** The letters of `holdfast` as the key of an advisory lock. */
const LOCK = "x'686f6c6466617374'::bigint"

export type TableDefect = 'foreign' | 'key' | 'heir' | 'unlogged' | 'hidden' | 'fed'

/**
 * The `TableDefect` of the relation `c`, or null. Every read and compare-and-swap re-evaluates it with the
 * table locked.
 */
export const TABLE_DEFECT = `CASE WHEN c.relkind NOT IN ('r', 'p') THEN 'foreign'
  WHEN NOT EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisunique AND indisvalid AND indimmediate
    AND indnkeyatts = 1 AND indpred IS NULL
    AND indkey[0] = (SELECT attnum FROM pg_attribute WHERE attrelid = c.oid AND attname = 'cluster')) THEN 'key'
  WHEN c.relkind = 'r' AND EXISTS (SELECT FROM pg_inherits WHERE inhparent = c.oid) THEN 'heir'
  WHEN c.relpersistence <> 'p' THEN 'unlogged'
  WHEN EXISTS (SELECT FROM pg_subscription_rel WHERE srrelid = c.oid) THEN 'fed'
  WHEN row_security_active(c.oid) AND (
    SELECT bool_or(polcmd IN ('*', 'r') AND isopen) AND bool_or(polcmd IN ('*', 'w') AND isopen)
      AND bool_and(polpermissive OR polcmd NOT IN ('*', 'r', 'w'))
    FROM (SELECT *, pg_get_expr(polqual, polrelid) = 'true' AS isopen FROM pg_policy WHERE polrelid = c.oid) AS p
    WHERE EXISTS (SELECT FROM unnest(polroles) AS r WHERE r = 0 OR pg_has_role(r, 'USAGE'))
  ) IS NOT TRUE THEN 'hidden' END`

const IS_MARKED = `EXISTS (SELECT FROM pg_description WHERE objoid = c.oid AND description = '${TABLE_COMMENT}')`
const HAS_COLUMNS = `(SELECT count(*) = 4 FROM pg_attribute WHERE attrelid = c.oid AND (attname = 'written'
  OR attname IN ('cluster', 'stamp', 'record') AND atttypid IN ('text'::regtype, 'varchar'::regtype)))`
const NEEDED = "'{SELECT,INSERT,UPDATE}'"
const GRANTEE = "CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END"

/**
 * Lists the other roles whose privileges on the relation `c` come from defaults or are too few for a node, or
 * is null. Every role's defaults count, because a restore creates the table as one role and transfers it. On
 * a marked table, exactly a node's privileges count as deliberate, unless a default grants just those.
 */
export const OPEN_TO: string = `(SELECT string_agg(${GRANTEE}, ', ' ORDER BY grantee)
  FROM (SELECT grantee, array_agg(privilege_type) AS given FROM aclexplode(c.relacl)
    WHERE grantee <> c.relowner AND pg_get_userbyid(grantee) <> current_user GROUP BY grantee) AS g
  WHERE grantee = 0 OR NOT given @> ${NEEDED} OR EXISTS (SELECT FROM pg_default_acl, aclexplode(defaclacl) AS d
    WHERE defaclobjtype = 'r' AND defaclnamespace IN (0, c.relnamespace) AND d.grantee = g.grantee GROUP BY defaclrole
    HAVING NOT (given <@ ${NEEDED} AND ${IS_MARKED})
      OR array_agg(privilege_type) <@ given AND array_agg(privilege_type) @> given))`

/** A relation with the table's name, in any schema. Names are quoted for SQL, except `schema`. */
export interface Relation {
  readonly schema: string
  readonly quotedSchema: string
  readonly name: string
  /** True when `search_path` finds it. */
  readonly isVisible: boolean
  readonly isOnPath: boolean
  /** A newer table has a higher one, until a restore. */
  readonly oid: number
  readonly isMarked: boolean
  readonly openTo: string | null
  readonly mayEnter: boolean
  readonly mayUse: boolean
  readonly fault: TableDefect | null
}

export interface CatalogSnapshot {
  readonly role: string
  readonly searchPath: string
  readonly database: string
  /** The schema in which a missing table belongs, and the table's quoted name there. */
  readonly home: string | null
  readonly homeName: string
  readonly hasHome: boolean
  readonly isReadOnly: boolean
  readonly syncs: boolean
  readonly commit: string
  readonly standbys: string
  readonly relations: readonly Relation[]
}

/** Selects a `CatalogSnapshot`. */
export function snapshotQuery(table: string, schema: string | undefined): Statement {
  return `SELECT to_json(it) FROM (SELECT quote_ident(current_user) AS role, current_database() AS database,
    current_setting('search_path') AS "searchPath",
    home, format('%I.%I', coalesce(home, 'public'), ${literal(table)}::name) AS "homeName",
    to_regnamespace(quote_ident(home)) IS NOT NULL AS "hasHome",
    pg_is_in_recovery() OR current_setting('transaction_read_only')::bool AS "isReadOnly",
    current_setting('fsync')::bool AS syncs, current_setting('synchronous_commit') AS commit,
    current_setting('synchronous_standby_names') AS standbys,
    (SELECT coalesce(json_agg(one), '[]') FROM (
      SELECT nspname AS schema, quote_ident(nspname) AS "quotedSchema", format('%I.%I', nspname, relname) AS name,
        pg_table_is_visible(c.oid) AS "isVisible", ${IS_MARKED} AS "isMarked", ${OPEN_TO} AS "openTo",
        nspname = ANY (current_schemas(false)) AS "isOnPath", c.oid::bigint AS oid,
        has_schema_privilege(n.oid, 'USAGE') AS "mayEnter",
        has_table_privilege(c.oid, 'SELECT') AND has_table_privilege(c.oid, 'INSERT')
          AND has_table_privilege(c.oid, 'UPDATE') AS "mayUse",
        CASE WHEN ${HAS_COLUMNS} THEN ${TABLE_DEFECT} ELSE 'foreign' END AS fault
      FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = relnamespace
      WHERE relname = ${literal(table)}::name AND relpersistence <> 't' ORDER BY nspname) AS one) AS relations
    FROM coalesce(${literal(schema)}::name, current_schema()) AS home) AS it`
}

/** Undoes for one transaction what the hooks of a pool have set. */
export const AS_LOGIN: readonly Statement[] = ['role', 'search_path', 'synchronous_commit'].map(
  (name) => `SET LOCAL ${name} TO DEFAULT`,
)

/** SQL that repeats on another connection what the hooks of a pool have set. `bare` was taken after `AS_LOGIN`. */
export function setupOf(look: CatalogSnapshot, bare: CatalogSnapshot): string | undefined {
  const path = `SELECT set_config('search_path', ${literal(look.searchPath)}, false)`
  const changes = [
    look.role !== bare.role && `SET ROLE ${look.role}`,
    look.searchPath !== bare.searchPath && path,
  ]
  return changes.filter(Boolean).join('; ') || undefined
}

/** Selects a `Row` if the table contains the cluster. */
export function rowOf(name: string, cluster: string): Statement {
  return `SELECT json_build_object('isEarlier', strpos(record, '"place":') = 0) FROM ${name} WHERE cluster = ${literal(cluster)}`
}

export interface Row {
  /** True when an earlier release wrote it last. Such records lack their location (`place`). */
  readonly isEarlier: boolean
}

/** Selects the name of each application that is connected to this database and may be restoring it. */
export const RESTORERS: Statement = `SELECT to_json(application_name) FROM pg_stat_activity
    WHERE datname = current_database() AND application_name IN ('pg_restore', 'psql')`

/**
 * Selects the ALTER TABLE clauses that add a unique key. A deferrable key makes every insert fail, so it is
 * dropped.
 */
export function keyChanges(name: string): Statement {
  return `SELECT to_json(concat(
      string_agg(format('DROP CONSTRAINT %I, ', conname), '') FILTER (WHERE condeferrable),
      CASE WHEN bool_or(contype = 'p' AND NOT condeferrable) THEN 'ADD UNIQUE' ELSE 'ADD PRIMARY KEY' END, ' (cluster)'))
    FROM pg_constraint WHERE conrelid = to_regclass(${literal(name)}) AND contype IN ('p', 'u')`
}

/** The DDL with which an administrator creates the table. */
export function definitionOf(name: string, isMarked: boolean): string {
  const mark = isMarked ? ` COMMENT ON TABLE ${name} IS '${TABLE_COMMENT}';` : ''
  return `CREATE TABLE ${name} (${COLUMNS});${mark}`
}

/**
 * Creates the table, accessible only to its owner, unless another process did so first. With `rival`, a table
 * of that unqualified name in any schema counts as already created.
 */
export function create(name: string, rival: string | undefined, isMarked: boolean): Statement {
  return `DO ${literal(`DECLARE target text := ${literal(name)}; stranger text;
    home text := quote_ident((parse_ident(target))[1]);
  BEGIN
    PERFORM pg_advisory_xact_lock(${LOCK});
    IF EXISTS (SELECT FROM pg_class AS c WHERE relname = ${literal(rival)}::name AND relkind IN ('r', 'p')
      AND relpersistence <> 't' AND ${HAS_COLUMNS}) THEN RETURN; END IF;
    IF to_regnamespace(home) IS NULL THEN EXECUTE 'CREATE SCHEMA IF NOT EXISTS ' || home; END IF;
    ${definitionOf(name, isMarked)}
    FOR stranger IN SELECT DISTINCT ${GRANTEE} FROM pg_class, aclexplode(relacl)
      WHERE oid = target::regclass AND grantee <> relowner
    LOOP EXECUTE format('REVOKE ALL ON %s FROM %s', target, stranger); END LOOP;
  EXCEPTION WHEN duplicate_table OR duplicate_object OR unique_violation THEN RETURN;
  END`)}`
}
