// @module-tag extended
import { execFileSync } from 'node:child_process'
import {
  hasPostgres,
  PASSWORD,
  type Postgres,
  postgresProgram,
  startPostgres,
} from '@holdfast/servers'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { checked, EARLIER, patient, recordAt, statementsIn, watchWarnings } from './fixtures.ts'

describe.skipIf(!hasPostgres)('default privileges (skipped without PostgreSQL)', () => {
  let server: Postgres
  let warnings: () => string[]
  const sql = (text: string) => server.sql(text)
  const readers = async () =>
    (
      await sql(`SELECT rolname FROM pg_roles WHERE rolname IN ('ann', 'bob', 'report')
        AND has_table_privilege(oid, 'holdfast', 'SELECT') ORDER BY 1`)
    ).map((row) => row.rolname)
  const start = (role: string) => checked(server.urlOf(role))
  const giveByDefault = (roles: string) =>
    sql(`ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON TABLES TO ${roles}; ${EARLIER}`)

  beforeAll(async () => {
    server = await startPostgres()
    for (const role of ['ann', 'bob', 'report'])
      await sql(`CREATE ROLE ${role} LOGIN PASSWORD '${PASSWORD}'`)
  })
  afterAll(() => server.stop())
  beforeEach(async () => {
    warnings = watchWarnings()
    await sql(
      'DROP SCHEMA public CASCADE; CREATE SCHEMA public; GRANT USAGE ON SCHEMA public TO PUBLIC',
    )
  })

  test.each(['bob, report', 'PUBLIC'])('the warning has the REVOKE for %s', async (roles) => {
    await giveByDefault(roles)
    await start('admin')
    expect(await readers()).toContain('report')
    await sql(statementsIn(warnings()[0]))
    expect(await readers()).toEqual([])
    await start('admin')
    expect(warnings()).toHaveLength(1)
  })

  test('the GRANT that Holdfast advises gets no warning', async () => {
    await sql('ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON TABLES TO bob')
    await start('admin')
    await sql('GRANT SELECT, INSERT, UPDATE ON holdfast TO bob')
    await start('admin')
    expect(warnings()).toEqual([])
  })

  test('a node warns of its group, but not of its own role', async () => {
    await sql('CREATE ROLE writers ROLE ann, report')
    await giveByDefault('ann, writers')
    await start('ann')
    expect(warnings()).toEqual([expect.stringContaining('is open to writers:')])
  })

  test('the role rows of 0.2.0 do no harm, and stay for its nodes', async () => {
    await giveByDefault('bob')
    await sql("INSERT INTO holdfast VALUES (' role bob', '1{bob=arw/admin}', 'b1 b2', now())")
    const store = await start('admin')
    expect(await store.swap('shop', 'a', recordAt('b'), patient())).toBe(true)
    expect(await store.read('shop', patient())).toEqual(recordAt('b'))
    expect(await sql('TABLE holdfast')).toHaveLength(2)
  })

  /** Dumps the table, and restores it as `admin`, whose new tables give these rights. */
  const restoreGiving = async (rights: string) => {
    const dump = execFileSync(postgresProgram('pg_dump'), ['-t', 'holdfast', server.urlOf('admin')])
    await sql(`DROP TABLE holdfast; ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ${rights}`)
    execFileSync(postgresProgram('psql'), ['-q', server.urlOf('admin')], { input: dump })
  }

  test.each([
    ['admin', 'SELECT'],
    ['admin', 'SELECT, INSERT, UPDATE'],
    ['ann', 'ALL'],
  ])('a running node of %s warns once when a restore grants %s', async (owner, rights) => {
    await sql('GRANT CREATE ON SCHEMA public TO ann')
    const store = await start(owner)
    await restoreGiving(`${rights} ON TABLES TO report`)
    await store.read('shop', patient())
    await store.swap('shop', 'a', recordAt('b'), patient())
    expect(warnings().map(statementsIn)).toEqual(['REVOKE ALL ON public.holdfast FROM report;'])
  })
})
