/** The settings with which a worker thread connects as this store would. */
import type { Portable, StoreSpec } from '@holdfast/store/internal'
import type { PostgresPool, Settings } from '../settings.ts'
import type { TableLocation } from '../table.ts'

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
  locate: () => TableLocation | undefined,
): Portable {
  const given = Object(
    typeof database === 'string' ? { connectionString: database } : database.options,
  )
  return {
    // The driver calls it on its client, which has the same `user`, `host` and `port`.
    password: (parameters) => given.password.call(parameters, parameters),
    async spec() {
      if (await hasOwnDefaults()) return 'the program has changed pg.defaults'
      if (given.Client || given.stream)
        return 'the pool has its own Client or stream: if Holdfast needs neither, give postgres() the URL instead'
      const hooks = { hasHooks: settings.hasHooks(), setup: locate()?.setup }
      return { ...specOf(table, given, given.password), ...hooks }
    },
    // Hooks run after the login. What matters of them is the table and the role that they have led to.
    exitSpec() {
      const place = locate()
      if (!place || given.stream || given.Client) return undefined
      const login = Object(settings.lastLogin)
      // The copy derives TLS from a mode by itself.
      const ssl = settings.hasTlsMode ? undefined : login.ssl
      const spec = specOf(place.name, { ...given, ssl }, login.password)
      // The empty parts of a URL override the options, but not the environment.
      for (const key of ['host', 'port', 'database', 'user', 'password'])
        if (/string|number/.test(typeof login[key]))
          spec.env[`PG${key.toUpperCase()}`] = String(login[key])
      return { ...spec, setup: place.role && `SET ROLE ${place.role}` }
    },
  }
}

function specOf(table: string, given: object, password: unknown): StoreSpec & { kind: 'postgres' } {
  // The adapter uses none of the first three. A pool hides its password and its key from a spread.
  const { types: _t, log: _l, Promise: _p, onConnect: _o, verify: _v, ssl, ...rest } = Object(given)
  const asksPassword = typeof password === 'function'
  const options = {
    ...rest,
    password: asksPassword ? undefined : password,
    ssl: ssl?.key ? { ...ssl, key: ssl.key } : ssl,
  }
  const env = Object.fromEntries(Object.entries(process.env).filter(([key]) => /^PG/.test(key)))
  return { kind: 'postgres', table, options, asksPassword, env }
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
