/** Error messages for setups that cannot work or may lose writes. Each says what to do. */
import { StoreSetupError } from '@holdfast/store'
import { type CatalogSnapshot, definitionOf, type Relation } from './catalog.ts'

const READ_ONLY = 'the server is a replica, or takes no writes: give the address of the primary'

export function serverError(look: CatalogSnapshot): string | undefined {
  const { role, isReadOnly, commit, standbys } = look
  if (isReadOnly) return READ_ONLY
  const mayLose = commit === 'off' || (commit === 'local' && standbys !== '')
  const advice = `run ALTER ROLE ${role} SET synchronous_commit = on;`
  return mayLose
    ? `synchronous_commit is ${commit}, so a crash or failover may lose writes: ${advice}`
    : fsyncError(look.syncs, standbys)
}

export function fsyncError(syncs: boolean, standbys: string): string | undefined {
  // Neon keeps its log in a service of its own, which has this name as a standby.
  if (syncs || standbys === 'walproposer') return undefined
  return 'fsync is off, so a crash may lose writes: switch it on'
}

export function tableError(relation: Relation, role: string): string | undefined {
  const { name, fault, mayEnter, mayUse } = relation
  if (fault === 'foreign')
    return `the table ${name} is not of Holdfast: name another one with the option table`
  if (fault === 'unlogged')
    return `a crash would empty the table ${name}: run ALTER TABLE ${name} SET LOGGED;`
  if (fault === 'heir')
    return `other tables inherit from ${name}, and escape its key: part them with ALTER TABLE ... NO INHERIT`
  if (fault === 'fed')
    return `a subscription feeds the table ${name}, so its publisher would see no write: give the address of the publisher, or drop the subscription`
  if (!mayEnter || !mayUse)
    return `${role} may not use the table ${name}: run ${grantsOn(relation, role)}`
  if (fault !== 'hidden') return undefined
  return `row-level security hides rows of ${name} from ${role}: drop any restrictive policy, and run CREATE POLICY ${role} ON ${name} TO ${role} USING (true);`
}

/** The statements keep the newest row of each cluster. */
export function keyError(name: string, repair: string): string {
  const order = (row: string): string => `(${row}.written, ${row}.ctid)`
  const prune = `DELETE FROM ${name} a USING ${name} b WHERE a.cluster = b.cluster AND ${order('a')} < ${order('b')};`
  return `the table ${name} has no sound unique key on cluster: wait for a restore to end, or else run BEGIN; LOCK ${name}; ${prune} ${repair}; COMMIT;`
}

export function notOnSearchPathError(other: Relation, { role, homeName }: CatalogSnapshot): string {
  const own = `For a separate cluster, give the option table=${homeName}`
  const share = `To share its clusters, give the option table=${other.name}, and let its owner run ${grantsOn(other, role)}`
  return `the search_path of ${role} does not find the table ${other.name}. ${own}. ${share}`
}

export function ambiguousTableError(used: string, wanted: string): string {
  return `nodes with these settings may keep this cluster in ${used}, but the settings now lead to ${wanted}. To join those nodes, give the option table=${used}. For a separate cluster, give table=${wanted}`
}

export function rivalTableError(gone: string, rival: string): string {
  return `while the table ${gone} was gone, new nodes may have begun in ${rival}: start all nodes again with the option table=${rival}, or all with table=${gone}`
}

export function missingTableError(
  { role, homeName: name, hasHome }: CatalogSnapshot,
  isMarked: boolean,
): string {
  const quotedSchema = name.slice(0, name.lastIndexOf('.'))
  const schema = hasHome ? '' : `CREATE SCHEMA IF NOT EXISTS ${quotedSchema}; `
  const advice = `${schema}${definitionOf(name, isMarked)} ${grantsOn({ name, quotedSchema, mayEnter: false }, role)}`
  return `the table ${name} is missing, and ${role} cannot make it; let an administrator run: ${advice}`
}

function grantsOn(
  relation: Pick<Relation, 'name' | 'quotedSchema' | 'mayEnter'>,
  role: string,
): string {
  const usage = relation.mayEnter
    ? ''
    : `GRANT USAGE ON SCHEMA ${relation.quotedSchema} TO ${role}; `
  return `${usage}GRANT SELECT, INSERT, UPDATE ON ${relation.name} TO ${role};`
}

/** Patterns for `code message`, and the advice. Poolers have one code for all their errors, and the driver has none. */
const SETUP_ERRORS: readonly (readonly [RegExp, string])[] = [
  [
    /pg_hba.*(no encryption|SSL off)|(SSL|TLS)( connection)? (is )?required|connection is insecure/i,
    'the server may demand TLS: add sslmode=verify-full to the URL, or else allow this client in pg_hba.conf',
  ],
  [/pg_hba/, 'allow this client, user and database in pg_hba.conf'],
  [/does not support SSL/, 'switch TLS on at the server, or give sslmode=disable'],
  [
    /client certificate|certificate authentication|alert.*(certificate|unknown ca)/,
    'check sslcert and sslkey, and that the server trusts them',
  ],
  [
    /^ERR_TLS_CERT_ALTNAME/,
    'use the name in the certificate, or give sslmode=verify-ca&uselibpqcompat=true with sslrootcert',
  ],
  [
    /certificate|^ERR_OSSL|^ERR_SSL_|^EPROTO/,
    "check sslmode, and give the server's authority as sslrootcert; sslmode=no-verify encrypts without a check",
  ],
  [
    /tenant.*not found|no tenant identifier/i,
    "check the pooler's host, and that the user ends in .PROJECT",
  ],
  [
    /endpoint.*(not specified|not (be )?found|not exist|disabled)|\bSNI\b|inconsistent (project|endpoint)/i,
    'check the host name, and the endpoint in options',
  ],
  [/^28|authentication failed|password must be|no such user/, 'check the user and the password'],
  [/^3D000|no such database/, 'make the database, or name another one'],
  [/unsupported startup parameter/, 'remove it from the URL or the pool'],
  [/^25006/, READ_ONLY],
  [
    /^(0A|22|23|3F|42|55P02|55000)/,
    'check the table, its rights, and the options of the URL or the pool',
  ],
]

/** Outages that may also be misconfigurations. */
const POSSIBLE_SETUP_ERRORS: readonly (readonly [RegExp, string])[] = [
  [/^ENOTFOUND/, 'the host name does not exist: check it'],
  [/^ECONNREFUSED|^ENOENT/, 'no server listens there: start it, or check the host and the port'],
  [/terminated unexpectedly/, 'the server is down, or is no PostgreSQL: check it, and the port'],
  [/^55P03/, 'another session locks the table, or a write waits for a standby: see pg_locks'],
]

/** Adds advice to an error, and makes it a `StoreSetupError` if retrying cannot help. */
export function explain(cause: unknown): unknown {
  if (!(cause instanceof Error || Error.isError(cause)) || StoreSetupError.is(cause)) return cause
  // When a name has several addresses, Node.js gives the error of each, and no message of its own.
  const errors: readonly Error[] =
    'errors' in cause && Array.isArray(cause.errors) ? cause.errors : [cause]
  const message = errors.map((error) => error.message.trim()).join(', ')
  const adviceIn = (list: typeof SETUP_ERRORS): string | undefined =>
    list.find(([pattern]) => pattern.test(`${codeOf(cause)} ${message}`))?.[1]
  const setupAdvice = adviceIn(SETUP_ERRORS)
  if (setupAdvice !== undefined) return new StoreSetupError(`${message}: ${setupAdvice}`, { cause })
  const hint = adviceIn(POSSIBLE_SETUP_ERRORS)
  return hint === undefined ? cause : new Error(`${message}: ${hint}`, { cause })
}

/** Ignores the numeric code of an abort error, which could be mistaken for a SQLSTATE class. */
export function codeOf(error: unknown): string {
  const { code } = error as { readonly code?: unknown }
  return typeof code === 'string' ? code : ''
}

export function refuse(message: string): never {
  throw new StoreSetupError(message)
}
