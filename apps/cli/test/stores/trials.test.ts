// @module-tag extended
/** Services on real stores, with real faults. */
import { setTimeout as delay } from 'node:timers/promises'
import { createNode } from '@holdfast/node'
import { postgres } from '@holdfast/store-postgres'
import getPort from 'get-port'
import { describe, expect } from 'vitest'
import {
  needs,
  startEtcdCluster,
  startPgBouncer,
  startPostgres,
  startProxy,
  urlAt,
} from './servers.ts'
import { Service } from './service.ts'

const OUTAGE_MS = 30_000
/** Longer than a request may take, and than a lease. */
const FAULT_MS = 7_000
const REPLICAS = Number(process.env['REPLICAS'] ?? 12)

async function startService(url: string, count = 3): Promise<Service> {
  const service = new Service({ url, outageMs: OUTAGE_MS })
  for (let added = 0; added < count; added += 1) service.add()
  await service.goesOn()
  return service
}

/** The locks go on during the fault. A replica that is let in afterwards shows that the store is in use again. */
async function survive(service: Service, harm: () => unknown, mend: () => unknown): Promise<void> {
  await harm()
  await delay(FAULT_MS)
  await service.goesOn()
  await mend()
  service.add()
  await service.goesOn()
  await service.running[0].stop('SIGTERM')
  service.expectNoHarm()
}

/** Beyond the outage time all locks end, and the service comes back with the store. */
async function outlast(service: Service, harm: () => unknown, mend: () => unknown): Promise<void> {
  await harm()
  await expect.poll(() => service.all('lost')).toHaveLength(service.running.length)
  for (const { error } of service.all('lost'))
    expect(error).toMatch(/authority-lost \(.* (postgres|etcds):\/\/127/)
  await mend()
  await service.goesOn()
  service.expectOneHolder()
}

describe('skipped where the store is not installed', () => {
  needs('initdb')('PostgreSQL is frozen, killed, loses its standby and fails over', async () => {
    const primary = await startPostgres()
    const standby = await primary.addStandby()
    await expect(
      createNode({ store: postgres(urlAt(standby.port)), listen: { port: 0 } }),
    ).rejects.toThrow('is a replica')
    const proxy = await startProxy(primary.port)
    const service = await startService(urlAt(proxy.port))
    for (const { server } of [primary, standby]) {
      await survive(
        service,
        () => server.signal('SIGSTOP'),
        () => server.signal('SIGCONT'),
      )
    }
    await survive(service, () => primary.server.kill(), primary.restart)
    await survive(
      service,
      () => primary.sql('DELETE FROM holdfast'),
      () => undefined,
    )
    await survive(
      service,
      () => primary.server.kill(),
      () => {
        standby.sql('SELECT pg_promote()')
        proxy.leadTo(standby.port)
      },
    )
    await outlast(
      service,
      () => standby.server.signal('SIGSTOP'),
      () => standby.server.signal('SIGCONT'),
    )
  })

  needs('initdb', 'pgbouncer')(
    'PgBouncer pools by transaction, and it or its server is killed',
    async () => {
      const database = await startPostgres()
      const { port, server } = await startPgBouncer(database.port)
      const service = await startService(urlAt(port))
      await survive(
        service,
        () => server.kill(),
        () => server.start(),
      )
      await survive(service, () => database.server.kill(), database.restart)
      service.expectOneHolder()
    },
  )

  needs('etcd', 'openssl')(
    'etcd over TLS loses its leader, its quorum and all its nodes',
    async () => {
      const { url, servers, leader } = await startEtcdCluster()
      const startAll = () => servers.map((server) => server.start())
      const signal = (name: NodeJS.Signals) => () =>
        servers.slice(0, 2).map((server) => server.signal(name))
      const service = await startService(url)
      await survive(service, async () => (await leader()).kill(), startAll)
      await survive(service, signal('SIGSTOP'), signal('SIGCONT'))
      await survive(service, () => Promise.all(servers.map((server) => server.kill())), startAll)
      await outlast(service, signal('SIGSTOP'), signal('SIGCONT'))
    },
  )

  needs('initdb')(
    'a holder that nobody reaches loses its lock before a newcomer gets it',
    { tags: 'slow' },
    async () => {
      const { port } = await startPostgres()
      const proxy = await startProxy(port)
      const service = new Service({ url: urlAt(port) })
      const holder = service.add({
        url: urlAt(proxy.port),
        keeps: 'one',
        advertise: `ws://127.0.0.1:${await getPort()}`,
      })
      await service.goesOn()
      const newcomer = service.add({ keeps: 'one' })
      await delay(15_000)
      expect(newcomer.all('keeps')).toEqual([])
      proxy.leadTo(undefined)
      await expect.poll(() => newcomer.all('keeps')).toHaveLength(1)
      expect(holder.all('lost')[0].at).toBeLessThan(newcomer.all('keeps')[0].at)
      expect(BigInt(newcomer.all('keeps')[0].token)).toBeGreaterThan(
        BigInt(holder.all('keeps')[0].token),
      )
    },
  )

  needs('initdb')(
    `a service grows from 1 to ${REPLICAS} replicas and shrinks again, with kills among the stops`,
    async () => {
      const service = await startService(urlAt((await startPostgres()).port), 1)
      while (service.running.length < REPLICAS) {
        for (let added = 0; added < 4 && service.running.length < REPLICAS; added += 1)
          service.add()
        await service.goesOn()
      }
      // A starved newcomer may report a wait: its neighbours have noted a write since its read.
      const awaitedAtStart = service.facts('awaits')
      while (service.running.length > 1) {
        const [killed, ...stopped] = service.running.slice(
          0,
          Math.min(4, service.running.length - 1),
        )
        await Promise.all([
          killed.stop('SIGKILL'),
          ...stopped.map((replica) => replica.stop('SIGTERM')),
        ])
        await service.goesOn()
      }
      service.expectNoHarm()
      // At least half of the replicas were left after each kill, so nobody had to wait for the outage time.
      expect(service.facts('awaits')).toEqual(awaitedAtStart)
      await service.running[0].stop('SIGKILL')
      service.add()
      service.add()
      await service.goesOn()
      service.expectOneHolder()
    },
  )
})
