// @module-tag slow
import { createRandom } from '@holdfast/primitives'
import { hasPostgres, type Postgres, startPostgres } from '@holdfast/servers'
import { fencedRow, StaleTokenError } from '@holdfast/store-postgres'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { session } from './fixtures.ts'

/** The highest tokens, which a `number` cannot tell apart. */
const [OLD, NEW] = [2n ** 63n - 2n, 2n ** 63n - 1n]

describe.skipIf(!hasPostgres)('fencedRow (skipped where PostgreSQL is not installed)', () => {
  let server: Postgres
  let pool: pg.Pool
  beforeAll(async () => {
    server = await startPostgres()
    pool = new pg.Pool({ connectionString: server.urlOf() })
    await pool.query(`CREATE TABLE orders (id int PRIMARY KEY, items int DEFAULT 0, fence bigint);
      CREATE SCHEMA "Shop"; CREATE TABLE "Shop"."user"
        (org text, "a""b" int, name text NOT NULL, fence numeric, PRIMARY KEY (org, "a""b"));
      CREATE DOMAIN price AS numeric(8, 2); CREATE DOMAIN document AS jsonb; CREATE TYPE mood AS ENUM ('ok')`)
  })
  afterAll(async () => {
    await pool.end()
    await server.stop()
  })
  const order = async (id, token, changes?) => {
    const row = fencedRow(pool, 'orders', { id }, token)
    return await (changes ? row.write(changes) : row.read())
  }

  test('refuses an earlier holder, also when the later one has only read', async () => {
    const read = await order(1, OLD)
    expect(await order(1, OLD, { ...read, items: 1 })).toMatchObject({ id: 1, items: 1 })
    expect(await order(1, NEW)).toMatchObject({ items: 1 })
    await expect(order(1, OLD, { ...read, items: 9 })).rejects.toSatisfy(StaleTokenError.is)
    await expect(order(1, OLD)).rejects.toSatisfy(StaleTokenError.is)
    expect(await order(1, NEW, { items: undefined })).toEqual({ id: 1, items: 1, fence: `${NEW}` })
  })

  test('loses no update of holders that overlap, and never refuses the latest', async () => {
    for (let id = 100; id < 150; id += 1) {
      const add = async (token) => order(id, token, { items: (await order(id, token)).items + 1 })
      const ends = await Promise.allSettled([1n, 3n, 2n, 4n].map(add))
      expect(ends.at(-1).status).toBe('fulfilled')
      const refused = ends.filter(({ reason }) => StaleTokenError.is(reason))
      expect((await order(id, 4n)).items).toBe(4 - refused.length)
    }
  })

  test('takes any names, a key of two columns, and a row that was never fenced', async () => {
    await pool.query(`INSERT INTO "Shop"."user" VALUES ('o', 1, 'Ann')`)
    const user = (token) => fencedRow(pool, 'Shop.user', { org: 'o', 'a"b': 1 }, token).read()
    expect(await user(NEW)).toMatchObject({ name: 'Ann' })
    await expect(user(OLD)).rejects.toSatisfy(StaleTokenError.is)
  })

  test('refuses a call without a token or a key', async () => {
    await expect(order(2, undefined)).rejects.toThrow('a mode that writes')
    for (const key of [{}, { id: undefined }, '42'])
      expect(() => fencedRow(pool, 'orders', key, 1n)).toThrow('the key of one row')
  })

  let tables = 0
  /** Makes a table with the row 1. In `more`, a T stands for its name. */
  async function tableWith(columns: string, more = '') {
    tables += 1
    const name = `t${tables}`
    await pool.query(`CREATE TABLE ${name} (id int PRIMARY KEY, fence bigint, ${columns});
      INSERT INTO ${name} (id) VALUES (1); ${more.replaceAll(/\bT(?=\b|_)/g, name)}`)
    const dump = async () => (await pool.query(`SELECT it::text FROM ${name} it ORDER BY id`)).rows
    const row = (id = 1, token = 5n) => fencedRow(pool, name, { id }, token)
    const expectRefused = async (write: () => Promise<unknown>, cause: string | RegExp) => {
      const before = await dump()
      const error = await write().then(expect.unreachable, (thrown) => thrown)
      expect(error.message).toMatch(cause)
      expect([StaleTokenError.is(error), await dump()]).toEqual([false, before])
    }
    return { name, row, expectRefused }
  }
  const trigger = (body: string, when = 'BEFORE INSERT OR UPDATE ON T') =>
    `CREATE FUNCTION T_f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${body}; END $$;
    CREATE TRIGGER it ${when} FOR EACH ROW EXECUTE FUNCTION T_f()`
  const time = new Date('2027-01-09T10:20:30.456Z')

  test.each([
    ['jsonb', [[], ['lamp'], {}, '12', 'a"b', '', 0, false, [[1], { a: null }], null]],
    ['json', [[], '[]', { a: [1.5] }]],
    ['document', [[], 'a']],
    ['jsonb[]', [[], [[1], 'a', { b: 2 }, null]]],
    ['text[]', [[], ['a,b', 'NULL', null, '"\\'], [['a'], ['b']]]],
    ['bytea', [Buffer.of(), Buffer.of(0, 92, 255)]],
    ['bytea[]', [[Buffer.of(0, 92)]]],
    ['text', ['', '{}', '😀', null]],
    ['char(2)', ['ab']],
    ['mood', ['ok']],
    ['boolean', [false, true]],
    ['bigint', [`${NEW}`]],
    ['price', ['1.50']],
    ['numeric', ['0.10000000000000000000001', 'NaN']],
    ['real', [0.1, Infinity]],
    ['real[]', [[0.5, 0.1]]],
    ['float8', [0.1 + 0.2, 1e-300, Number.NaN]],
    ['money', ['$1.50']],
    ['timestamptz', [time]],
    ['timestamp', [time]],
    ['date', [new Date(2027, 0, 9)]],
    ['xml', ['<a/>']],
  ])('stores values of %s, in an old row and a new one', async (type, values) => {
    const { row } = await tableWith(`it ${type}`)
    for (const [at, it] of values.entries())
      for (const id of [1, 2 + at]) {
        expect(await row(id).write({ it })).toEqual({ id, it, fence: '5' })
        expect((await row(id).read()).it).toEqual(it)
      }
  })

  test.each([
    ['price', 1.5, '1.50'],
    ['money', 1.5, '$1.50'],
    ['char(3)', 'a', 'a  '],
    ['int', '80', 80],
    ['bigint', NEW, `${NEW}`],
    ['jsonb', { a: undefined }, {}],
  ])('takes another spelling for %s', async (type, it, read) => {
    const { row } = await tableWith(`it ${type}`)
    expect((await row().write({ it })).it).toEqual(read)
  })

  test.each([
    ['numeric(8, 2)', [1.005, '1.005']],
    ['numeric(8, 2)[]', [[1.005]]],
    ['price', [1.005]],
    ['money', [1.005]],
    ['real', [0.123456789, 16_777_217]],
    ['float8', [2n ** 53n + 1n]],
    ['varchar(2)', ['ab  ']],
    ['timestamptz(0)', [time]],
    ['date', [time]],
    ['text', [{}, [], time, Buffer.of(1), '\ud800', Symbol.iterator, () => 1]],
    ['int[]', [[undefined]]],
    ['bytea', [1, {}]],
    ['jsonb', [Number.NaN, { a: Infinity }, [undefined], new Map(), { time }, 1n, Buffer.of(1)]],
  ])('refuses what %s would change', async (type, values) => {
    const { row, expectRefused } = await tableWith(`it ${type}`)
    for (const it of values)
      for (const id of [1, 2]) await expectRefused(() => row(id).write({ it }), /\bit\b.* type /)
  })

  test('a row that is passed back keeps its other columns to the last digit', async () => {
    const { name, row } = await tableWith(
      `total int, at timestamptz DEFAULT '2027-01-09 10:20:30.123456Z', span interval DEFAULT '1.000001 s',
      big jsonb DEFAULT '[12345678901234567890]', none jsonb DEFAULT 'null', spaced json DEFAULT '{ "a":1 }',
      place point DEFAULT '(1,2)', low int[] DEFAULT '[0:1]={1,2}', serial int GENERATED ALWAYS AS IDENTITY,
      twice int GENERATED ALWAYS AS (2 * total) STORED, version int DEFAULT 0`,
      trigger('NEW.version = OLD.version + 1; RETURN NEW'),
    )
    const rest = `SELECT (at, span, big, none, spaced, place, low, serial)::text FROM ${name}`
    const before = (await pool.query(rest)).rows
    const written = await row().write({ ...(await row().read()), total: 5 })
    expect(written).toMatchObject({ total: 5, twice: 10, version: 2 })
    expect((await pool.query(rest)).rows).toEqual(before)
  })

  test.each([
    ['', { id: 2 }, 'cannot change id'],
    ['', { fence: 99 }, 'cannot change fence'],
    ['', { other: 1 }, 'no column other'],
    [trigger('RETURN NULL'), { it: 'A' }, 'a trigger keeps'],
    [trigger('NEW.it = lower(NEW.it); RETURN NEW'), { it: 'A' }, /\.it would not .* trigger/],
    [trigger('NEW.fence = 0; RETURN NEW'), { it: 'A' }, '.fence would not'],
    [trigger('NEW.id = 7; RETURN NEW'), { it: 'A' }, '.id would not'],
    ['CREATE RULE it AS ON UPDATE TO T DO INSTEAD NOTHING', { it: 'A' }, 'has a rule'],
  ])('names what is in the way: %#', async (more, changes, cause) => {
    const { row, expectRefused } = await tableWith('it text', more)
    for (const id of [1, 3]) await expectRefused(() => row(id).write(changes), cause)
  })

  test('finds a row by another spelling of its key, also in a partition', async () => {
    await pool.query(`CREATE TABLE spans (span interval PRIMARY KEY, it int, fence bigint) PARTITION BY HASH (span);
      CREATE TABLE spans_all PARTITION OF spans FOR VALUES WITH (MODULUS 1, REMAINDER 0)`)
    await fencedRow(pool, 'spans', { span: '1 day' }, 5n).write({ it: 1 })
    const row = await fencedRow(pool, 'spans', { span: '24 hours' }, 5n).read()
    expect(row).toMatchObject({ it: 1 })
  })

  test('refuses a key of several rows, a view, and a client of another library', async () => {
    const more = 'INSERT INTO T (id) VALUES (2); CREATE VIEW T_view AS SELECT * FROM T'
    const { name, expectRefused } = await tableWith('it int DEFAULT 0', more)
    const write = (database, table, key) => () => fencedRow(database, table, key, 5n).write({})
    await expectRefused(write(pool, name, { it: 0 }), 'several rows')
    await expectRefused(write(pool, name, { it: 1, id: 3 }), 'no unique')
    await expectRefused(write(pool, `${name}_view`, { id: 1 }), 'no plain table')
    // TypeORM resolves with the rows themselves.
    const bare = { query: async (text, values) => (await pool.query(text, values)).rows }
    await expectRefused(write(bare, name, { id: 1 }), 'a client of `pg`')
  })

  test.each(['true', 'false'])('names row-level security (the row is seen: %s)', async (isSeen) => {
    const { name, expectRefused } = await tableWith(
      'it int',
      `CREATE ROLE T_role; GRANT ALL ON T TO T_role; ALTER TABLE T ENABLE ROW LEVEL SECURITY;
      CREATE POLICY reads ON T FOR SELECT USING (${isSeen} OR fence = 5);
      CREATE POLICY adds ON T FOR INSERT WITH CHECK (true)`,
    )
    const client = await session(server.urlOf())
    await client.query(`SET ROLE ${name}_role`)
    const row = fencedRow(client, name, { id: 1 }, 5n)
    await expectRefused(() => row.write({ it: 1 }), 'row-level security')
  })

  test.each(['REPEATABLE READ', 'SERIALIZABLE'])(
    'under %s, a stale holder gets 40001, and StaleTokenError at its next try',
    async (level) => {
      const { name, row } = await tableWith('it int')
      const client = await session(server.urlOf())
      const write = () => fencedRow(client, name, { id: 1 }, 4n).write({ it: 1 })
      await client.query(`BEGIN ISOLATION LEVEL ${level}; SELECT FROM ${name}`)
      await row().read()
      await expect(write()).rejects.toMatchObject({ code: '40001' })
      await client.query(`ROLLBACK; BEGIN ISOLATION LEVEL ${level}`)
      await expect(write()).rejects.toSatisfy(StaleTokenError.is)
    },
  )

  test.each([1, 2, 3])('random calls do what they do to a map: seed %i', async (seed) => {
    const random = createRandom(seed)
    const { row } = await tableWith('doc jsonb, labels text[], cost numeric(4, 1), at timestamptz')
    const VALUES = {
      doc: [undefined, null, [], {}, 'null', [{ a: [] }], 7],
      labels: [undefined, null, [], ['{}', null]],
      cost: [undefined, null, '1.5', '0.0', '1.25'],
      at: [undefined, null, time, new Date(0)],
    }
    const model = new Map()
    for (let step = 0; step < 80; step += 1) {
      const [id, token] = [1 + random.below(4), (step >> 2) + random.below(4)]
      const old = model.get(id) ?? {
        id,
        fence: null,
        doc: null,
        labels: null,
        cost: null,
        at: null,
      }
      const drawn = Object.entries(VALUES).map(([name, all]) => [
        name,
        all[random.below(all.length)],
      ])
      const changes = Object.fromEntries(drawn)
      const writing = row(id, BigInt(token)).write(changes)
      if (token < Number(old.fence)) await expect(writing).rejects.toSatisfy(StaleTokenError.is)
      else if (changes.cost === '1.25') await expect(writing).rejects.toThrow('rounds')
      else {
        const given = Object.fromEntries(drawn.filter(([, value]) => value !== undefined))
        model.set(id, { ...old, ...given, fence: `${token}` })
        expect(await writing).toEqual(model.get(id))
      }
    }
  })
})
