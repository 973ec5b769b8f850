// @module-tag slow
/** Each fixture is the record that two nodes of the third 0.1.0 left in a store when they were killed. */
import { copyFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { embed } from '@holdfast/node'
import { etcd } from '@holdfast/store-etcd'
import { postgres } from '@holdfast/store-postgres'
import { sqlite } from '@holdfast/store-sqlite'
import { describe, expect, test } from 'vitest'
import { find, newFolder, startEtcdCluster, startPostgres, urlAt } from './servers.ts'

const fixture = (name: string) => join(import.meta.dirname, 'fixtures', `290adb28-${name}`)

async function expectOpens(store) {
  const read = async () =>
    JSON.parse((await store.read('holdfast', AbortSignal.timeout(60_000))).text)
  await store.check('holdfast', AbortSignal.timeout(60_000))
  const { view: before } = await read()
  await using cluster = await embed({ store, listen: { port: 0 }, onEvent: () => undefined })
  await expect.poll(async () => (await cluster.status()).store.waitsFor).toEqual(['a', 'b'])
  await cluster.ready()
  const { view } = await read()
  expect(view).toMatchObject({ lastId: before.lastId + 1, timing: before.timing })
  expect(view.epoch).toBeGreaterThan(before.epoch)
  expect(view.founded).toBeGreaterThanOrEqual(before.founded)
}

describe('a record of 290adb28 opens (skipped where its store is not installed)', () => {
  test('in SQLite', async () => {
    const file = join(newFolder(), 'holdfast.db')
    copyFileSync(fixture('sqlite.db'), file)
    await expectOpens(sqlite(file))
  })

  test.runIf(find('initdb'))('in PostgreSQL', async () => {
    const { port, sql } = await startPostgres()
    sql(readFileSync(fixture('postgres.sql'), 'utf8'))
    await expectOpens(postgres(urlAt(port)))
  })

  test.runIf(find('etcd') && find('openssl'))('in etcd', async () => {
    const { url, call } = await startEtcdCluster(['e1'])
    for (const [key, value] of Object.entries(
      JSON.parse(readFileSync(fixture('etcd.json'), 'utf8')),
    ))
      await call('kv/put', { key: btoa(key), value: btoa(value) })
    await expectOpens(etcd(url))
  })
})
