// @module-tag slow
import { execFile, spawnSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { promisify } from 'node:util'
import { createRandom } from '@holdfast/primitives'
import { hasPostgres, type Postgres, startPostgres } from '@holdfast/servers'
import { sql as drizzleSql } from 'drizzle-orm'
import { drizzle } from 'drizzle-orm/node-postgres'
import { Kysely, sql as kyselySql, PostgresDialect } from 'kysely'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { session } from './fixtures.ts'

const read = (path: string) => readFileSync(new URL(path, import.meta.url), 'utf8')
const [, FENCE] = /```sql\n(.*?)```/s.exec(read('../../../apps/docs/guides/locks.md'))
/** The highest tokens, which a `number` cannot tell apart. */
const [OLD, NEW] = [2n ** 63n - 2n, 2n ** 63n - 1n]
/** `.ci/toolchains` installs this Python. */
const PYTHON = 'python3-psycopg'
const hasPython = spawnSync(PYTHON, ['-c', 'import psycopg']).status === 0
const PROGRAM = `
import sys, psycopg
url, name, token = sys.argv[1], sys.argv[2], int(sys.argv[3])
try:
    with psycopg.connect(url) as connection:
        connection.execute("select holdfast_fence(%s, %s)", (name, token))
        connection.execute("insert into log values (%s, %s)", (name, token))
except psycopg.Error as error:
    print(error.sqlstate, end="")
`

describe.skipIf(!hasPostgres)('holdfast_fence (skipped where PostgreSQL is not installed)', () => {
  let server: Postgres
  let pool: pg.Pool
  beforeAll(async () => {
    server = await startPostgres()
    pool = new pg.Pool({ connectionString: server.urlOf() })
    // A migration may run twice.
    await pool.query(read('../docs/fence.sql').repeat(2))
    await pool.query('CREATE TABLE log (name text, token bigint, place serial)')
  })
  afterAll(async () => {
    await pool.end()
    await server.stop()
  })
  const logOf = async (name) => {
    const { rows } = await pool.query('SELECT token FROM log WHERE name = $1 ORDER BY place', [
      name,
    ])
    return rows.map(({ token }) => BigInt(token))
  }

  /** Each logs its token in a fenced transaction, and gives the SQLSTATE of a failure. */
  const WRITERS = {
    async pg(name, token, level = 'READ COMMITTED') {
      const client = await pool.connect()
      try {
        await client.query(`BEGIN ISOLATION LEVEL ${level}`)
        await client.query(FENCE, [name, token])
        await client.query('INSERT INTO log VALUES ($1, $2)', [name, token])
        await client.query('COMMIT')
      } catch (error) {
        await client.query('ROLLBACK')
        return error.code
      } finally {
        client.release()
      }
    },
    kysely: (name, token) =>
      new Kysely({ dialect: new PostgresDialect({ pool }) })
        .transaction()
        .execute(async (trx) => {
          await kyselySql`select holdfast_fence(${name}, ${token})`.execute(trx)
          await trx.insertInto('log').values({ name, token }).execute()
        })
        .catch((error) => error.code),
    drizzle: (name, token) =>
      drizzle({ client: pool })
        .transaction(async (tx) => {
          await tx.execute(drizzleSql`select holdfast_fence(${name}, ${token})`)
          await tx.execute(drizzleSql`insert into log values (${name}, ${token})`)
        })
        .catch((error) => error.cause.code),
    async python(name, token) {
      const words = ['-c', PROGRAM, server.urlOf(), name, `${token}`]
      return (await promisify(execFile)(PYTHON, words)).stdout || undefined
    },
  }

  test.for(Object.keys(WRITERS))('refuses only a lower token: %s', async (name, { skip }) => {
    skip(name === 'python' && !hasPython, `needs ${PYTHON}`)
    const ends = []
    for (const token of [1n, OLD, NEW, OLD, NEW]) ends.push(await WRITERS[name](name, token))
    expect(ends).toEqual([undefined, undefined, undefined, 'ST001', undefined])
    expect(await logOf(name)).toEqual([1n, OLD, NEW, NEW])
  })

  test('a later holder waits for the open transaction of an earlier one', async () => {
    const earlier = await session(server.urlOf())
    await earlier.query('BEGIN')
    await earlier.query(FENCE, ['open', 1n])
    const later: Promise<unknown> = WRITERS.pg('open', 2n)
    await expect.poll(() => server.sql('SELECT FROM pg_locks WHERE NOT granted')).toHaveLength(1)
    await earlier.query(`INSERT INTO log VALUES ('open', 1); COMMIT`)
    expect([await later, await logOf('open')]).toEqual([undefined, [1n, 2n]])
  })

  test.each(['READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE'])(
    'under %s, random transactions commit in the order of their tokens',
    async (level) => {
      const random = createRandom(1)
      const tokens = Array.from({ length: 40 }, (_, at) => BigInt(at + random.below(10)))
      const write = async (token) => {
        const end = await WRITERS.pg(level, token, level)
        return end === '40001' && level !== 'READ COMMITTED' ? write(token) : end
      }
      const ends = await Promise.all(tokens.map(write))
      const rising = (a, b) => Number(a - b)
      const log = await logOf(level)
      expect(log).toEqual(tokens.filter((_, at) => ends[at] === undefined).sort(rising))
      expect(log.at(-1)).toBe(tokens.toSorted(rising).at(-1))
      expect(ends.filter((end) => end !== undefined && end !== 'ST001')).toEqual([])
    },
  )

  test('refuses a missing token or name', async () => {
    expect([await WRITERS.pg('a', undefined), await WRITERS.pg(null, 1n)]).toEqual([
      '22004',
      '22004',
    ])
  })

  test("uses its own table, whatever the caller's search_path has", async () => {
    const client = await session(server.urlOf())
    await WRITERS.pg('path', 2n)
    await client.query('CREATE TEMP TABLE holdfast_fences (LIKE holdfast_fences INCLUDING ALL)')
    await expect(client.query(FENCE, ['path', 1n])).rejects.toMatchObject({ code: 'ST001' })
  })
})
