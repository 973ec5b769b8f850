/** Finds set-ups that cannot work or may lose a write, and says what to do about them. */
import { StoreSetupError } from '@holdfast/store'
import type { Connections } from './driver/connections.ts'

const SETUP = `SELECT quote_ident(current_user) AS role,
  pg_is_in_recovery() OR current_setting('transaction_read_only')::bool AS "isReadOnly",
  current_setting('fsync')::bool AS syncs,
  current_setting('synchronous_commit') AS commit,
  current_setting('synchronous_standby_names') <> '' AS "hasStandby",
  (SELECT relpersistence::text FROM pg_class WHERE oid = to_regclass($1)) AS persistence,
  (SELECT bool_and(has_table_privilege(to_regclass($1), name))
    FROM unnest(ARRAY['SELECT', 'INSERT', 'UPDATE']) AS name) AS "hasRights"`

interface Setup {
  readonly role: string
  readonly isReadOnly: boolean
  readonly syncs: boolean
  readonly commit: string
  readonly hasStandby: boolean
  /** `null` without the table, and `p` for an ordinary one. */
  readonly persistence: string | null
  readonly hasRights: boolean | null
}

/** Error codes of PostgreSQL: another process has made the table at the same moment. */
const MADE_MEANWHILE = ['23505', '42P07', '42710']
const MAY_NOT_MAKE = ['42501', '3F000']

const READ_ONLY = 'the server is a replica, or takes no writes: give the address of the primary'

export async function checkSetup(
  connections: Connections,
  table: string,
  signal: AbortSignal,
): Promise<void> {
  const [setup] = (await connections.query<Setup>(SETUP, [table], signal)).rows as [Setup]
  const grant = `GRANT SELECT, INSERT, UPDATE ON ${table} TO ${setup.role};`
  const fault = serverFault(setup) ?? tableFault(setup, table, grant)
  if (fault !== undefined) throw new StoreSetupError(fault)
  if (setup.persistence !== null) return
  const columns =
    'cluster text PRIMARY KEY, stamp text NOT NULL, record text NOT NULL, written timestamptz NOT NULL'
  const create = `CREATE TABLE ${table} (${columns});`
  await connections.query(create, [], signal).catch((cause: unknown) => {
    if (MADE_MEANWHILE.includes(codeOf(cause))) return
    if (!MAY_NOT_MAKE.includes(codeOf(cause))) throw cause
    const advice = `let an administrator run: ${create} ${grant}`
    throw new StoreSetupError(
      `the table ${table} is missing, and ${setup.role} cannot make it; ${advice}`,
      { cause },
    )
  })
}

function serverFault({ role, isReadOnly, syncs, commit, hasStandby }: Setup): string | undefined {
  if (isReadOnly) return READ_ONLY
  if (!syncs) return 'fsync is off, so a crash may lose writes: switch it on'
  const mayLose = commit === 'off' || (commit === 'local' && hasStandby)
  const advice = `run ALTER ROLE ${role} SET synchronous_commit = on;`
  return mayLose
    ? `synchronous_commit is ${commit}, so a crash or failover may lose writes: ${advice}`
    : undefined
}

function tableFault(
  { role, persistence, hasRights }: Setup,
  table: string,
  grant: string,
): string | undefined {
  if (persistence === null) return undefined
  if (persistence !== 'p')
    return `a crash would empty the table ${table}: run ALTER TABLE ${table} SET LOGGED;`
  return hasRights ? undefined : `${role} may not use the table ${table}: run ${grant}`
}

/** A `StoreSetupError` for an error that no waiting mends, or else the error itself. */
export function explain(cause: unknown, table: string): unknown {
  if (!(cause instanceof Error) || StoreSetupError.is(cause)) return cause
  const { message } = cause
  const code = codeOf(cause)
  const refuse = (sentence: string): StoreSetupError => new StoreSetupError(sentence, { cause })
  // PgBouncer has one code for all its errors, and the driver has none.
  if (
    code.startsWith('28') ||
    /authentication failed|password must be|no such user/.test(message)
  ) {
    return refuse(`the server refuses the login (${message}): check the user and the password`)
  }
  if (code === '3D000' || /^no such database/.test(message))
    return refuse(`${message}: make it, or name another one`)
  if (/SSL connections|certificate/.test(message))
    return refuse(`${message}: check sslmode and sslrootcert`)
  if (code === '25006') return refuse(READ_ONLY)
  if (code === '42703')
    return refuse(`the table ${table} is not of Holdfast: name another one with the option table`)
  if (code === '42501' || code === '42P01')
    return refuse(`${message}: check the table ${table} and its rights`)
  return cause
}

function codeOf(error: unknown): string {
  return String((error as { readonly code?: unknown }).code)
}
