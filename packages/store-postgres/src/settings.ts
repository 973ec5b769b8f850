/** Derives the connection settings from a URL or a pool. */
import type { Socket } from 'node:net'
import { checkStoreUrl } from '@holdfast/store'
import { refuse } from './errors.ts'
import { poolWarnings, urlWarnings } from './parameters.ts'
import { modeOf, TLS_PARAMETERS, tlsOf } from './tls.ts'

/** Other libraries' clients, by a member that each has. */
const CLIENTS = { unsafe: 'postgres.js', $queryRaw: 'Prisma', $with: 'drizzle', migrate: 'knex' }

/** A `Pool` of `pg`. */
export interface PostgresPool {
  readonly options: object
}

interface Config {
  readonly connectionString?: string | undefined
  readonly host?: string | undefined
  readonly port?: number | string | undefined
  readonly database?: string | undefined
  readonly ssl?: unknown
  readonly stream?: (config: object) => Socket
  readonly Client?: object
  readonly onConnect?: (client: object) => unknown
  readonly verify?: (client: object, done: (error?: unknown) => void) => void
}

interface Pool {
  readonly options: Config
  connect?(): Promise<{ release(): void }>
  rawListeners?(event: string): ((client: object) => void)[]
}

export interface Settings {
  /** `postgres://host:port`. */
  readonly server: string
  readonly description: string
  readonly host: string | undefined
  /** The path of a Unix socket, or a port and a host. */
  readonly endpoint: string | readonly [number, string]
  /** Parameters of the URL. */
  readonly table: string | undefined
  readonly schema: string | undefined
  readonly needsBinding: boolean
  readonly hasTlsMode: boolean
  readonly pool: Pool | undefined
  /** The driver's class, once it is known. */
  Client?: object | undefined
  /** The client of the last login. It has what `pg.defaults` and a password function have given. */
  lastLogin?: object
  /** What the driver has found in `.pgpass`, until the server refuses it. It reads that file in libuv's pool. */
  filePassword?: string | undefined
  /** True when the pool prepares each new connection. */
  hasHooks(): boolean
  /** The options for a new client. Rejects with `StoreSetupError`. */
  config(): Promise<object>
  /** Emits each distinct warning once. */
  warn(message: string): void
}

/** Throws `StoreSetupError`. */
export function readSettings(database: PostgresPool | string): Settings {
  const options = optionsOf(database)
  const pool: Pool | undefined = typeof database === 'string' ? undefined : database
  const url = urlOf(options.connectionString)
  const given = Object.fromEntries(url?.searchParams ?? [])
  const address = addressOf(url === undefined ? options : partsOf(url))
  const warned = new Set<string>()
  const warn = (message: string): void => {
    if (!warned.has(message))
      process.emitWarning(`${address.description}: ${message}`, 'HoldfastWarning')
    warned.add(message)
  }
  const { channel_binding: binding, schema, replication, sslnegotiation } = given
  if (replication) refuse('the URL asks for replication: remove that parameter')
  const mode = modeOf(given)
  const ssl = mode === undefined ? undefined : tlsOf(given, mode)
  for (const warning of [...poolWarnings(options), ...(url ? urlWarnings(url) : [])]) warn(warning)
  if (ssl && typeof options.ssl === 'object') {
    warn("the URL's parameters for TLS replace the option ssl of the pool: keep one of them")
  }
  return {
    ...address,
    table: url?.searchParams.get('table') ?? undefined,
    schema: schema || undefined,
    needsBinding: binding === 'require',
    hasTlsMode: mode !== undefined,
    pool,
    hasHooks: () =>
      Boolean(
        options.onConnect ?? options.verify ?? options.Client ?? pool?.rawListeners?.('connect')[0],
      ),
    config: async () => ({
      ...copyOf(options),
      ...(ssl && { ssl: await ssl() }),
      // In the URL, it would make the driver replace `ssl`.
      ...(sslnegotiation && { sslnegotiation }),
      ...(binding && { enableChannelBinding: binding !== 'disable' }),
    }),
    warn,
  }
}

/** A program may change the options of its pool, so each connection takes a new copy. */
function copyOf(options: Config): object {
  const isOwn = (pair: string): boolean =>
    [...TLS_PARAMETERS, 'query_timeout', 'sslnegotiation'].includes(pair.replace(/=.*/s, ''))
  return {
    ...options,
    // A pool's password is not enumerable, so the spread omits it.
    password: (options as { readonly password?: unknown }).password,
    connectionString: options.connectionString?.replace(/(?<=\?)[^#]*/, (query) =>
      query
        .split('&')
        .filter((pair) => !isOwn(pair))
        .join('&'),
    ),
    // The driver's own timeouts close the socket, and leave the backend blocked.
    connectionTimeoutMillis: 0,
    query_timeout: 0,
    keepAlive: true,
    keepAliveInitialDelayMillis: 5_000,
    // For `sendPrepared`. An older driver ignores it.
    pipeline: true,
  }
}

function optionsOf(database: PostgresPool | string): Config {
  if (typeof database === 'string') {
    checkStoreUrl(database)
    return { connectionString: database }
  }
  const given = Object(database)
  const options: Config | undefined = typeof database === 'object' ? given.options : undefined
  const kind = Object.entries(CLIENTS).find(([key]) => key in given)?.[1] ?? given.constructor?.name
  // The options of another library would lead to the driver's default database.
  const isFit = 'totalCount' in given || kind === 'Object' || options?.connectionString
  if (typeof options !== 'object' || !(isFit || options.database))
    refuse(`postgres() needs a Pool of pg, or a URL, but got ${database && kind}`)
  // The driver takes an @ in a parameter, and the pool works with it already.
  checkStoreUrl(options.connectionString?.replace(/[?&]\w+=[^&]*/g, '') ?? '')
  if (options.stream && typeof options.stream !== 'function')
    refuse('the stream of the pool serves one connection only: give a function')
  return options
}

/** The parts of the settings that are safe to display. */
function addressOf(given: Config): Pick<Settings, 'server' | 'description' | 'host' | 'endpoint'> {
  const { PGHOST, PGPORT, PGDATABASE } = process.env
  const host = given.host || PGHOST || 'localhost'
  const port = given.port || PGPORT || 5_432
  const isSocket = host.startsWith('/')
  if (!isSocket && host.includes(',')) refuseHosts()
  if (!(Number(port) >= 1 && Number(port) < 65_536))
    refuse('the port of the store is unfit: give one number from 1 to 65535')
  const bareHost = host.replace(/^\[|\]$/g, '')
  const server = `postgres://${host}:${port}`
  return {
    server,
    description: `${server}/${given.database || PGDATABASE || ''}`,
    host: isSocket ? undefined : bareHost,
    endpoint: isSocket ? `${host}/.s.PGSQL.${port}` : [Number(port), bareHost],
  }
}

function urlOf(text: string | undefined): URL | undefined {
  if (text === undefined) return undefined
  // A URL for a socket may have a user and no host.
  const url = URL.parse(text) ?? URL.parse(text.replace('@/', '@localhost/'))
  // The driver would take `postgres:shop` for the database `hop`.
  if (url !== null && /^(postgres(ql)?:(\/|\?|$)|socket:)/.test(url.href)) return url
  if (/^postgres(ql)?:\/\/([^/]*@)?[^/@]*,[^/@]*(\/|$)/.test(text)) refuseHosts()
  refuse('the URL of the store must have the form postgres://user:password@host:port/database')
}

function refuseHosts(): never {
  refuse('the driver cannot choose among several hosts: give one name or proxy for the primary')
}

function partsOf({ hostname, port, pathname, searchParams, protocol }: URL): Config {
  if (protocol === 'socket:') return { host: pathname }
  const host = searchParams.get('host') ?? hostname.replace(/%2f/gi, '/')
  const text = searchParams.get('port') ?? port
  return { host, port: Number(text) || text, database: pathname.slice(1) }
}
