/**
 * Finds URL and pool settings that have no effect. They only get a warning, since an error would stop a
 * running service.
 */
import { TLS_PARAMETERS, unusedTlsParameters } from './tls.ts'

const splitNames = (text: string): readonly string[] => text.split(/\s+/)

/** The driver obeys these, in a URL and in a pool. */
const OF_DRIVER =
  splitNames(`host port user password options application_name fallback_application_name
  client_encoding sslnegotiation statement_timeout lock_timeout idle_in_transaction_session_timeout`)

/** These tune a pool, a cache or a timeout. The adapter has no pool or cache, and sets its own timeouts. */
const IGNORED = splitNames(`pgbouncer connection_limit pool_timeout connect_timeout socket_timeout
  query_timeout statement_cache_size max_connection_lifetime max_idle_connection_lifetime supa pool binary
  keepalives keepalives_idle keepalives_interval keepalives_count tcp_user_timeout load_balance_hosts`)

const OF_URL = [
  ...OF_DRIVER,
  ...IGNORED,
  ...TLS_PARAMETERS,
  ...splitNames('table schema channel_binding target_session_attrs gssencmode sslsni'),
]

const OF_POOL = [
  ...OF_DRIVER,
  ...splitNames(`connectionString database ssl stream Client onConnect verify enableChannelBinding
    scramMaxIterations keepAlive keepAliveInitialDelayMillis connectionTimeoutMillis query_timeout types binary
    pipeline Promise log max min poolSize maxUses maxLifetimeSeconds idleTimeoutMillis allowExitOnIdle`),
]

/** The values that the adapter can obey. */
const VALUES = new Map([
  ['sslmode', splitNames('disable allow prefer require verify-ca verify-full no-verify')],
  ['ssl', splitNames('true false 1 0 no-verify require')],
  ['sslaccept', splitNames('strict accept_invalid_certs')],
  ['uselibpqcompat', splitNames('true false')],
  ['channel_binding', splitNames('require prefer disable')],
  ['target_session_attrs', splitNames('any read-write primary')],
  ['gssencmode', splitNames('disable prefer')],
  ['sslsni', ['1']],
])

export function urlWarnings({ searchParams, hash, protocol }: URL): readonly string[] {
  const known = protocol === 'socket:' ? [...OF_URL, 'db', 'encoding'] : OF_URL
  const warningFor = ([name, value]: [string, string]): string | readonly [] => {
    // A name without a value may be the end of a password with a bare &.
    const shown = value !== '' && /^[\w-]+$/.test(name) ? `the parameter ${name}` : 'a parameter'
    if (!known.includes(name)) return `${shown} of the URL has no effect: fix or remove it`
    if (new Set(searchParams.getAll(name)).size > 1) return `the URL has ${name} twice: remove one`
    const inner = name === 'options' ? undefined : /[?;,]([a-z_]+)=/.exec(value)?.[1]
    if (inner !== undefined && known.includes(inner))
      return `${inner} has no effect inside the value of ${name}: write & before it`
    const values = VALUES.get(name)
    if (values === undefined || values.includes(value)) return []
    return `the value of ${name} in the URL is not obeyed: give one of ${values.join(', ')}`
  }
  return [
    ...[...searchParams].flatMap(warningFor),
    ...unusedTlsParameters(Object.fromEntries(searchParams)).map(
      (name) => `the parameter ${name} of the URL has no effect: add sslmode=require`,
    ),
    ...(hash === '' ? [] : ['the part of the URL behind # has no effect: write # as %23']),
  ]
}

export function poolWarnings(options: object): readonly string[] {
  return Object.entries(options)
    .filter(([name, value]) => value !== undefined && !OF_POOL.includes(name))
    .map(([name]) => `the option ${name} of the pool has no effect on Holdfast: fix or remove it`)
}
