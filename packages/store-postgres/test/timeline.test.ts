// @module-tag extended
import { execFileSync } from 'node:child_process'
import {
  hasPostgres,
  PASSWORD,
  type Postgres,
  postgresProgram,
  startPostgres,
} from '@holdfast/servers'
import type { Store } from '@holdfast/store'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { checked, holdClock, patient, recordAt, session } from './fixtures.ts'

const timelineOf = (store: Store) => store.timeline(patient())
const idOf = async (store: Store) => (await timelineOf(store)).id
const insert = (store: Store, cluster: string, timeline?: string) =>
  store.swap(cluster, undefined, { ...recordAt('a'), timeline }, patient())

describe.skipIf(!hasPostgres)('the timeline (skipped where PostgreSQL is not installed)', () => {
  let server: Postgres
  beforeAll(async () => {
    server = await startPostgres()
    await server.sql(
      `CREATE ROLE app LOGIN PASSWORD '${PASSWORD}'; GRANT CREATE ON SCHEMA public TO app`,
    )
  })
  afterAll(() => server.stop())

  test('is the same for each role, and outlasts VACUUM FULL, a restart and a crash', async () => {
    const before = await timelineOf(await checked(server.urlOf('app')))
    expect(before).toEqual({ id: expect.any(String) })
    await server.sql('VACUUM FULL holdfast')
    await server.restart()
    await server.crash()
    expect(await timelineOf(await checked(server.urlOf()))).toEqual(before)
  })

  test('changes with a copy of the database, and with pg_restore', async () => {
    const urlOf = (database: string) => server.urlOf('admin', PASSWORD, database)
    await server.sql('CREATE DATABASE live')
    const store = await checked(urlOf('live'))
    const before = await idOf(store)
    await store.close()
    await server.sql('CREATE DATABASE copy TEMPLATE live')
    const input = execFileSync(postgresProgram('pg_dump'), ['-Fc', urlOf('live')])
    execFileSync(postgresProgram('pg_restore'), ['--clean', '-d', urlOf('live')], { input })
    const ids = [before, await idOf(store), await idOf(await checked(urlOf('copy')))]
    expect(new Set(ids.filter(Boolean)).size).toBe(3)
    expect(await insert(store, 'shop', before)).toBe(false)
  })

  test('is absent on a standby, and new at once after its promotion', {
    tags: 'slow',
  }, async () => {
    const options = { connectionString: server.urlOf('app') }
    const store = await checked({ options })
    const before = await idOf(store)
    await insert(store, 'promoted', before)
    const standby = await server.startStandby()
    onTestFinished(() => standby.stop())
    options.connectionString = standby.urlOf('app')
    await store.close()
    expect(await timelineOf(store)).toEqual({})

    const promotedAfter = Date.now()
    await standby.sql('SELECT pg_promote()')
    const id = await idOf(store)
    const swap = (timeline?: string) =>
      store.swap('promoted', 'a', { ...recordAt('b'), timeline }, patient())
    expect(id).toBeTypeOf('string')
    expect([await swap(before), await swap(id)]).toEqual([false, true])

    const ageOf = async (one: Store) => (await timelineOf(one)).failoverAgeMs
    const expectLowerBound = async () => {
      for (const role of ['app', 'admin'])
        expect(await ageOf(await checked(standby.urlOf(role)))).toBeLessThanOrEqual(
          Date.now() - promotedAfter,
        )
    }
    await expectLowerBound()
    await standby.sql('CHECKPOINT')
    await expect.poll(() => ageOf(store)).toBeGreaterThan(0)
    await expectLowerBound()
    await store.close()
    await standby.restart()
    expect(await ageOf(store)).toBeGreaterThan(0)
    await expectLowerBound()
    await standby.sql('REVOKE ALL ON FUNCTION pg_control_checkpoint FROM PUBLIC')
    expect(await timelineOf(store)).toEqual({ id, failoverAgeMs: 0 })
  })

  test.each([
    [
      'REVOKE ALL ON FUNCTION pg_control_system FROM PUBLIC',
      'GRANT ALL ON FUNCTION pg_control_system TO PUBLIC',
    ],
    [
      'ALTER FUNCTION pg_walfile_name RENAME TO gone',
      'ALTER FUNCTION gone RENAME TO pg_walfile_name',
    ],
  ])('gives way to a warning after %s', async (harm, remedy) => {
    const pass = holdClock()
    const store = await checked(server.urlOf('app'))
    const id = await idOf(store)
    await server.sql(harm)
    expect(await insert(store, harm, id)).toBe(false)
    expect(await timelineOf(store)).toEqual({ warning: expect.stringContaining('synchronous') })
    expect((await timelineOf(store)).warning.includes('allow pg_')).toBe(remedy.startsWith('GRANT'))
    expect(await insert(await checked(server.urlOf('app')), harm)).toBe(true)
    await server.sql(remedy)
    pass(61)
    expect(await timelineOf(store)).toEqual({ id })
  })

  test('a refused login does not pass for a server without a timeline', async () => {
    const [store, admin] = [await checked(server.urlOf('app')), await session(server.urlOf())]
    await store.close()
    await admin.query('REVOKE CONNECT ON DATABASE postgres FROM PUBLIC')
    await expect(timelineOf(store)).rejects.toThrow('permission denied')
    await admin.query('GRANT CONNECT ON DATABASE postgres TO PUBLIC')
    expect(await idOf(store)).toBeTypeOf('string')
  })

  test('has a warning when fsync is switched off after the check', async () => {
    const store = await checked(server.urlOf('app'))
    await server.configure('fsync', 'off')
    onTestFinished(() => server.configure('fsync', 'on'))
    expect((await timelineOf(store)).warning).toContain('fsync is off')
  })
})
