// @module-tag extended
/** A real PostgreSQL works, but badly, for longer than the outage time. */
import { setTimeout as delay } from 'node:timers/promises'
import { needs, overload, startPgBouncer, startPostgres, startSlowPath, urlAt } from './servers.ts'
import { Service } from './service.ts'

const OUTAGE_MS = 30_000

needs('initdb').each([
  [
    'each write takes 7 s',
    `CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(7); RETURN NULL; END';
    CREATE TRIGGER slow AFTER UPDATE ON holdfast FOR EACH ROW EXECUTE FUNCTION slow()`,
  ],
  ['no connection slot is free', 'ALTER ROLE app CONNECTION LIMIT 0'],
])('no lock is lost when %s', async (_, statement) => {
  const { port, sql } = await startPostgres()
  sql('CREATE ROLE app LOGIN; GRANT ALL ON SCHEMA public TO app')
  const service = new Service({ url: urlAt(port).replace('admin', 'app'), outageMs: OUTAGE_MS })
  for (let added = 0; added < 3; added += 1) service.add()
  await service.goesOn()
  sql(statement)
  await delay(1.5 * OUTAGE_MS)
  service.expectNoHarm()
  await service.goesOn()
})

const SHORT_OUTAGE_MS = 15_000

async function outlast(port: number, slowDown: () => void): Promise<void> {
  const service = new Service({ url: urlAt(port), outageMs: SHORT_OUTAGE_MS })
  for (let added = 0; added < 3; added += 1) service.add()
  await service.goesOn()
  slowDown()
  await delay(3 * SHORT_OUTAGE_MS)
  service.expectNoHarm()
  await service.goesOn()
  service.expectOneHolder()
}

needs('initdb', 'pgbouncer').each([3_500, 6_250])(
  'no lock is lost when each query waits %d ms in PgBouncer (skipped where that is not installed)',
  async (waitMs) => {
    const { port } = await startPgBouncer((await startPostgres()).port)
    await outlast(port, () => overload(port, waitMs))
  },
)

needs('initdb')(
  'no lock is lost when each round trip takes 3.5 s (skipped where PostgreSQL is not installed)',
  async () => {
    const { port, slowBy } = await startSlowPath((await startPostgres()).port)
    await outlast(port, () => slowBy(3_500))
  },
)
