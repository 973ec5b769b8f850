// @module-tag extended
/** Tickets and `runOnce` markers at the scale of a job queue, with real processes and stores. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { describe, expect } from 'vitest'
// @boundaries-ignore no package exports the test servers, and this suite is never cached
import { startMock } from '../../../../packages/store-kubernetes/test/mock-server.ts'
import { needs, newFolder, startEtcdCluster, startPostgres, urlAt } from './servers.ts'
import { startReplica } from './start-replica.ts'

const KIB = 1_024
const namesOf = (stem: string, length: number) => Array.from({ length }, (_, at) => `${stem}-${at}`)
const askAll = async ({ ask }, command: string, words: string[]): Promise<string[]> =>
  (await ask(`${command} ${words.join(' ')}`)).split(' ')
const expectAll = async (answers: Promise<string[]>, answer: string) =>
  expect(new Set(await answers)).toEqual(new Set([answer]))
/**
 * To files and sockets. Each wake-up of an event loop also writes 8 bytes, to an eventfd, and on a busy machine
 * one garbage collection can cause a thousand. So 8 bytes of each write do not count.
 */
function bytesOfProcess(pid: number) {
  const io = readFileSync(`/proc/${pid}/io`, 'utf8')
  return Number(/wchar: (\d+)/.exec(io)[1]) - 8 * Number(/syscw: (\d+)/.exec(io)[1])
}

async function leastPrivileged(connections = -1) {
  const { port, sql } = await startPostgres()
  // A vacuum would add to the WAL at a time of its own.
  sql(`CREATE TABLE holdfast (cluster text PRIMARY KEY, stamp text NOT NULL, record text NOT NULL,
      written timestamptz NOT NULL) WITH (autovacuum_enabled = off);
    CREATE ROLE app LOGIN CONNECTION LIMIT ${connections}; GRANT SELECT, INSERT, UPDATE ON holdfast TO app`)
  const bytes = () => Number(sql("SELECT pg_current_wal_insert_lsn() - '0/0'"))
  return { url: urlAt(port).replace('admin', 'app'), sql, bytes }
}

describe.each([
  ['PostgreSQL', ['initdb'], leastPrivileged],
  ['etcd', ['etcd', 'openssl'], () => startEtcdCluster(['e1'])],
  ['SQLite', [], () => ({ url: join(newFolder(), 'holdfast.db') })],
])('on %s', (_, programs, startStore) => {
  needs(...programs)('25,000 survive kill -9 of one node, and then of all', async () => {
    const [{ url }, folder] = [await startStore(), newFolder()]
    const start = () => startReplica(url, folder)
    const [first, second] = [await start(), await start()]
    const [orders, jobs] = [namesOf('order', 20_000), namesOf('job', 5_000)]
    const tickets = await askAll(first, 'give', orders)
    await expectAll(askAll(first, 'run', jobs), 'true')

    await first.stop('SIGKILL')
    const used = tickets.splice(-100)
    expect(await askAll(second, 'redeem', used)).toEqual(orders.splice(-100))
    await expectAll(askAll(second, 'run', jobs.slice(-100)), 'false')

    await second.stop('SIGKILL')
    const third = await start()
    await expectAll(askAll(third, 'redeem', used), 'OrphanNotFoundError')
    await expectAll(askAll(third, 'run', jobs), 'false')
    const names = await askAll(third, 'redeem', tickets)
    const wrong = orders.flatMap((name, at) => (names[at] === name ? [] : [names[at]]))
    expect(new Set(wrong)).toEqual(new Set())
  })

  needs(...programs)('writes do not grow with a backlog of 10,000', async () => {
    const { url, bytes = bytesOfProcess } = await startStore()
    const replica = await startReplica(url, newFolder())
    const measure = async () => {
      const before = bytes(replica.pid)
      for (const name of namesOf('passed', 100))
        expect(await replica.ask(`pass ${name}`)).toBe('true')
      const [between, since] = [bytes(replica.pid), performance.now()]
      await delay(4_000)
      const idle = (1_000 * (bytes(replica.pid) - between)) / (performance.now() - since)
      return { handOver: (between - before) / 100, idle }
    }
    await replica.ask('pass first')
    const empty = await measure()
    expect(new Set(await askAll(replica, 'give', namesOf('order', 10_000))).size).toBe(10_000)
    const full = await measure()
    expect(full.handOver).toBeLessThan(2 * empty.handOver)
    // The margin is for one more keepalive or TLS handshake.
    expect(full.idle).toBeLessThan(2 * empty.idle + 8 * KIB)
  })
})

needs('initdb').each([
  ['hangs', -1, 'PERFORM pg_sleep(600)'],
  ['hangs on the only connection', 1, 'PERFORM pg_sleep(600)'],
  ['is refused', -1, "RAISE 'no room'"],
])('a write of tickets that %s costs no lock', async (_, connections, fault) => {
  const { url, sql } = await leastPrivileged(connections)
  const { ask } = await startReplica(url, newFolder(), { aloneMs: 8_000, outageMs: 8_000 })
  expect([await ask('hold mine'), await ask('pass first')]).toEqual(['true', 'true'])
  const onWrite = (action: string) =>
    sql(
      `CREATE OR REPLACE FUNCTION fault() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN ${action}; RETURN NEW; END $$`,
    )
  onWrite(fault)
  sql(`CREATE TRIGGER fault BEFORE INSERT OR UPDATE ON holdfast FOR EACH ROW
    WHEN (NEW.cluster LIKE '%.tickets%') EXECUTE FUNCTION fault()`)
  const passed = ask('pass second')
  expect(await Promise.race([passed, delay(12_000, 'waits')])).toBe('waits')
  onWrite('NULL')
  expect([await passed, await ask('holds mine')]).toEqual(['true', 'true'])
})

needs('openssl')('on a mock of Kubernetes, calls wait for the write limit', async () => {
  const { options, sizes } = await startMock()
  const replica = await startReplica(`kubernetes:?${new URLSearchParams(options)}`, newFolder())
  const tickets = await askAll(replica, 'give', namesOf('order', 1_000))
  const [writes, since] = [sizes.length, performance.now()]
  for (const name of namesOf('passed', 15)) expect(await replica.ask(`pass ${name}`)).toBe('true')
  const seconds = (performance.now() - since) / 1_000
  const bytes = sizes.slice(writes).reduce((sum, size) => sum + size)
  // The burst, the write that overdraws it, and a keepalive.
  const atOnce = 1_024 * KIB + 2 * Math.max(...sizes)
  expect(bytes).toBeGreaterThan(2 * atOnce)
  expect(bytes).toBeLessThan(atOnce + 650 * KIB * seconds)
  expect(await replica.ask(`redeem ${tickets[0]}`)).toBe('order-0')
})
