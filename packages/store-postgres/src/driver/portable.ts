/** The settings with which a worker thread connects as this store would. */
import type { Portable, StoreSpec } from '@holdfast/store/internal'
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
  locate: () => { readonly name: string; readonly role: string | undefined } | undefined,
): Portable {
  const given = Object(
    typeof database === 'string' ? { connectionString: database } : database.options,
  )
  const specOf = (name: string, password: unknown, role?: string): StoreSpec => {
    // The adapter uses none of the first three. A pool hides its password and its key from a spread.
    const { types: _t, log: _l, Promise: _p, onConnect: _o, verify: _v, ssl, ...rest } = given
    const asksPassword = typeof password === 'function'
    const options = {
      ...rest,
      password: asksPassword ? undefined : password,
      ssl: ssl?.key ? { ...ssl, key: ssl.key } : ssl,
    }
    const env = Object.fromEntries(Object.entries(process.env).filter(([key]) => /^PG/.test(key)))
    return { kind: 'postgres', table: name, options, asksPassword, env, role }
  }
  let logsInAlike = false
  return {
    // The driver calls it on its client, which has the same `user`, `host` and `port`.
    password: (parameters) => given.password.call(parameters, parameters),
    async spec() {
      logsInAlike = !((await hasOwnDefaults()) || given.stream || given.Client)
      if (settings.hasHooks() || given.stream)
        return 'the pool has a connect listener, onConnect, verify, Client or stream'
      return logsInAlike ? specOf(table, given.password) : 'the program has changed pg.defaults'
    },
    // Hooks run after the login. What matters of them is the table and the role that they have led to.
    exitSpec() {
      const place = locate()
      const password = typeof given.password === 'function' ? settings.lastPassword : given.password
      return logsInAlike && place ? specOf(place.name, password, place.role) : undefined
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
