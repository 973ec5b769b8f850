// @module-tag extended
/** The record is lost while only one of three replicas can log in to the database. */
import { expect } from 'vitest'
import { needs, startPostgres, urlAt } from './servers.ts'
import { Service } from './service.ts'

needs('initdb').each([
  ['steps down', 'DELETE FROM holdfast'],
  ['is killed', 'DROP TABLE holdfast'],
])('a member that %s after %s waits for its former cluster', async (end, statement) => {
  const { port, sql } = await startPostgres()
  sql('CREATE ROLE expired LOGIN IN ROLE admin')
  const service = new Service({ url: urlAt(port), outageMs: 30_000, leads: true })
  // The first replica creates the table, and leaves the leader's lock to the next.
  const first = service.add()
  await service.goesOn()
  for (const _ of [1, 2]) service.add({ url: urlAt(port).replace('admin', 'expired') })
  await service.goesOn()
  await first.stop('SIGTERM')
  let third = service.add()
  await service.goesOn()

  sql('ALTER ROLE expired NOLOGIN')
  sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'expired'")
  sql(statement)
  if (end === 'is killed') {
    await third.stop('SIGKILL')
    third = service.add()
  }
  await expect.poll(() => third.all('leads').length).toBeGreaterThan(20)
  service.expectOneLeader()
})
