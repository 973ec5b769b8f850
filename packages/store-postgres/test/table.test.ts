// @module-tag extended
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import {
  hasPostgres,
  PASSWORD,
  type Postgres,
  postgresProgram,
  startPostgres,
} from '@holdfast/servers'
import pg from 'pg'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import {
  checked,
  EARLIER,
  holdClock,
  open,
  patient,
  recordAt,
  refusalOf,
  session,
  statementsIn,
  watchWarnings,
} from './fixtures.ts'

const run = (name: string, ...args: string[]) => promisify(execFile)(postgresProgram(name), args)
/** A record as this release writes it. */
const placedAt = (stamp: string) => ({ stamp, text: '{"place":"here"}' })

describe.skipIf(!hasPostgres)('the table (skipped where PostgreSQL is not installed)', () => {
  let server: Postgres
  const urlOf = (role = 'admin') => server.urlOf(role)
  const sql = (text: string) => server.sql(text)
  const tables = async () =>
    (await sql("SELECT schemaname FROM pg_tables WHERE tablename = 'holdfast'")).map(
      (row) => row.schemaname,
    )
  const mayRead = async (role: string) =>
    (await sql(`SELECT has_table_privilege('${role}', 'holdfast', 'SELECT') AS it`))[0].it
  const OWN_SCHEMAS = 'CREATE SCHEMA AUTHORIZATION ann; CREATE SCHEMA AUTHORIZATION bob'

  beforeAll(async () => {
    server = await startPostgres()
    for (const role of ['ann', 'bob', 'report'])
      await sql(`CREATE ROLE ${role} LOGIN PASSWORD '${PASSWORD}'`)
  })
  afterAll(() => server.stop())
  beforeEach(async () => {
    await sql(`DROP SCHEMA IF EXISTS public, ann, bob, "My ""App" CASCADE;
      CREATE SCHEMA public; GRANT USAGE ON SCHEMA public TO PUBLIC`)
  })

  test('of two roles that start at once, one is refused, and told how to share', async () => {
    await sql(OWN_SCHEMAS)
    const roles = ['ann', 'bob', 'ann', 'bob']
    await Promise.allSettled(roles.map((role) => checked(urlOf(role))))
    const [owner, ...more] = await tables()
    expect(more).toEqual([])
    const other = owner === 'ann' ? 'bob' : 'ann'
    const sentence = await refusalOf(checked(urlOf(other)))
    await sql(statementsIn(sentence))
    for (const table of [`${owner}.holdfast`, `${other}.holdfast`]) {
      expect(sentence).toContain(`table=${table}`)
      const store = await checked(urlOf(other), { table })
      expect(store.place?.()).toBe(`postgres://127.0.0.1:${server.port}/postgres?table=${table}`)
    }
  })

  test('a store keeps its place, and leaves a dropped table to a restore for a while', async () => {
    const pass = holdClock()
    const store = await checked(urlOf())
    await sql('CREATE SCHEMA ann; DROP TABLE holdfast; ALTER ROLE admin SET search_path = ann')
    await store.close()
    await refusalOf(store.read('shop', patient()))
    await sql('ALTER ROLE admin RESET search_path')
    expect(await refusalOf(store.check('shop', patient()))).toContain('unless a restore')
    pass(4)
    const restore = await session(`${urlOf()}?application_name=pg_restore`)
    expect(await refusalOf(store.check('shop', patient()))).toContain('pg_restore')
    await restore.end()
    await expect.poll(() => store.check('shop', patient()).then(tables)).toEqual(['public'])
  })

  test.each([
    ["INSERT INTO holdfast VALUES ('shop', 'old', '{}', '2000-01-01')"],
    ['ALTER TABLE holdfast ADD PRIMARY KEY (cluster, stamp)'],
    ['ALTER TABLE holdfast ADD PRIMARY KEY (cluster) DEFERRABLE'],
    ["CREATE UNIQUE INDEX ON holdfast (cluster) WHERE stamp = ''"],
  ])('without its key a table serves no call, until it is mended: %s', async (harm) => {
    await sql(EARLIER)
    const store = await checked(urlOf())
    await sql(`ALTER TABLE holdfast DROP CONSTRAINT holdfast_pkey; ${harm}`)
    await refusalOf(store.read('shop', patient()))
    await refusalOf(store.swap('shop', 'a', recordAt('b'), patient()))
    await refusalOf(store.swap('other', undefined, recordAt('b'), patient()))
    await sql(statementsIn(await refusalOf(checked(urlOf()))))
    expect(await sql('SELECT stamp FROM holdfast')).toEqual([{ stamp: 'a' }])
    expect(await store.swap('other', undefined, recordAt('b'), patient())).toBe(true)
  })

  test('pg_restore --clean succeeds under a writer, and leaves one row and the key', async () => {
    await sql(EARLIER)
    const [store, dump] = [await checked(urlOf()), join(server.cwd, 'dump')]
    await run('pg_dump', '-Fc', '-t', 'holdfast', '-f', dump, urlOf())
    let isRestoring = true
    const write = async () => {
      while (isRestoring) {
        await store
          .swap('shop', undefined, recordAt('b'), patient())
          .catch(() => store.check('shop', patient()).catch(String))
      }
    }
    // Each step is a process, so the writer has as much time as in a large database.
    const restoreAll = async () => {
      for (const step of ['--clean --section=pre-data', '--section=data', '--section=post-data']) {
        await run('pg_restore', ...step.split(' '), '--exit-on-error', '-d', urlOf(), dump)
      }
    }
    const restore = restoreAll().finally(() => {
      isRestoring = false
    })
    await Promise.all([write(), restore])
    expect(await (await checked(urlOf())).read('shop', patient())).toEqual(recordAt('a'))
  })

  test.each([
    [
      'is not of Holdfast',
      'CREATE TABLE holdfast (cluster text PRIMARY KEY, stamp int, record text, written date)',
    ],
    [
      'is not of Holdfast',
      `${EARLIER} ALTER TABLE holdfast RENAME TO it; CREATE VIEW holdfast AS TABLE it`,
    ],
    ['inherit', `${EARLIER} CREATE TABLE heir () INHERITS (holdfast)`],
  ])('an unfit relation is refused: %s', async (words, harm) => {
    await sql(harm)
    expect(await refusalOf(checked(urlOf()))).toContain(words)
  })

  test('a table that a subscription feeds is refused', async () => {
    await sql('CREATE DATABASE source')
    await server.sql(
      `${EARLIER} CREATE PUBLICATION all_of FOR ALL TABLES`,
      server.urlOf('admin', PASSWORD, 'source'),
    )
    await sql(EARLIER)
    await sql(`CREATE SUBSCRIPTION copy CONNECTION '${server.urlOf('admin', PASSWORD, 'source')}'
      PUBLICATION all_of WITH (enabled = false, create_slot = false, slot_name = NONE)`)
    const attempt = checked(urlOf()).finally(() => sql('DROP SUBSCRIPTION copy'))
    expect(await refusalOf(attempt)).toContain('a subscription feeds')
  })

  test('row-level security is refused, until a policy shows all rows', async () => {
    await sql(`${EARLIER} GRANT ALL ON holdfast TO ann`)
    const store = await checked(urlOf('ann'))
    await sql('ALTER TABLE holdfast ENABLE ROW LEVEL SECURITY')
    await sql(statementsIn(await refusalOf(store.read('shop', patient()))))
    expect(await store.swap('shop', 'a', recordAt('b'), patient())).toBe(true)
  })

  test('a new table takes no default privileges', async () => {
    await sql('ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON TABLES TO report, PUBLIC')
    await checked(urlOf())
    expect(await mayRead('report')).toBe(false)
  })

  test('an earlier table keeps its privileges, and a warning names those from defaults', async () => {
    const warnings = watchWarnings()
    await sql(`ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT SELECT ON TABLES TO report;
      ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON TABLES TO bob;
      ${EARLIER} GRANT SELECT, INSERT, UPDATE ON holdfast TO ann`)
    await (await checked(urlOf())).check('shop', patient())
    expect(await Promise.all(['ann', 'bob', 'report'].map(mayRead))).toEqual([true, true, true])
    expect(warnings().map(statementsIn)).toEqual([
      'REVOKE ALL ON public.holdfast FROM bob, report;',
    ])
  })

  test('?schema= is obeyed to the letter, and a missing schema gets its statement', async () => {
    const url = `${urlOf('ann')}?schema=${encodeURIComponent('My "App')}`
    const statements = statementsIn(await refusalOf(checked(url)))
    await checked(urlOf())
    await sql(statements)
    const table = '"My ""App".holdfast'
    expect((await checked(url)).place?.()).toContain(`?table=${table}`)
    expect((await checked(urlOf(), { table })).place?.()).toContain(`?table=${table}`)
  })

  test('no schema is created beside a table that may hold the cluster', async () => {
    await checked(urlOf())
    for (const query of ['table=ann.holdfast', 'schema=ann'])
      await expect(checked(`${urlOf()}?${query}`)).rejects.toThrow('give table=public.holdfast')
    await sql('CREATE SCHEMA ann')
    await checked(urlOf(), { table: 'ann.holdfast' })
  })

  test('nodes that start together create a missing schema', async () => {
    const table = '"My ""App".holdfast'
    const stores = await Promise.all([1, 2, 3].map(() => checked(urlOf(), { table })))
    for (const store of stores) expect(store.place?.()).toContain(`?table=${table}`)
  })

  test('an earlier table counts before its first record, too', async () => {
    watchWarnings()
    await sql(`${EARLIER} DELETE FROM holdfast; ${OWN_SCHEMAS}`)
    expect((await checked(`${urlOf()}?schema=ann`)).place?.()).toContain('table=public.holdfast')
  })

  /** Two ways in which a new node would make its table beside the one that members had. */
  const LAYOUTS = {
    '?schema=': { before: EARLIER + OWN_SCHEMAS, after: '', query: '?schema=ann' },
    search_path: { before: '', after: 'CREATE SCHEMA admin', query: '' },
  }

  /** Gives the store of a member that has just missed its table in `public`. */
  async function afterDrop({ before, after, query }) {
    watchWarnings()
    const [pass, url] = [holdClock(), urlOf() + query]
    await sql(before)
    const member = await checked(url)
    await member.swap('shop', undefined, placedAt('a'), patient())
    await member.read('shop', patient())
    await sql(after)
    onTestFinished(async () => void (await sql('DROP SCHEMA IF EXISTS admin CASCADE')))
    await member.close()
    await sql('DROP TABLE holdfast')
    await refusalOf(member.check('shop', patient()))
    return { member, url, pass }
  }

  test('an earlier table that a node has made again still counts', async () => {
    const { member, url, pass } = await afterDrop(LAYOUTS['?schema='])
    pass(4)
    await member.check('shop', patient())
    expect(await member.swap('shop', undefined, recordAt('b'), patient())).toBe(true)
    expect(await (await checked(url)).read('shop', patient())).toEqual(recordAt('b'))
  })

  describe.each(Object.entries(LAYOUTS))(
    'a node that starts while the table is gone, with %s',
    (_, layout) => {
      test('founds nothing elsewhere, because the members make their table again at once', async () => {
        const { member, url } = await afterDrop(layout)
        const newcomer = await checked(url)
        const found = () => refusalOf(newcomer.swap('shop', undefined, placedAt('c'), patient()))
        expect(newcomer.place?.()).not.toContain('table=public.holdfast')
        await member.check('shop', patient())
        expect(await found()).toContain('table=public.holdfast')
        expect(await member.swap('shop', undefined, placedAt('b'), patient())).toBe(true)
        expect(await found()).toContain('table=public.holdfast')
      })

      test('founds nothing elsewhere after a restore that no member has noticed', async () => {
        const { url } = await afterDrop(layout)
        const newcomer = await checked(url)
        await sql(EARLIER.replaceAll(' holdfast', ' public.holdfast'))
        const founding = newcomer.swap('shop', undefined, placedAt('c'), patient())
        expect(await refusalOf(founding)).toContain('table=public.holdfast')
      })

      test.each(['', EARLIER.replaceAll(' holdfast', ' public.holdfast')])(
        'makes members that come too late give way (%#)',
        async (back) => {
          const { member, url, pass } = await afterDrop(layout)
          const newcomer = await checked(url)
          expect(await newcomer.swap('shop', undefined, placedAt('c'), patient())).toBe(true)
          await sql(back)
          pass(4)
          expect(await refusalOf(member.check('shop', patient()))).toContain(
            'new nodes may have begun',
          )
          await refusalOf(member.swap('shop', 'a', placedAt('b'), patient()))
        },
      )
    },
  )

  test.each([
    [
      'both have the cluster, and a restore lost the comments',
      'COMMENT ON TABLE ann.holdfast IS NULL',
    ],
    ['both have the cluster', ''],
    ['neither has the cluster', 'TRUNCATE holdfast, ann.holdfast'],
  ])('?schema= does not guess between two tables: %s', async (_, change) => {
    const url = `${urlOf()}?schema=ann`
    await sql(OWN_SCHEMAS)
    await (await checked(url)).swap('shop', undefined, placedAt('b'), patient())
    await sql(EARLIER + change)
    const sentence = await refusalOf(checked(url))
    for (const schema of ['public', 'ann']) expect(sentence).toContain(`table=${schema}.holdfast`)
  })

  test('of two tables of an earlier release, ?schema= keeps the one that it used', async () => {
    watchWarnings()
    await sql(`${EARLIER + OWN_SCHEMAS}; CREATE TABLE ann.holdfast (LIKE holdfast INCLUDING ALL);
      INSERT INTO ann.holdfast TABLE holdfast`)
    expect((await checked(`${urlOf()}?schema=ann`)).place?.()).toContain('table=public.holdfast')
  })

  test('a new table earlier in search_path does not lead away from the record', async () => {
    watchWarnings()
    await (await checked(urlOf())).swap('shop', undefined, placedAt('a'), patient())
    await sql('CREATE SCHEMA admin')
    onTestFinished(async () => void (await sql('DROP SCHEMA admin CASCADE')))
    const second = await checked(`${urlOf()}?schema=admin`)
    await second.swap('shop', undefined, placedAt('b'), patient())
    const sentence = await refusalOf(checked(urlOf()))
    for (const schema of ['public', 'admin']) expect(sentence).toContain(`table=${schema}.holdfast`)
    await open(urlOf()).check('other', patient())
    // A new table later in search_path hides nothing.
    await sql('DROP TABLE public.holdfast')
    const third = await checked(`${urlOf()}?schema=public`)
    await third.swap('shop', undefined, placedAt('c'), patient())
    expect(await (await checked(urlOf())).read('shop', patient())).toEqual(placedAt('b'))
  })

  test('?schema= does not lead away from an earlier release that uses a new table', async () => {
    const [store, url] = [await checked(urlOf()), `${urlOf()}?schema=ann`]
    await sql(`${OWN_SCHEMAS}; INSERT INTO holdfast VALUES ('shop', 'a', '{}', now())`)
    const sentence = await refusalOf(checked(url))
    for (const schema of ['public', 'ann']) expect(sentence).toContain(`table=${schema}.holdfast`)
    await store.swap('shop', 'a', placedAt('b'), patient())
    expect((await checked(url)).place?.()).toContain('table=ann.holdfast')
  })

  const SET = 'SET search_path = ann'
  const poolOf = (options: object) => new pg.Pool({ connectionString: urlOf(), ...options })

  test('a commit stays durable where the role of a hook is undone', async () => {
    watchWarnings()
    await sql(`${EARLIER} CREATE TABLE commits (level text);
      CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS
        $$ BEGIN INSERT INTO commits VALUES (current_setting('synchronous_commit')); RETURN NULL; END $$;
      CREATE CONSTRAINT TRIGGER note AFTER UPDATE ON holdfast INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION note()`)
    const onConnect = (client: pg.Client) => client.query('SET ROLE ann')
    const store = await checked(poolOf({ onConnect }))
    await sql('ALTER ROLE admin SET synchronous_commit = off')
    onTestFinished(async () => void (await sql('ALTER ROLE admin RESET synchronous_commit')))
    await store.close()
    expect(await store.swap('shop', 'a', recordAt('b'), patient())).toBe(true)
    expect(await sql('TABLE commits')).toEqual([{ level: 'on' }])
  })

  describe.each<[string, () => string | pg.Pool]>([
    ['?schema=', () => `${urlOf()}?schema=ann`],
    ['onConnect', () => poolOf({ onConnect: (client: pg.Client) => client.query('SET ROLE ann') })],
    [
      'verify',
      () => poolOf({ verify: (client: pg.Client, done: () => void) => client.query(SET, done) }),
    ],
    ['a listener', () => poolOf({}).on('connect', (client) => void client.query(SET))],
  ])('%s', (_, given) => {
    test('places a new table', async () => {
      await sql(OWN_SCHEMAS)
      await checked(given())
      expect(await tables()).toEqual(['ann'])
    })

    test('does not lead away from the record of an earlier release', async () => {
      const warnings = watchWarnings()
      await sql(EARLIER + OWN_SCHEMAS)
      const store = open(given())
      await store.check('shop', patient())
      expect(await store.swap('shop', 'a', recordAt('b'), patient())).toBe(true)
      expect(await tables()).toEqual(['public'])
      expect(warnings()).toEqual([expect.stringContaining('table=public.holdfast')])
    })
  })
})
