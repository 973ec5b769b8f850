import { checkStoreUrl, type Store, type StoredRecord, StoreSetupError } from '@holdfast/store'
import { Connections } from './driver/connections.ts'
import { checkSetup, explain } from './setup.ts'

/** A `Pool` of `pg`. */
export interface PostgresPool {
  readonly options: object
}

/** Where the record is kept. */
export interface PostgresOptions {
  /** The table, perhaps with its schema. Default: the parameter `table` of the URL, or else `holdfast`. */
  readonly table?: string
}

/**
 * Settings for one statement. An operator may weaken the commit after the check. And while the primary waits for its
 * standby, later writers would wait for the row, each with a connection.
 */
const SETTINGS = `(SELECT set_config('lock_timeout', '2s', true), set_config('synchronous_commit',
  regexp_replace(current_setting('synchronous_commit'), '^(off|local)$', 'on'), true)) AS settings (a, b)`

/**
 * A store in the database of a pool, or at a `postgres://` URL. It takes only the settings of a pool, and opens a
 * connection of its own. So a program that has used up its pool loses no lock. Throws `StoreSetupError`.
 */
export function postgres(database: PostgresPool | string, options: PostgresOptions = {}): Store {
  const config = configOf(database)
  const { table: ofUrl, ...place } = placeOf(config)
  const table = options.table ?? ofUrl ?? 'holdfast'
  if (!/^([a-z_]\w{0,62}\.)?[a-z_]\w{0,62}$/i.test(table)) {
    throw new StoreSetupError('table must be a plain name such as holdfast, or myschema.holdfast')
  }
  const connections = new Connections(config)
  const refuse = (error: unknown): never => {
    throw explain(error, table)
  }
  const select = `SELECT stamp, record AS text FROM ${table} WHERE cluster = $1`
  const insert = `INSERT INTO ${table} (cluster, stamp, record, written)
    SELECT $1, $2, $3, now() FROM ${SETTINGS} ON CONFLICT DO NOTHING`
  // A second writer waits for the first, and then compares the stamp again.
  const update = `UPDATE ${table} SET stamp = $2, record = $3, written = now() FROM ${SETTINGS}
    WHERE cluster = $1 AND stamp = $4`
  return {
    ...place,
    check: (_cluster, signal) => checkSetup(connections, table, signal).catch(refuse),
    async read(cluster, signal) {
      const { rows } = await connections
        .query<StoredRecord>(select, [cluster], signal)
        .catch(refuse)
      return rows[0]
    },
    async swap(cluster, expected, { stamp, text }, signal) {
      const [statement, more] = expected === undefined ? [insert, []] : [update, [expected]]
      const { rowCount } = await connections
        .query(statement, [cluster, stamp, text, ...more], signal)
        .catch(refuse)
      return rowCount === 1
    },
    close: async () => connections.close(),
  }
}

interface Config {
  readonly connectionString?: string | undefined
  readonly host?: string | undefined
  readonly port?: number | undefined
  readonly database?: string | undefined
}

/** A pool hides its password from copies, so its options are passed on as they are. */
function configOf(database: PostgresPool | string): Config {
  if (typeof database === 'string') {
    checkStoreUrl(database)
    return { connectionString: database }
  }
  if (typeof database?.options !== 'object')
    throw new StoreSetupError('postgres() needs a Pool of pg, or a URL')
  // The driver takes an @ in a parameter, and the pool works with it already.
  checkStoreUrl((database.options as Config).connectionString?.replace(/[?&]\w+=[^&]*/g, '') ?? '')
  return database.options
}

/** What may be shown of the settings. */
function placeOf(
  config: Config,
): Pick<Store, 'description' | 'host'> & { readonly table: string | undefined } {
  const { PGHOST, PGPORT, PGDATABASE } = process.env
  const url = urlOf(config.connectionString)
  const given = url === undefined ? config : partsOf(url)
  const host = given.host || PGHOST || 'localhost'
  const port = given.port || PGPORT || 5_432
  const isSocket = host.startsWith('/')
  return {
    description: `postgres://${host}:${port}/${given.database || PGDATABASE || ''}`,
    host: isSocket ? undefined : host.replace(/^\[|\]$/g, ''),
    table: url?.searchParams.get('table') ?? undefined,
  }
}

function urlOf(text: string | undefined): URL | undefined {
  if (text === undefined) return undefined
  // A URL for a socket may have a user and no host.
  const url = URL.parse(text) ?? URL.parse(text.replace('@/', '@localhost/'))
  if (url !== null && /^(postgres(ql)?|socket):$/.test(url.protocol)) return url
  throw new StoreSetupError(
    'the URL of the store must have the form postgres://user:password@host:port/database',
  )
}

function partsOf({ hostname, port, pathname, searchParams, protocol }: URL): Config {
  if (protocol === 'socket:') return { host: pathname }
  const host = searchParams.get('host') ?? hostname.replace(/%2f/gi, '/')
  return { host, port: Number(searchParams.get('port') ?? port), database: pathname.slice(1) }
}
