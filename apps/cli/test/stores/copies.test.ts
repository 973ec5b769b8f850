// @module-tag extended
/** What people do with a database that has the record of a running cluster. */
import { setTimeout as delay } from 'node:timers/promises'
import { createNode, embed } from '@holdfast/node'
import { postgres } from '@holdfast/store-postgres'
import { describe, expect } from 'vitest'
import { needs, startPostgres, urlAt } from './servers.ts'
import { Service } from './service.ts'

const OUTAGE_MS = 20_000

async function startProduction(names: readonly object[] = [{}, {}, {}]) {
  const database = await startPostgres()
  const url = urlAt(database.port)
  const service = new Service({ url, outageMs: OUTAGE_MS })
  for (const options of names) service.add(options)
  await service.goesOn()
  const recordIn = (place = url) =>
    JSON.parse(database.sql("SELECT record FROM holdfast WHERE cluster NOT LIKE '%.%'", place))
  return { ...database, url, service, recordIn }
}

/** Replaces each replica, as a deploy does. */
async function deploy(service: Service): Promise<void> {
  for (const old of [...service.running]) {
    service.add()
    await service.goesOn()
    await old.stop('SIGTERM')
  }
}

describe('skipped where PostgreSQL is not installed', () => {
  needs('initdb')(
    'staging on a dump becomes a cluster of its own, also under the same names',
    async () => {
      const names = ['a', 'b', 'c'].map((name) => ({ name, exclusiveName: true }))
      const { url, service, run, sql, recordIn } = await startProduction(names)
      for (const copy of ['staging', 'twin']) {
        sql(`CREATE DATABASE ${copy}`)
        run('pg_dump', '-Fc', '-f', 'dump', url)
        run('pg_restore', '-d', url.replace(/postgres$/, copy), 'dump')
      }
      const [stagingUrl, twinUrl] = ['staging', 'twin'].map((name) =>
        url.replace(/postgres$/, name),
      )
      const [staging, twin] = [stagingUrl, twinUrl].map(
        (url) => new Service({ url, outageMs: OUTAGE_MS }),
      )
      const before = recordIn()
      staging.add({ keeps: 'a' })
      twin.add(names[0])
      await Promise.all([staging.goesOn(), twin.goesOn()])
      expect(recordIn().view).toEqual(before.view)
      expect(staging.facts('founded-over')).toMatchObject([
        { nodes: ['a', 'b', 'c'], isCopy: true },
      ])
      const ids = [url, stagingUrl, twinUrl].map((place) => recordIn(place).view.clusterId)
      expect(new Set(ids).size).toBe(3)
      await deploy(service)
      service.expectNoHarm()
      service.expectOneHolder()
    },
  )

  needs('initdb')(
    'pg_restore --clean brings a retired record back under running nodes',
    async () => {
      const { url, service, run, sql, recordIn } = await startProduction([{}])
      run('pg_dump', '-Fc', '-f', 'dump', url)
      const retired = recordIn().view.clusterId
      await service.running[0].stop('SIGKILL')
      for (let added = 0; added < 3; added += 1) service.add()
      await service.goesOn()
      const { clusterId } = recordIn().view
      expect(clusterId).not.toBe(retired)
      for (let restores = 0; restores < 3; restores += 1) {
        run('pg_restore', '--clean', '-d', url, 'dump')
        service.add()
        await service.goesOn()
        await service.running[0].stop('SIGTERM')
        await delay(700)
      }
      expect([
        sql("SELECT count(*) FROM holdfast WHERE cluster NOT LIKE '%.%'"),
        recordIn().view.clusterId,
      ]).toEqual(['1', clusterId])
      service.expectNoHarm()
      service.expectOneHolder()
    },
  )

  needs('initdb')(
    'a node that starts while the table of an earlier release is dropped founds no second cluster',
    async () => {
      const { port, sql } = await startPostgres()
      sql(`CREATE SCHEMA app; CREATE TABLE holdfast (cluster text PRIMARY KEY, stamp text NOT NULL,
        record text NOT NULL, written timestamptz NOT NULL)`)
      const url = `${urlAt(port)}?schema=app`
      const service = new Service({ url, outageMs: OUTAGE_MS })
      for (let added = 0; added < 3; added += 1) service.add()
      await service.goesOn()
      sql('DROP TABLE holdfast')
      // A new process might start only after the members have made their table again.
      await using _newcomer = await createNode({ store: postgres(url), listen: { port: 0 } })
      await expect.poll(() => sql('SELECT count(*) FROM public.holdfast')).toBe('1')
      await delay(10_000)
      const hasTable = sql("SELECT to_regclass('app.holdfast') IS NOT NULL") === 't'
      expect(hasTable ? sql('TABLE app.holdfast') : '').toBe('')
      service.expectNoHarm()
      service.expectOneHolder()
    },
  )

  needs('initdb')(
    'two roles with schemas of their own get a refusal, and then one cluster',
    async () => {
      const { port, sql } = await startPostgres()
      for (const role of ['web', 'jobs'])
        sql(`CREATE ROLE ${role} LOGIN; CREATE SCHEMA AUTHORIZATION ${role}`)
      const [web, jobs] = ['web', 'jobs'].map((role) => urlAt(port).replace('admin', role))
      const service = new Service({ url: web })
      service.add()
      await service.goesOn()
      const start = (url: string) => embed({ store: postgres(url), listen: { port: 0 } })
      await expect(start(jobs)).rejects.toThrow('web.holdfast')
      sql('GRANT USAGE ON SCHEMA web TO jobs; GRANT SELECT, INSERT, UPDATE ON web.holdfast TO jobs')
      service.add({ url: `${jobs}?table=web.holdfast` })
      await service.goesOn()
      await using cluster = await start(web)
      expect((await cluster.status()).store.name).toBe(
        `postgres://127.0.0.1:${port}/postgres?table=web.holdfast`,
      )
      service.expectOneHolder()
    },
  )
})
