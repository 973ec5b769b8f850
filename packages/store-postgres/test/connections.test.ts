// @module-tag extended
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { connect, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import {
  hasPostgres,
  PASSWORD,
  type Postgres,
  startPostgres,
  serverUser as user,
} from '@holdfast/servers'
import type { Store } from '@holdfast/store'
import getPort from 'get-port'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { checked, holdClock, listen, patient, recordAt, refusalOf, session } from './fixtures.ts'

const hasBouncer = spawnSync('pgbouncer', ['--version']).status === 0

/** Calls that give up soon, as those of a node do. */
async function pester(store: Store): Promise<void> {
  for (let round = 0; round < 6; round += 1) {
    const swaps = ['one', 'two'].map((cluster) =>
      store.swap(cluster + round, undefined, recordAt('a'), AbortSignal.timeout(150)),
    )
    for (const result of await Promise.allSettled(swaps)) {
      expect(result).toMatchObject({ reason: { name: expect.not.stringContaining('Setup') } })
    }
  }
}

const heals = (store: Store, cluster = 'after') =>
  expect
    .poll(() => store.swap(cluster, undefined, recordAt('a'), AbortSignal.timeout(3_000)))
    .toBeTypeOf('boolean')

describe.skipIf(!hasPostgres)('connections (skipped where PostgreSQL is not installed)', () => {
  let server: Postgres
  let bouncer: ReturnType<typeof spawn> | undefined
  let bouncerPort: number
  let count = 0
  const urlAt = (port: number) => server.urlOf().replace(`:${server.port}/`, `:${port}/`)

  beforeAll(async () => {
    server = await startPostgres()
    if (!hasBouncer) return
    bouncerPort = await getPort()
    const settings = `[databases]\n* = host=127.0.0.1 port=${server.port}\n[pgbouncer]\nlisten_addr = 127.0.0.1
      listen_port = ${bouncerPort}\nunix_socket_dir =\nauth_type = plain\nauth_file = users\npool_mode = transaction\n`
    writeFileSync(join(server.cwd, 'bouncer.ini'), settings)
    writeFileSync(join(server.cwd, 'users'), `"admin" "${PASSWORD}"\n`)
    bouncer = spawn('pgbouncer', ['bouncer.ini'], { cwd: server.cwd, ...user, stdio: 'ignore' })
    while (
      bouncer.exitCode === null &&
      !(await server.sql('SELECT 1', urlAt(bouncerPort)).catch(() => false))
    );
  })
  afterAll(async () => {
    if (bouncer?.kill('SIGKILL')) await once(bouncer, 'exit')
    await server.stop()
  })

  async function block(how: string): Promise<() => Promise<unknown>> {
    if (how === 'an absent standby') {
      await server.configure('synchronous_standby_names', 'absent')
      return () => server.configure('synchronous_standby_names', '')
    }
    const other = await session(server.urlOf())
    const rows =
      "INSERT INTO holdfast SELECT c || n, '', '', now() FROM unnest('{one,two}'::text[]) c, generate_series(0, 5) n"
    await other.query(`BEGIN; ${how === 'locked rows' ? rows : 'LOCK holdfast'}`)
    return () => other.query('ROLLBACK')
  }

  describe.each(['directly', 'through PgBouncer (skipped where it is not installed)'])(
    '%s',
    (way) => {
      test
        .runIf(way === 'directly' || hasBouncer)
        .each(['a locked table', 'locked rows', 'an absent standby'])(
        '%s costs at most two backends',
        async (how) => {
          count += 1
          const store = await checked(
            `${urlAt(way === 'directly' ? server.port : bouncerPort)}?application_name=n${count}`,
          )
          await server.sql('DELETE FROM holdfast')
          const release = await block(how)
          const busy = `SELECT pid FROM pg_stat_activity WHERE application_name = 'n${count}' AND state = 'active'`
          const backends = await pester(store)
            .then(() => server.sql(busy))
            .finally(release)
          expect(backends.length).toBeLessThanOrEqual(2)
          await heals(store)
        },
      )
    },
  )

  test('a check that succeeds does not make room for more blocked reads', async () => {
    const store = await checked(`${server.urlOf()}?application_name=reader`)
    await block('a locked table')
    for (let round = 0; round < 4; round += 1) {
      await store.check('shop', AbortSignal.timeout(300)).catch(String)
      await store.read('shop', AbortSignal.timeout(50)).catch(String)
    }
    const busy =
      "SELECT FROM pg_stat_activity WHERE application_name = 'reader' AND state = 'active'"
    expect((await server.sql(busy)).length).toBeLessThanOrEqual(2)
  })

  test.runIf(hasBouncer)(
    'rows are written through any backend of PgBouncer, and leave nothing there',
    async () => {
      const store = await checked(urlAt(bouncerPort))
      let expected: string | undefined
      for (const stamp of ['a', 'b', 'c', 'd']) {
        const next = { ...recordAt(stamp), rows: [{ slot: 0, text: stamp }] }
        expect(await store.swapRows('pooled', expected, next, patient())).toBe(true)
        expected = stamp
        // This takes the backend that was used last.
        const other = await session(urlAt(bouncerPort))
        await other.query('BEGIN')
        expect((await other.query('TABLE pg_prepared_statements')).rows).toEqual([])
      }
    },
  )

  test.runIf(hasBouncer)('a setting that PgBouncer does not take is refused', async () => {
    expect(await refusalOf(checked(`${urlAt(bouncerPort)}?statement_timeout=5`))).toContain(
      'remove it',
    )
  })

  /** A connection that has met the black hole stays dead. */
  async function startProxy() {
    const proxy = { isHole: false, logins: 0, sockets: [] as Socket[], url: '' }
    const relay = createServer({ allowHalfOpen: true }, (near) => {
      const far = connect(server.port, '127.0.0.1')
      let isDead = false
      proxy.sockets.push(near, far)
      near.on('data', (bytes: Buffer) => {
        if (bytes.includes('user\0')) proxy.logins += 1
        isDead ||= proxy.isHole
        if (!isDead) far.write(bytes)
      })
      near.on('end', () => isDead || far.end()).on('error', String)
      far.on('error', String).pipe(near)
    })
    proxy.url = urlAt(await listen(relay))
    onTestFinished(() => {
      for (const socket of proxy.sockets) socket.destroy()
    })
    return proxy
  }

  test('a locked catalog costs at most two logins', async () => {
    const proxy = await startProxy()
    const store = await checked(proxy.url)
    await store.close()
    const other = await session(server.urlOf())
    await other.query('BEGIN; LOCK pg_class')
    proxy.logins = 0
    await pester(store).finally(() => other.query('ROLLBACK'))
    expect(proxy.logins).toBeLessThanOrEqual(2)
    await heals(store)
  })

  test('a black hole or a frozen server gets no further login, and heals each time', async () => {
    const proxy = await startProxy()
    const store = await checked(proxy.url)
    for (const cluster of ['first', 'second', 'third']) {
      Object.assign(proxy, { isHole: true, logins: 0 })
      await pester(store)
      expect(proxy.logins).toBeLessThanOrEqual(1)
      proxy.isHole = false
      await heals(store, cluster)
    }
  })

  test('an old connection is renewed, although it is in use', async () => {
    const pass = holdClock()
    const proxy = await startProxy()
    const store = await checked(proxy.url)
    proxy.logins = 0
    pass(10)
    const [old] = proxy.sockets.slice(-2)
    await expect
      .poll(() => store.read('shop', patient()).then(() => old.readableEnded || old.destroyed))
      .toBe(true)
    expect(proxy.logins).toBeGreaterThan(0)
  })

  test('a connection serves on while logins fail, also after a lock timeout', async () => {
    const pass = holdClock()
    await server.sql(`CREATE ROLE expired LOGIN SUPERUSER PASSWORD '${PASSWORD}'`)
    const other = await session(server.urlOf())
    const store = await checked(server.urlOf().replace('admin', 'expired'))
    await other.query('ALTER ROLE expired NOLOGIN')
    await other.query('BEGIN; LOCK holdfast')
    await expect(store.read('shop', patient())).rejects.toThrow('locks the table')
    await other.query('ROLLBACK')
    await heals(store)
    for (const cluster of ['late', 'later', 'latest']) {
      pass(10)
      expect(await store.swap(cluster, undefined, recordAt('a'), patient())).toBe(true)
    }
  })
})
