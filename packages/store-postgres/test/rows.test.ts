// @module-tag slow

import { Socket } from 'node:net'
import { hasPostgres, PASSWORD, type Postgres, startPostgres } from '@holdfast/servers'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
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

  /** Gives a function that writes the next version of a row. */
  async function writerOn(table: string, options = {}) {
    const store = await checked(new pg.Pool({ connectionString: server.urlOf(), ...options }), {
      table,
    })
    const { id: timeline } = await store.timeline(patient())
    let stamp: string | undefined
    return async (text = 'row') => {
      const next = { ...withRow(`${stamp ?? ''}a`, text), timeline }
      const isWritten = await store.swapRows(table, stamp, next, patient())
      if (isWritten) stamp = next.stamp
      return isWritten
    }
  }

  /** Settings for a pool whose sockets note each packet in `sent`. */
  function recording(sent: string[]) {
    class Recorded extends Socket {
      _writev(chunks, done) {
        sent.push(chunks.map(({ chunk }) => chunk).join(''))
        super._writev(chunks, done)
      }
      _write(chunk, encoding, done) {
        sent.push(String(chunk))
        super._write(chunk, encoding, done)
      }
    }
    return { stream: () => new Recorded() }
  }

  test('a write of the record takes one round trip, too', async () => {
    holdClock()
    const sent: string[] = []
    const pool = new pg.Pool({ connectionString: server.urlOf(), ...recording(sent) })
    const store = await checked(pool, { table: 'far' })
    await store.swap('shop', undefined, recordAt('a'), patient())
    sent.length = 0
    expect(await store.swap('shop', 'a', recordAt('b'), patient())).toBe(true)
    expect(sent).toEqual([expect.stringMatching(/BEGIN.*UPDATE.*COMMIT/s)])
  })

  test('a write whose BEGIN fails leaves the record as it is', async () => {
    let isBroken = false
    class Client extends pg.Client {
      query(first, ...rest) {
        return super.query(isBroken && String(first).startsWith('BEGIN') ? 'WRONG' : first, ...rest)
      }
    }
    const pool = new pg.Pool({ connectionString: server.urlOf(), Client })
    const store = await checked(pool, { table: 'unopened' })
    await store.swap('shop', undefined, recordAt('a'), patient())
    isBroken = true
    await expect(store.swap('shop', 'a', recordAt('b'), patient())).rejects.toThrow('WRONG')
    expect(await server.sql('SELECT stamp, record FROM unopened')).toEqual([
      { stamp: 'a', record: '{}' },
    ])
  })

  test('rows stay off the connection of the record while that is slow', async () => {
    const pass = holdClock()
    const { store, backends } = await storeOf('queued', -1)
    await store.swap('queued.record', undefined, recordAt('a'), patient())
    const blocker = await session(server.urlOf())
    await blocker.query("BEGIN; SELECT FROM holdfast WHERE cluster = 'queued.record' FOR UPDATE")
    const write = store.swap('queued.record', 'a', recordAt('b'), patient())
    await expect.poll(() => backends("wait_event_type = 'Lock'")).toHaveLength(1)
    pass(3)
    await blocker.query('ROLLBACK')
    await write
    const slots = { from: 0, to: 1 }
    await expect(store.readRows('queued', slots, AbortSignal.abort())).rejects.toThrow()
    await store.readRows('queued', slots, patient())
    // The record's connection would have the short timeout.
    expect(await backends("query LIKE '%statement_timeout = ''10000''%'")).toHaveLength(1)
  })

  test('a write takes one round trip, and its SQL is not sent again', async () => {
    holdClock()
    const sent: string[] = []
    const write = await writerOn('quick', recording(sent))
    await write()
    await write()
    sent.length = 0
    expect(await write()).toBe(true)
    expect(sent).toEqual([expect.stringMatching(/BEGIN.*EXECUTE.*COMMIT/s)])
    expect(sent[0]).not.toContain('UPDATE')
  })

  test('a driver without pipelines writes, too', async () => {
    class Client extends pg.Client {
      pipeline = false
    }
    const write = await writerOn('older', { Client })
    for (const text of ['a', 'b', 'c']) expect(await write(text)).toBe(true)
    expect(await server.sql("SELECT record FROM older WHERE cluster = 'older 0'")).toEqual([
      { record: 'c' },
    ])
  })

  test.each([
    ['unlogged', 'ALTER TABLE unlogged SET UNLOGGED'],
    ['inherited', 'CREATE TABLE heir () INHERITS (inherited)'],
    [
      'restored',
      `ALTER TABLE restored RENAME TO former; CREATE TABLE restored (LIKE former INCLUDING ALL);
        INSERT INTO restored TABLE former`,
    ],
  ])('a prepared write notices that the table is %s', async (table, change) => {
    holdClock()
    const write = await writerOn(table)
    for (let at = 0; at < 10; at += 1) await write()
    await server.sql(change)
    expect(await write('late').catch(() => false)).toBe(false)
    expect(await server.sql(`SELECT FROM ${table} WHERE record = 'late'`)).toEqual([])
  })

  test('a prepared write is durable, has its timeouts, and scans no table', async () => {
    holdClock()
    const write = await writerOn('watched')
    await write()
    await server.sql(`ANALYZE watched; CREATE TABLE seen (settings text, scans bigint);
      CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        INSERT INTO seen VALUES (concat_ws(' ', current_setting('lock_timeout'), current_setting('statement_timeout')),
          pg_stat_get_xact_numscans('watched'::regclass));
        RETURN NULL; END $$;
      CREATE FUNCTION defer() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        SET CONSTRAINTS ALL DEFERRED; INSERT INTO later DEFAULT VALUES; RETURN NULL; END $$;
      CREATE FUNCTION level() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        INSERT INTO seen VALUES (current_setting('synchronous_commit'), 0); RETURN NULL; END $$;
      CREATE TABLE later ();
      CREATE CONSTRAINT TRIGGER level AFTER INSERT ON later INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION level();
      CREATE TRIGGER defer AFTER UPDATE ON watched EXECUTE FUNCTION defer();
      CREATE TRIGGER note AFTER UPDATE ON watched EXECUTE FUNCTION note()`)
    for (let at = 0; at < 10; at += 1) await write()
    await server.configure('synchronous_commit', 'off')
    onTestFinished(() => server.configure('synchronous_commit', 'on'))
    await write()
    expect(await server.sql('SELECT DISTINCT * FROM seen ORDER BY 1')).toEqual([
      { settings: '2s 10s', scans: '0' },
      { settings: 'on', scans: '0' },
    ])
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
