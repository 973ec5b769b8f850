// @module-tag slow
import { readFileSync } from 'node:fs'
import { hasPostgres, type Postgres, startPostgres } from '@holdfast/servers'
import { fencedRow, StaleTokenError } from '@holdfast/store-postgres'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'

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
      CREATE TABLE account (id int PRIMARY KEY, balance int, fence bigint NOT NULL DEFAULT 0)`)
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

  test('the statement of the manual does the same', async () => {
    const page = new URL('../../../apps/docs/guides/locks.md', import.meta.url)
    const [, statement] = /```sql\n(.*?)```/s.exec(readFileSync(page, 'utf8'))
    const run = async (token, balance) => (await pool.query(statement, [token, 1, balance])).rows
    await pool.query('INSERT INTO account VALUES (1, 0)')
    expect([await run(OLD, 5), await run(NEW, null)]).toEqual([[{ balance: 5 }], [{ balance: 5 }]])
    expect([await run(OLD, 9), await run(NEW, 6)]).toEqual([[], [{ balance: 6 }]])
  })
})
