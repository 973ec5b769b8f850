import { hasPostgres, PASSWORD, startPostgres } from '@holdfast/servers'
import { describeStore } from '@holdfast/store/conformance'
import { postgres } from '@holdfast/store-postgres'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { recordOf } from '../examples/alone.ts'
import { checked, patient, recordAt, session } from './fixtures.ts'

describe.skipIf(!hasPostgres)('with a server (skipped where PostgreSQL is not installed)', () => {
  let server: Awaited<ReturnType<typeof startPostgres>>
  beforeAll(async () => {
    server = await startPostgres()
  })
  afterAll(() => server.stop())

  const configure = (setting: string, value: string) => server.configure(setting, value)

  async function loseStandby() {
    await configure('synchronous_standby_names', 'absent')
    return () => configure('synchronous_standby_names', '')
  }

  async function refusalOf(url: string): Promise<string> {
    const error = await recordOf(url, 'shop').catch((thrown) => thrown)
    expect(error).toMatchObject({ name: 'StoreSetupError' })
    expect(error.message).not.toMatch(/w0rd/)
    return error.message
  }

  describeStore('PostgreSQL', {
    open: () => postgres(server.urlOf()),
    password: 'w0rd',
    crash: () => server.crash(),
    freeze: loseStandby,
  })

  test('a pool gives its settings, and may be used up', async () => {
    const { port } = new URL(server.urlOf())
    const pool = new pg.Pool({
      host: '127.0.0.1',
      port,
      user: 'admin',
      password: PASSWORD,
      database: 'postgres',
      max: 1,
    })
    const taken = await pool.connect()
    const store = postgres(pool, { table: 'public.of_a_pool' })
    await store.check('shop', patient())
    expect(await store.swap('shop', undefined, { stamp: 'a', text: '{}' }, patient())).toBe(true)
    expect(store.description).toBe(`postgres://127.0.0.1:${port}/postgres`)
    taken.release()
    await Promise.all([store.close(), pool.end()])
  })

  test('a write that no standby has confirmed is never a success, whatever the settings say', async () => {
    const options = '-c%20client_min_messages=error'
    const store = postgres(`${server.urlOf()}?table=unconfirmed&options=${options}`)
    await store.check('shop', patient())
    await store.close()
    await configure('synchronous_commit', 'off')
    onTestFinished(() => configure('synchronous_commit', 'on'))
    onTestFinished(await loseStandby())
    const swap = store
      .swap('shop', undefined, { stamp: 'a', text: '{}' }, patient())
      .catch((error) => error.message)
    const cancel =
      "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
    await Promise.race([swap, expect.poll(() => server.sql(cancel)).toHaveLength(1)])
    expect(await swap).toContain('canceling wait for synchronous replication')
  })

  test.each(['on', 'off'])('names are quoted with standard_conforming_strings %s', async (mode) => {
    const store = await checked(
      `${server.urlOf()}?options=-c%20standard_conforming_strings=${mode}`,
    )
    const cluster = `${mode}\\'; $1 $$ -- é\\`
    expect(await store.swap(cluster, undefined, recordAt('a'), patient())).toBe(true)
    expect(await store.read(cluster, patient())).toEqual(recordAt('a'))
    expect(await server.sql('SELECT cluster FROM holdfast')).toContainEqual({ cluster })
  })

  test('a process that stalls between two queries of a swap holds no lock', async () => {
    const other = await session(server.urlOf())
    const locks: unknown[] = []
    class Client extends pg.Client {
      async query(...given) {
        const held = "SELECT mode FROM pg_locks WHERE relation = to_regclass('stalled')"
        locks.push((await other.query(held)).rows)
        return await super.query(...given)
      }
    }
    const pool = new pg.Pool({ connectionString: server.urlOf(), Client })
    const store = await checked(pool, { table: 'stalled' })
    expect(await store.swap('shop', undefined, recordAt('a'), patient())).toBe(true)
    expect(locks).not.toEqual([])
    expect(locks.flat()).toEqual([])
  })

  test('a wrong password and a missing database get a sentence', async () => {
    expect(await refusalOf(server.urlOf('admin', 'wrong-w0rd'))).toContain(
      'check the user and the password',
    )
    expect(await refusalOf(server.urlOf('admin', ''))).toContain('check the user and the password')
    expect(await refusalOf(`${server.urlOf()}x`)).toContain('"postgresx" does not exist')
  })

  test.each([
    ['synchronous_commit=off', 'ALTER ROLE admin SET synchronous_commit = on'],
    ['default_transaction_read_only=on', 'is a replica'],
  ])('%s gets a sentence, and no table', async (setting, sentence) => {
    expect(await refusalOf(`${server.urlOf()}?table=unmade&options=-c%20${setting}`)).toContain(
      sentence,
    )
    expect(await server.sql("SELECT to_regclass('unmade') AS it")).toEqual([{ it: null }])
  })

  test('the statements in the sentences give a role all that it needs', async () => {
    await server.sql(
      `CREATE ROLE app LOGIN PASSWORD '${PASSWORD}'; REVOKE CREATE ON SCHEMA public FROM PUBLIC`,
    )
    const url = `${server.urlOf('app')}?table=of_app`
    for (const harm of [
      'SELECT 1',
      'REVOKE UPDATE ON of_app FROM app',
      'ALTER TABLE of_app SET UNLOGGED',
    ]) {
      await server.sql(harm)
      await server.sql((await refusalOf(url)).replace(/^.* run:? /, ''))
      expect(await recordOf(url, 'shop')).toBeUndefined()
    }
  })

  test('a table of another program gets a sentence', async () => {
    await server.sql('CREATE TABLE foreign_one (id int)')
    expect(await refusalOf(`${server.urlOf()}?table=foreign_one`)).toContain('is not of Holdfast')
  })
})

test.each([
  'postgres://ann:12/secret@db/shop',
  'postgres://ann:x#secret@db/shop',
  'postgres://ann:secret@db:port/shop',
  'mysql://ann:secret@db/shop',
  'postgres://ann:secret@db/shop?table=a;b',
])('the URL %s is refused without its password', (url) => {
  expect(() => postgres(url)).toThrow(/^(?!.*secret)/)
})

test.each([
  ['postgres://ann:secret@db/shop?password=secret', 'postgres://db:5432/shop', 'db'],
  ['postgresql://ann:se@cret@[::1]:6432/shop', 'postgres://[::1]:6432/shop', '::1'],
  [
    'postgres://ann:secret@/shop?host=/run/postgresql',
    'postgres:///run/postgresql:5432/shop',
    undefined,
  ],
])('the URL %s is shown without its password', (url, description, host) => {
  expect(postgres(url)).toMatchObject({ description, host })
})
