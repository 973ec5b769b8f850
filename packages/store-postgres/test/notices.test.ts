import { cpSync, existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { hasPostgres, type Postgres, serverFolder, startPostgres } from '@holdfast/servers'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { checked, patient, recordAt } from './fixtures.ts'

const PLAIN_LOCALE = '/usr/lib/locale/C.utf8'
const CANCEL = "SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
const END = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'"

describe.skipIf(!hasPostgres)('with a standby (skipped where PostgreSQL is not installed)', () => {
  let server: Postgres
  let standby: Postgres
  let locales = ''
  beforeAll(async () => {
    locales = serverFolder()
    // The name of a locale selects the language, so a copy of any other will do.
    if (existsSync(PLAIN_LOCALE)) cpSync(PLAIN_LOCALE, join(locales, 'de_DE'), { recursive: true })
    server = await startPostgres({ wrapper: ['env', `LOCPATH=${locales}`] })
    standby = await server.startStandby()
    await server.configure('synchronous_standby_names', '*')
    await server.configure('synchronous_commit', 'remote_apply')
  })
  afterAll(async () => {
    await Promise.all([standby.stop(), server.stop()])
    rmSync(locales, { recursive: true })
  })

  /** A store whose every write runs these statements. */
  async function withTrigger(table: string, body: string, options = '') {
    const store = await checked(`${server.urlOf()}?table=${table}&options=${options}`)
    await server.sql(`CREATE FUNCTION ${table}() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${body}; RETURN NEW; END $$;
      CREATE TRIGGER noisy BEFORE INSERT OR UPDATE ON ${table} FOR EACH ROW EXECUTE FUNCTION ${table}()`)
    return store
  }

  async function outcomeAfter(interrupt: string, store: Awaited<ReturnType<typeof checked>>) {
    await standby.sql('SELECT pg_wal_replay_pause()')
    onTestFinished(async () => void (await standby.sql('SELECT pg_wal_replay_resume()')))
    await expect
      .poll(() => standby.sql('SELECT pg_get_wal_replay_pause_state() AS state'), {
        timeout: 300_000,
      })
      .toEqual([{ state: 'paused' }])
    const swap = store.swap('shop', undefined, recordAt('a'), patient()).catch((error) => error)
    await expect.poll(() => server.sql(interrupt)).toHaveLength(1)
    return await swap
  }

  test('a write that commits succeeds, whatever the server adds', { tags: 'slow' }, async () => {
    const store = await withTrigger(
      'warns',
      `RAISE WARNING 'database "postgres" must be vacuumed within 1000 transactions';
        RAISE WARNING 'canceling wait for synchronous replication due to user request';
        RAISE INFO 'noted'`,
    )
    const next = { ...recordAt('a'), rows: [{ slot: 0, text: 'x' }] }
    expect(await store.swap('shop', undefined, recordAt('a'), patient())).toBe(true)
    expect(await store.swapRows?.('shop.tickets', undefined, next, patient())).toBe(true)
  })

  test.each([
    ['later', CANCEL, "RAISE WARNING 'first'"],
    ['silenced', CANCEL, 'SET LOCAL client_min_messages = error'],
    ['ended', END, 'NULL'],
  ])('an interrupted wait fails: %s', { tags: 'slow' }, async (table, interrupt, body) => {
    const store = await withTrigger(table, body, '-c%20client_min_messages=error')
    expect(await outcomeAfter(interrupt, store)).toBeInstanceOf(Error)
  })

  test('a cancelled wait fails in German, too', { tags: 'slow' }, async ({ skip }) => {
    const options = '-c%20lc_messages=de_DE'
    const said = await server
      .sql('SELECT 1/0', `${server.urlOf()}?options=${options}`)
      .catch(String)
    skip(!String(said).includes('Division durch'), 'this server has no German messages')
    const store = await withTrigger('german', 'NULL', options)
    expect(String(await outcomeAfter(CANCEL, store))).toContain('synchrone Replikation')
  })
})
