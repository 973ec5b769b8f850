// @module-tag slow

import { hasPostgres, PASSWORD, type Postgres, startPostgres } from '@holdfast/servers'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { checked, holdClock, patient, recordAt, session } from './fixtures.ts'

const withRow = (stamp: string, text = 'row') => ({ ...recordAt(stamp), rows: [{ slot: 0, text }] })

describe.skipIf(!hasPostgres)('rows (skipped where PostgreSQL is not installed)', () => {
  let server: Postgres
  beforeAll(async () => {
    server = await startPostgres()
  })
  afterAll(() => server.stop())

  async function storeOf(role: string, connections: number) {
    await checked(server.urlOf())
    await server.sql(`CREATE ROLE ${role} LOGIN PASSWORD '${PASSWORD}' CONNECTION LIMIT ${connections};
      GRANT SELECT, INSERT, UPDATE ON holdfast TO ${role}`)
    const store = await checked(server.urlOf(role))
    expect(await store.swapRows(role, undefined, withRow('a'), patient())).toBe(true)
    const backends = (where = 'true') =>
      server.sql(
        `SELECT pid FROM pg_stat_activity WHERE usename = '${role}' AND ${where} ORDER BY backend_start`,
      )
    return { store, backends }
  }

  test('a keepalive overtakes a blocked write', async () => {
    const { store, backends } = await storeOf('blocked', -1)
    await server.sql(`CREATE FUNCTION hang() RETURNS trigger LANGUAGE plpgsql SET lock_timeout = 0
        AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NEW; END';
      CREATE TRIGGER hang BEFORE UPDATE ON holdfast FOR EACH ROW WHEN (NEW.record = 'hangs') EXECUTE FUNCTION hang()`)
    const blocker = await session(server.urlOf())
    await blocker.query('SELECT pg_advisory_lock(1)')
    const write = store.swapRows('blocked', 'a', withRow('b', 'hangs'), patient()).catch(String)
    await expect.poll(() => backends("wait_event = 'advisory'")).toHaveLength(1)
    expect(await store.swap('shop', undefined, recordAt('a'), patient())).toBe(true)
    await blocker.query('SELECT pg_advisory_unlock(1)')
    expect(await write).toBe(true)
  })

  test('a refused write keeps the only connection', async () => {
    const { store, backends } = await storeOf('single', 1)
    await server.sql("ALTER TABLE holdfast ADD CHECK (record <> 'refused')")
    const before = await backends()
    await expect(store.swapRows('single', 'a', withRow('b', 'refused'), patient())).rejects.toThrow(
      'check',
    )
    expect(await store.swapRows('single', 'a', withRow('c'), patient())).toBe(true)
    expect(await backends()).toEqual(before)
  })

  test('busy rows give the last slot to the record', async () => {
    holdClock()
    const { store, backends } = await storeOf('last', 2)
    const [{ pid }] = await backends()
    await server.sql(`ALTER ROLE last CONNECTION LIMIT 1; SELECT pg_terminate_backend(${pid})`)
    await expect.poll(() => backends()).toHaveLength(1)
    const readBoth = async () => {
      await store.readRows('last', { from: 0, to: 1 }, patient())
      return await store.read('last', patient())
    }
    await expect.poll(readBoth).toEqual(recordAt('a'))
  })
})
