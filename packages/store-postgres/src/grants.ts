/**
 * Closes a table that has taken default privileges, as one of an earlier release has.
 *
 * The catalog cannot tell a role that may write from a role under which a node runs. So each process notes its role in the
 * table. The owner revokes the rights of the other roles when all members have had a note for `SETTLE_MINUTES`.
 */
import type { Relation, Stranger } from './catalog.ts'
import { strangers } from './catalog.ts'
import type { Connections } from './driver/connections.ts'
import type { Statement } from './driver/transaction.ts'
import type { Settings } from './settings.ts'

/** A node that has stopped for its upgrade has this long to start again. */
const SETTLE_MINUTES = 10
const LOOK_MS = 60_000
const LOOK_WITHIN_MS = 5_000
/** A note is a row with this text and the role in place of a cluster. Its record lists the last processes of that role. */
const NOTE = ' role '

export class Grants {
  readonly #connections: Connections
  readonly #settings: Settings
  #table: { readonly relation: Relation; readonly opening: readonly Statement[] } | undefined
  #needsNotes = false
  /** Ends the pause before the next look. */
  #pause: AbortSignal | undefined

  constructor(connections: Connections, settings: Settings) {
    this.#connections = connections
    this.#settings = settings
  }

  /** Takes away the rights that no node can need, and warns of those that a node may need. */
  async inspect(
    relation: Relation,
    opening: readonly Statement[],
    signal: AbortSignal,
  ): Promise<void> {
    if (this.#table !== undefined || !relation.hasGrants) return
    const { name, isOwn, isMarked } = relation
    const all = await this.#connections.run<Stranger>('read', [...opening, strangers(name)], signal)
    this.#table = { relation, opening }
    const spare = all.filter(({ isSpare }) => isSpare && isOwn)
    const isRevoked = spare.length > 0 && (await this.#revoke(spare, [], signal))
    const left = all.filter((one) => !(isRevoked && spare.includes(one)))
    // A table of this release took no default privileges, so its administrator has given these.
    this.#needsNotes = !isMarked && left.some(({ isDefault }) => isDefault)
    const others = left.filter(({ isMine }) => !isMine)
    if (others.length === 0) return
    const plan = `; Holdfast revokes unused default privileges ${SETTLE_MINUTES} minutes after the upgrade`
    this.#settings.warn(
      `${name} holds the secret of the nodes, and is open to ${listOf(others)}${this.#needsNotes && isOwn ? plan : ''}: unless nodes depend on that, run ${revocation(name, others)}`,
    )
  }

  /** Notes the role of this process. The owner then looks each minute whether it can close the table. */
  async noteStart(incarnation: string, signal: AbortSignal): Promise<void> {
    if (this.#needsNotes) await this.#look(incarnation, signal)
  }

  close(): void {
    this.#pause = undefined
  }

  /** A look that fails leaves the rights as they are, and the next one tries again. */
  async #look(incarnation: string, signal: AbortSignal): Promise<void> {
    const pause = AbortSignal.timeout(LOOK_MS)
    this.#pause = pause
    if (await this.#settle(incarnation, signal).catch(() => false)) return
    pause.addEventListener('abort', () => {
      if (this.#pause === pause) void this.#look(incarnation, AbortSignal.timeout(LOOK_WITHIN_MS))
    })
  }

  /** True when this process has nothing more to do. */
  async #settle(incarnation: string, signal: AbortSignal): Promise<boolean> {
    if (this.#table === undefined) return true
    const { relation, opening } = this.#table
    const { name, isOwn } = relation
    const run = <Row>(task: 'read' | 'write', ...statements: Statement[]): Promise<Row[]> =>
      this.#connections.run<Row>(task, [...opening, ...statements], signal)
    const defaults = (await run<Stranger>('read', strangers(name))).filter((one) => one.isDefault)
    if (defaults.length === 0) return true
    const [roles] = await run<string[]>('write', note(name, incarnation), settledRoles(name))
    if (!isOwn || roles === undefined) return !isOwn
    const unused = defaults.filter((one) => !roles.includes(one.name))
    // A node may have had its rights through a group or PUBLIC.
    const after: Statement =
      roles.length > 0
        ? [`GRANT SELECT, INSERT, UPDATE ON ${name} TO ${roles.join(', ')}`]
        : [`DELETE FROM ${name} WHERE cluster LIKE '${NOTE}%'`]
    return unused.length === 0 || (await this.#revoke(unused, [after], signal))
  }

  async #revoke(
    some: readonly Stranger[],
    after: readonly Statement[],
    signal: AbortSignal,
  ): Promise<boolean> {
    if (this.#table === undefined) return false
    const { name } = this.#table.relation
    const text = revocation(name, some)
    const done = this.#connections.run('write', [...this.#table.opening, [text], ...after], signal)
    if (!(await done.catch(() => undefined))) return false
    this.#settings.warn(`${name} holds the secret of the nodes, so Holdfast ran ${text}`)
    return true
  }
}

function listOf(some: readonly Stranger[]): string {
  return some.map(({ name }) => name).join(', ')
}

function revocation(name: string, some: readonly Stranger[]): string {
  return `REVOKE ALL ON ${name} FROM ${listOf(some)};`
}

/** Notes the process under its role. The wait begins again while a running cluster has a member without a note. */
function note(name: string, incarnation: string): Statement {
  const hasStranger = `EXISTS (SELECT FROM ${name} AS r, jsonb_array_elements(
      CASE WHEN r.cluster NOT LIKE '${NOTE}%' THEN r.record::jsonb #> '{view,members}' END) AS member
    WHERE r.written > now() - interval '${SETTLE_MINUTES} min' AND NOT EXISTS (SELECT FROM ${name} AS n
      WHERE n.cluster LIKE '${NOTE}%' AND strpos(n.record, member ->> 'incarnation') > 0))`
  const text = `INSERT INTO ${name} AS own (cluster, stamp, record, written) VALUES ('${NOTE}' || current_user, '0', $1::text, now())
    ON CONFLICT (cluster) DO UPDATE SET written = CASE WHEN ${hasStranger} THEN now() ELSE own.written END,
      record = CASE WHEN strpos(own.record, $1) > 0 THEN own.record ELSE right(own.record || ' ' || $1, 4000) END`
  return [text, incarnation]
}

/** Gives the noted roles that do not own the table, quoted for SQL. Gives nothing before the wait is over. */
function settledRoles(name: string): Statement {
  const text = `SELECT coalesce(json_agg(r.oid::regrole::text) FILTER (WHERE NOT pg_has_role(r.oid, c.relowner, 'USAGE')), '[]')
    FROM pg_class AS c, ${name} AS n LEFT JOIN pg_roles AS r ON n.cluster = '${NOTE}' || r.rolname
    WHERE c.oid = to_regclass($1) AND n.cluster LIKE '${NOTE}%'
    HAVING max(n.written) < now() - interval '${SETTLE_MINUTES} min'`
  return [text, name]
}
