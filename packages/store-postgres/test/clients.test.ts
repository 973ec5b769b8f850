import { postgres } from '@holdfast/store-postgres'
import pg from 'pg'
import { expect, test } from 'vitest'

class DataSource {
  options = { type: 'postgres', url: 'postgres://db/shop' }
}

test.each([
  [
    'postgres.js',
    Object.assign(() => 0, { unsafe: true, options: { host: ['db'], database: 'shop' } }),
  ],
  ['Prisma', { $queryRaw: true }],
  ['drizzle', { $with: true }],
  ['knex', Object.assign(() => 0, { migrate: true })],
  ['Client', new pg.Client()],
  ['DataSource', new DataSource()],
  ['Object', { host: 'db', options: '-c search_path=app' }],
  ['undefined', undefined],
])('%s is refused by name', (name, client) => {
  expect(() => postgres(client)).toThrow(`needs a Pool of pg, or a URL, but got ${name}`)
})

test('a pool may take all its settings from the environment', () => {
  expect(() => postgres(new pg.Pool())).not.toThrow()
})
