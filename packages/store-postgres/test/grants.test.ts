import { execFileSync } from 'node:child_process'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { checked, EARLIER, patient, refusalOf, statementsIn, watchWarnings } from './fixtures.ts'
import { hasPostgres, PASSWORD, programOf, type Server, startServer } from './server.ts'

describe.skipIf(!hasPostgres)('default privileges (skipped without PostgreSQL)', () => {
  let server: Server
  const sql = (text: string) => server.sql(text)
  const readers = async () =>
    (
      await sql(`SELECT rolname FROM pg_roles WHERE rolname IN ('ann', 'bob', 'report')
        AND has_table_privilege(oid, 'holdfast', 'SELECT') ORDER BY 1`)
    ).map((row) => row.rolname)
  const start = async (role: string, incarnation: string) => {
    const store = await checked(server.urlOf(role))
    await store.noteStart?.(incarnation, patient())
    return store
  }
  const setMembers = (...incarnations: string[]) => {
    const members = incarnations.map((incarnation) => ({ incarnation }))
    return sql(`UPDATE holdfast SET record = '${JSON.stringify({ view: { members } })}'
      WHERE cluster = 'shop'`)
  }
  const pass = (minutes: number) =>
    sql(`UPDATE holdfast SET written = written - interval '${minutes} min' WHERE cluster <> 'shop'`)
  const giveByDefault = (roles: string) =>
    sql(`ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON TABLES TO ${roles}; ${EARLIER}`)

  beforeAll(async () => {
    server = await startServer()
    for (const role of ['ann', 'bob', 'report'])
      await sql(`CREATE ROLE ${role} LOGIN PASSWORD '${PASSWORD}'`)
  })
  afterAll(() => server.stop())
  beforeEach(async () => {
    watchWarnings()
    await sql(
      'DROP SCHEMA public CASCADE; CREATE SCHEMA public; GRANT USAGE ON SCHEMA public TO PUBLIC',
    )
  })

  test('a running owner closes an earlier table after ten minutes, and leaves no note', async () => {
    const [minute, { timeout }] = [new AbortController(), AbortSignal]
    const spy = vi
      .spyOn(AbortSignal, 'timeout')
      .mockImplementation((ms) => (ms === 60_000 ? minute.signal : timeout.call(AbortSignal, ms)))
    onTestFinished(() => spy.mockRestore())
    await giveByDefault('report')
    await start('admin', 'a1')
    await setMembers('a1')
    await pass(9)
    await (await start('admin', 'a2')).close()
    expect(await readers()).toEqual(['report'])
    await pass(2)
    spy.mockRestore()
    minute.abort()
    await expect.poll(readers).toEqual([])
    expect(await sql('SELECT cluster FROM holdfast')).toEqual([{ cluster: 'shop' }])
  })

  test('a member without a note begins the wait again', async () => {
    await giveByDefault('bob')
    await start('admin', 'a1')
    await setMembers('a1', 'old')
    await pass(60)
    await start('admin', 'a2')
    await setMembers('a1', 'a2')
    await start('admin', 'a3')
    expect(await readers()).toEqual(['bob'])
  })

  test.each(['bob, report', 'PUBLIC'])('of %s, the role of a node keeps its rights', async (to) => {
    await giveByDefault(to)
    await start('admin', 'a1')
    await start('bob', 'b1')
    await setMembers('a1')
    await pass(11)
    await start('admin', 'a2')
    expect(await readers()).toEqual(['bob'])
    await start('bob', 'b2')
  })

  test('a role that comes too late is told its GRANT, and keeps those rights', async () => {
    await giveByDefault('bob')
    await start('admin', 'a1')
    await pass(11)
    await start('admin', 'a2')
    await sql(statementsIn(await refusalOf(start('bob', 'b1'))))
    await start('admin', 'a3')
    await start('bob', 'b1')
    await pass(11)
    await start('admin', 'a4')
    expect(await readers()).toEqual(['bob'])
  })

  test('the GRANT that Holdfast names gets no notes on a table of this release', async () => {
    await sql('ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON TABLES TO bob')
    await start('admin', 'a1')
    await sql('GRANT SELECT, INSERT, UPDATE ON holdfast TO bob')
    await start('admin', 'a2')
    expect(await sql('SELECT cluster FROM holdfast')).toEqual([])
  })

  test('a GRANT begins the wait again, so a running owner does not take it back', async () => {
    await giveByDefault('ann, bob')
    await start('admin', 'a1')
    await start('ann', 'n1')
    await pass(11)
    await start('admin', 'a2')
    await sql('GRANT SELECT, INSERT, UPDATE ON holdfast TO bob')
    await start('admin', 'a3')
    expect(await readers()).toEqual(['ann', 'bob'])
  })

  /** Dumps the table, and restores it as `admin`, whose new tables give these rights. */
  const restoreGiving = async (rights: string) => {
    const dump = execFileSync(programOf('pg_dump'), ['-t', 'holdfast', server.urlOf('admin')])
    await sql(`DROP TABLE holdfast; ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ${rights}`)
    execFileSync(programOf('psql'), ['-q', server.urlOf('admin')], { input: dump })
  }

  test.each([
    ['admin', 'ALL', []],
    ['admin', 'SELECT, INSERT, UPDATE', []],
    ['ann', 'ALL', ['ann']],
  ])('a restored table of %s loses %s', async (owner, rights, left) => {
    await sql('GRANT CREATE ON SCHEMA public TO ann')
    await (await start(owner, 'a1')).close()
    await restoreGiving(`${rights} ON TABLES TO report`)
    await start(owner, 'a2')
    expect(await readers()).toContain('report')
    await pass(11)
    await start(owner, 'a3')
    expect(await readers()).toEqual(left)
  })

  test('a running owner closes a restored table at its next call', async () => {
    const store = await start('admin', 'a1')
    await restoreGiving('SELECT ON TABLES TO report')
    expect(await readers()).toEqual(['report'])
    await store.read('shop', patient())
    await expect.poll(readers, { timeout: 20_000 }).toEqual([])
  })

  test('running nodes note their roles in a restored table, and keep their rights', async () => {
    const owner = await start('admin', 'a1')
    await sql('GRANT SELECT, INSERT, UPDATE ON holdfast TO bob')
    const stores = [owner, await start('bob', 'b1')]
    await restoreGiving('ALL ON TABLES TO bob, report')
    for (const store of stores) await store.read('shop', patient())
    await expect.poll(() => sql('SELECT FROM holdfast'), { timeout: 20_000 }).toHaveLength(2)
    await pass(11)
    await start('admin', 'a2')
    expect(await readers()).toEqual(['bob'])
  })

  test('a node that takes its role with SET ROLE keeps its rights over a restore', async () => {
    await start('admin', 'a1')
    await sql('CREATE ROLE app; GRANT SELECT, INSERT, UPDATE ON holdfast TO app')
    const store = await checked(`${server.urlOf('admin')}?options=-c%20role=app`)
    await restoreGiving('ALL ON TABLES TO app')
    await start('admin', 'a2')
    await expect(store.read('shop', patient())).resolves.toBeUndefined()
  })

  test('an old note gives nothing back to a role that the administrator has shut out', async () => {
    await giveByDefault('bob, report')
    await start('admin', 'a1')
    await (await start('bob', 'b1')).close()
    await sql('REVOKE ALL ON holdfast FROM bob')
    await start('admin', 'a2')
    await pass(11)
    await start('admin', 'a3')
    expect(await readers()).toEqual([])
  })

  test('a node that cannot revoke warns of its own group, once others are in it', async () => {
    const warnings = watchWarnings()
    await sql('CREATE ROLE writers ROLE ann')
    await giveByDefault('writers')
    await start('ann', 'n1')
    expect(warnings()).toEqual([])
    await sql('GRANT writers TO report')
    await start('ann', 'n2')
    expect(warnings()).toEqual([expect.stringContaining('is open to writers')])
  })

  test('a closed store does nothing more to the table', async () => {
    const store = await start('admin', 'a1')
    await restoreGiving('SELECT ON TABLES TO report')
    await store.read('shop', patient())
    await store.close()
    await sql('SELECT pg_sleep(1)')
    expect(await readers()).toEqual(['report'])
  })
})
