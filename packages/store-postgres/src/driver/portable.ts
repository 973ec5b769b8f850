/** The settings with which a worker thread connects as this store would. */
import type { Portable } from '@holdfast/store/internal'
import type { PostgresPool, Settings } from '../settings.ts'

/** With one of these, a copy of the driver would log in elsewhere or less safely. */
const DEFAULTS = {
  host: 'localhost',
  port: 5_432,
  database: '',
  password: '',
  ssl: '',
  options: '',
}

export function portableSettings(
  database: PostgresPool | string,
  settings: Settings,
  table: string,
): Portable {
  const given = Object(
    typeof database === 'string' ? { connectionString: database } : database.options,
  )
  return {
    // The driver calls it on its client, which has the same `user`, `host` and `port`.
    password: (parameters) => given.password.call(parameters, parameters),
    async spec() {
      if (settings.hasHooks() || given.stream)
        return 'the pool has a connect listener, onConnect, verify, Client or stream'
      if (await hasOwnDefaults()) return 'the program has changed pg.defaults'
      // The adapter uses none of the first three. A pool hides its password and its key from a spread.
      const { types: _types, log: _log, Promise: _promise, password, ssl, ...rest } = given
      const asksPassword = typeof password === 'function'
      const options = {
        ...rest,
        password: asksPassword ? undefined : password,
        ssl: ssl?.key ? { ...ssl, key: ssl.key } : ssl,
      }
      const env = Object.entries(process.env).filter(([name]) => name.startsWith('PG'))
      return { kind: 'postgres', table, options, asksPassword, env: Object.fromEntries(env) }
    },
  }
}

let driver: Promise<typeof import('pg') | undefined> | undefined

async function hasOwnDefaults(): Promise<boolean> {
  driver ??= import('pg').catch(() => undefined)
  const defaults = (await driver)?.default.defaults
  const user = process.env[process.platform === 'win32' ? 'USERNAME' : 'USER'] ?? ''
  const differs = ([key, value]: [string, unknown]): boolean =>
    (Object(defaults)[key] || '') !== value
  return defaults !== undefined && Object.entries({ ...DEFAULTS, user }).some(differs)
}
