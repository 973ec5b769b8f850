/**
 * Revokes default privileges that the table has picked up, as after a restore or when an earlier release
 * created it.
 *
 * The catalog does not show under which of the privileged roles nodes run. So each process registers its role
 * in the table. The owner revokes the other roles' privileges once all members have been registered for
 * `SETTLE_MINUTES`.
 */
import { RIGHTS, type UnexpectedGrantee, unexpectedGrantees } from './catalog.ts'
import type { Connections } from './driver/connections.ts'
import { literal, type Statement } from './driver/transaction.ts'
import type { Settings } from './settings.ts'

/** A node that has stopped for its upgrade has this long to start again. */
const SETTLE_MINUTES = 10
const AUDIT_INTERVAL_MS = 60_000
/** Kept short, because the node's own calls queue behind an audit. */
const AUDIT_TIMEOUT_MS = 2_000
/**
 * A role is registered as a row whose cluster is this prefix plus the role. Its record lists the role's
 * latest incarnations, and its stamp holds the table's `RIGHTS`.
 */
const ROLE_ROW_PREFIX = ' role '

interface Target {
  readonly name: string
  readonly opening: readonly Statement[]
}

export class Grants {
  readonly #connections: Connections
  readonly #settings: Settings
  readonly #closed = new AbortController()
  #table: Target | undefined
  #rights: string | null = null
  #incarnation: string | undefined
  #lastWarning: string | undefined
  /** Fires when the next audit is due. */
  #pause: AbortSignal | undefined

  constructor(connections: Connections, settings: Settings) {
    this.#connections = connections
    this.#settings = settings
  }

  /** Takes the `RIGHTS` that a call has seen, and audits the table if they have changed. Never rejects. */
  async inspect(table: Target, rights: string | null, signal?: AbortSignal): Promise<void> {
    if (rights === this.#rights) return
    this.#table = table
    this.#rights = rights
    await this.#audit(signal)
  }

  /** From now on each audit registers this process's role. */
  async noteStart(incarnation: string, signal: AbortSignal): Promise<void> {
    this.#incarnation = incarnation
    await this.#audit(signal)
  }

  close(): void {
    this.#closed.abort()
  }

  /** A failed audit leaves the privileges unchanged, and the next one retries. */
  async #audit(late = AbortSignal.timeout(AUDIT_TIMEOUT_MS)): Promise<void> {
    if (this.#table === undefined || this.#rights === null || this.#closed.signal.aborted) return
    const pause = AbortSignal.timeout(AUDIT_INTERVAL_MS)
    this.#pause = pause
    const signal = AbortSignal.any([late, this.#closed.signal])
    const isDone = await this.#settle(this.#table, signal).catch(() => false)
    // Besides checking the timeout, this keeps `late` from being garbage-collected.
    if (isDone && !late.aborted) return
    pause.addEventListener('abort', () => {
      if (this.#pause === pause) void this.#audit()
    })
  }

  /** True when this process has nothing more to do until the rights change. */
  async #settle(table: Target, signal: AbortSignal): Promise<boolean> {
    const { name, opening } = table
    const defaults = (await this.#revokeUnneeded(table, signal)).filter((one) => one.isDefault)
    if (defaults.length === 0 || this.#incarnation === undefined) return true
    const statements = [...opening, registerRole(name, this.#incarnation), settledRoles(name)]
    const [roles] = await this.#connections.run<string[]>('write', statements, signal)
    if (!defaults.some((one) => one.mayRevoke)) return true
    if (roles === undefined) return false
    const unused = defaults.filter((one) => !roles.includes(one.name))
    // A node may have had its rights through a group or PUBLIC.
    const after: Statement =
      roles.length > 0
        ? `GRANT SELECT, INSERT, UPDATE ON ${name} TO ${roles.join(', ')}`
        : `DELETE FROM ${name} WHERE cluster LIKE '${ROLE_ROW_PREFIX}%'`
    return unused.length === 0 || (await this.#revoke(table, unused, [after], signal))
  }

  /** Revokes the privileges that no node can need. Returns the remaining grantees, and warns about them. */
  async #revokeUnneeded(table: Target, signal: AbortSignal): Promise<readonly UnexpectedGrantee[]> {
    const { name, opening } = table
    const all = await this.#connections.run<UnexpectedGrantee>(
      'read',
      [...opening, unexpectedGrantees(name)],
      signal,
    )
    const unneeded = all.filter(({ isSpare, mayRevoke }) => isSpare && mayRevoke)
    const isRevoked = unneeded.length > 0 && (await this.#revoke(table, unneeded, [], signal))
    const left = all.filter((one) => !(isRevoked && unneeded.includes(one)))
    const others = left.filter(({ isMine }) => !isMine)
    const warning = others.length > 0 ? warningOf(name, others) : undefined
    if (warning !== undefined && warning !== this.#lastWarning) this.#settings.warn(warning)
    this.#lastWarning = warning
    return left
  }

  async #revoke(
    { name, opening }: Target,
    some: readonly UnexpectedGrantee[],
    after: readonly Statement[],
    signal: AbortSignal,
  ): Promise<boolean> {
    const text = revocation(name, some)
    const done = this.#connections.run('write', [...opening, text, ...after], signal)
    if (!(await done.catch(() => undefined))) return false
    this.#settings.warn(`${name} holds the secret of the nodes, so Holdfast ran ${text}`)
    return true
  }
}

function warningOf(name: string, others: readonly UnexpectedGrantee[]): string {
  const plan = others.some(({ isDefault, mayRevoke }) => isDefault && mayRevoke)
    ? `; Holdfast revokes default privileges after ${SETTLE_MINUTES} minutes, unless a node has used them`
    : ''
  return `${name} holds the secret of the nodes, and is open to ${listOf(others)}${plan}: unless nodes depend on that, run ${revocation(name, others)}`
}

function listOf(some: readonly UnexpectedGrantee[]): string {
  return some.map(({ name }) => name).join(', ')
}

function revocation(name: string, some: readonly UnexpectedGrantee[]): string {
  return `REVOKE ALL ON ${name} FROM ${listOf(some)};`
}

/**
 * Registers the process under its role. The wait restarts when the privileges change, and while a running
 * cluster has an unregistered member.
 */
function registerRole(name: string, incarnation: string): Statement {
  const hasUnregisteredMember = `EXISTS (SELECT FROM ${name} AS r, jsonb_array_elements(
      CASE WHEN r.cluster NOT LIKE '${ROLE_ROW_PREFIX}%' THEN r.record::jsonb #> '{view,members}' END) AS member
    WHERE r.written > now() - interval '${SETTLE_MINUTES} min' AND NOT EXISTS (SELECT FROM ${name} AS n
      WHERE n.cluster LIKE '${ROLE_ROW_PREFIX}%' AND strpos(n.record, member ->> 'incarnation') > 0))`
  return `INSERT INTO ${name} AS own (cluster, stamp, record, written)
    SELECT '${ROLE_ROW_PREFIX}' || current_user, concat(${RIGHTS}), ${literal(incarnation)}, now() FROM pg_class AS c WHERE oid = to_regclass(${literal(name)})
    ON CONFLICT (cluster) DO UPDATE SET stamp = excluded.stamp,
      written = CASE WHEN own.stamp <> excluded.stamp OR ${hasUnregisteredMember} THEN now() ELSE own.written END,
      record = CASE WHEN strpos(own.record, excluded.record) > 0 THEN own.record ELSE right(own.record || ' ' || excluded.record, 4000) END`
}

/**
 * Selects the registered roles that may use the table and do not own it, quoted for SQL. Yields no row until
 * the wait is over.
 */
function settledRoles(name: string): Statement {
  return `SELECT coalesce(json_agg(r.oid::regrole::text) FILTER (WHERE NOT pg_has_role(r.oid, c.relowner, 'USAGE')
      AND has_table_privilege(r.oid, c.oid, 'SELECT') AND has_table_privilege(r.oid, c.oid, 'INSERT')
      AND has_table_privilege(r.oid, c.oid, 'UPDATE')), '[]')
    FROM pg_class AS c, ${name} AS n LEFT JOIN pg_roles AS r ON n.cluster = '${ROLE_ROW_PREFIX}' || r.rolname
    WHERE c.oid = to_regclass(${literal(name)}) AND n.cluster LIKE '${ROLE_ROW_PREFIX}%'
    HAVING max(n.written) < now() - interval '${SETTLE_MINUTES} min'`
}
