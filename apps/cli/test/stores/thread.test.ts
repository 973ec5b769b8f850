// @module-tag extended
/** The worker thread of `embed`, in real processes and on real stores. */
import { writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { programOf } from './programs.ts'
import { find, needs, startEtcdCluster, startPostgres, urlAt } from './servers.ts'

const HEAD = `
  import { once } from 'node:events'
  import { existsSync } from 'node:fs'
  import { embed } from 'holdfast/node'
  import { etcd } from 'holdfast/store-etcd'
  import { postgres } from 'holdfast/store-postgres'
  import { sqlite } from 'holdfast/store-sqlite'
  import pg from 'pg'
  const usual = { listen: { port: 0 }, timing: 'wan', quickStart: true }`

/** The two oldest replicas block until the test lets them go on, so they must admit and evict meanwhile. */
async function blockTwoOfThree(store: string) {
  const { cwd, start } = programOf(`${HEAD}
    const { NAME: name } = process.env
    const connect = name === 'hasty' ? { mayBlockMs: 1_000 } : {}
    const onEvent = ({ kind }) => /restarting|no-thread/.test(kind) && console.log(kind)
    const cluster = await embed({ store: ${store}, ...usual, name, connect, onEvent })
    const space = cluster.lockspace('shop')
    const lock = await space.acquire(name)
    console.log('has')
    if (name === 'third') {
      for (let at = 0; at < 30; at += 1) await space.acquire('free-' + at)
      const { members } = await cluster.embedded.status()
      console.log(members.map(({ node }) => node).sort().join())
      await space.acquire('hasty')
      console.log(await space.acquire('patient', { noQueue: true }).catch((error) => error.name), 'done')
    } else {
      while (!existsSync('go')) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50)
      console.log('held', lock.held)
      await space.acquire('later/' + name)
      await cluster.close()
    }`)
  const [patient, hasty] = ['patient', 'hasty'].map((NAME) => start({ NAME }))
  await Promise.all([patient.said('has'), hasty.said('has')])
  const third = start({ NAME: 'third' })
  await Promise.all([third.said('done'), setTimeout(4_000)])
  expect(third.stdout()).toBe('has\nhasty,patient,third\nLockDeniedError done\n')
  third.child.kill('SIGKILL')
  // This replica gets the lock only after the eviction of the third.
  const heir = start({ NAME: 'free-0' })
  await heir.said('has')
  writeFileSync(join(cwd, 'go'), '')
  const [kept, lost] = await Promise.all([patient.ended, hasty.ended])
  expect(kept, kept.stderr).toMatchObject({ code: 0, stdout: 'has\nheld true\n' })
  expect(lost, lost.stderr).toMatchObject({ code: 0, stdout: 'has\nheld false\n' })
}

/** Returns the options of a pool, without the password `first` that the server demands. */
async function startWithPassword() {
  const { port, sql } = await startPostgres()
  sql("CREATE ROLE shop LOGIN SUPERUSER PASSWORD 'first'")
  writeFileSync(sql('SHOW hba_file'), 'host all shop all scram-sha-256\nhost all admin all trust\n')
  sql('SELECT pg_reload_conf()')
  return `host: '127.0.0.1', port: ${port}, database: 'postgres', user: 'shop'`
}

test.runIf(find('initdb'))(
  'two of three replicas block, on a pool with a password function (skipped without PostgreSQL)',
  async () => {
    const options = await startWithPassword()
    await blockTwoOfThree(`postgres(new pg.Pool({ ${options}, password: async () => 'first' }))`)
  },
)

needs('initdb')('two of three replicas block, on a URL of PostgreSQL', async () => {
  await blockTwoOfThree(`postgres('${urlAt((await startPostgres()).port)}')`)
})

needs('etcd', 'openssl')('two of three replicas block, on etcd', { tags: 'slow' }, async () => {
  await blockTwoOfThree(`etcd('${(await startEtcdCluster(['e1'])).url}')`)
})

needs()('two of three replicas block, on SQLite', () => blockTwoOfThree("sqlite('holdfast.db')"))

needs('initdb')('the thread follows a pool, or leaves the calls to the program', async () => {
  const { start } = programOf(`${HEAD}
    const onEvent = ({ kind, reason }) => kind === 'no-thread' && console.log(reason)
    const newPool = (more) => new pg.Pool({ ${await startWithPassword()}, password: 'first', ...more })
    async function use(pool, meanwhile) {
      const store = postgres(pool)
      const cluster = await embed({ store, ...usual, onEvent, leaveMs: 60_000 })
      await cluster.ready()
      await meanwhile?.(pool)
      await cluster.close()
      console.log((await cluster.embedded.stopped).why, store.place().split('=')[1])
    }
    await use(newPool(), (pool) => pool.on('connect', () => undefined))
    await use(newPool({ min: () => 'secret' }))
    pg.defaults.password = 'first'
    await use(newPool({ password: undefined }))
    pg.defaults.password = null
    await use(newPool(), async (pool) => {
      await pool.query("ALTER ROLE shop PASSWORD 'second'")
      pool.options.password = 'second'
      await pool.query("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'shop' AND pid <> pg_backend_pid()")
      await pool.end()
    })`)
  const { stdout, stderr } = await start().ended
  const has = (text: string) => expect.stringContaining(text)
  const left = 'left public.holdfast'
  expect(stdout.trim().split('\n'), stderr).toEqual([
    left,
    has('a function'),
    left,
    has('pg.defaults'),
    left,
    left,
  ])
})

needs('initdb').each([
  ["a tracer's listener", '() => undefined', 'public'],
  ['a hook', `(client) => client.query('SET ROLE owner; SET search_path = "Shop"')`, '"Shop"'],
])('a replica with %s on its pool blocks, and keeps its lock', async (_, listener, schema) => {
  const { port, sql } = await startPostgres()
  sql('CREATE ROLE owner; CREATE SCHEMA "Shop" AUTHORIZATION owner')
  const { start } = programOf(`${HEAD}
    const pool = new pg.Pool({ connectionString: '${urlAt(port)}' }).on('connect', ${listener})
    const onEvent = ({ kind }) => kind === 'no-thread' && console.log(kind)
    const store = postgres(pool)
    const cluster = await embed({ store, ...usual, onEvent })
    const lock = await cluster.lockspace('shop').acquire('order')
    console.log('has')
    while (!existsSync('go')) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50)
    console.log(lock.held, store.place().split('=')[1])
    process.exit()`)
  await expectWritesInBlock(start(), sql, schema)
})

needs('initdb')("a replica logs in again while it has filled libuv's pool", async () => {
  const { port, sql } = await startPostgres()
  sql("CREATE ROLE shop LOGIN SUPERUSER PASSWORD 'first'")
  writeFileSync(sql('SHOW hba_file'), 'host all shop all scram-sha-256\nhost all admin all trust\n')
  sql('SELECT pg_reload_conf()')
  const { cwd, start } = programOf(`${HEAD}
    import { execSync } from 'node:child_process'
    import { open } from 'node:fs'
    const store = postgres('postgres://shop@localhost:${port}/postgres')
    const cluster = await embed({ store, ...usual })
    const lock = await cluster.lockspace('shop').acquire('order')
    execSync('mkfifo pipe')
    for (let thread = 0; thread < 8; thread += 1) open('pipe', 'r', () => undefined)
    console.log('has')
    while (!existsSync('go')) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50)
    console.log(lock.held, store.place().split('=')[1])
    process.kill(process.pid, 'SIGKILL')`)
  writeFileSync(join(cwd, 'pgpass'), '*:*:*:shop:first\n', { mode: 0o600 })
  await expectWritesInBlock(start({ PGPASSFILE: 'pgpass' }), sql, 'public')
})

/** Ends the connections of a blocked replica, whose node must write its record all the same. */
async function expectWritesInBlock(replica, sql, schema: string) {
  await replica.said('has')
  try {
    sql(`SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity
      WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()`)
    const written = () => sql(`SELECT max(written) FROM ${schema}.holdfast`)
    const before = written()
    await expect.poll(written, { interval: 500, timeout: 20_000 }).not.toBe(before)
  } catch (error) {
    replica.child.kill('SIGKILL')
    throw error
  }
  writeFileSync(join(dirname(replica.child.spawnargs.at(-1)), 'go'), '')
  expect((await replica.ended).stdout).toBe(`has\ntrue ${schema}.holdfast\n`)
}

needs('initdb')('a pool with hooks leaves a proof of death at process.exit()', async () => {
  const { port, sql } = await startPostgres()
  sql("CREATE ROLE owner; CREATE ROLE shop LOGIN NOINHERIT PASSWORD 'first' IN ROLE owner")
  sql('CREATE SCHEMA "Shop" AUTHORIZATION owner')
  writeFileSync(sql('SHOW hba_file'), 'host all shop all scram-sha-256\nhost all admin all trust\n')
  sql('SELECT pg_reload_conf()')
  const { start } = programOf(`${HEAD}
    const login = { host: '127.0.0.1', port: ${port}, database: 'postgres', user: 'shop' }
    const pool = new pg.Pool({ ...login, password: async () => 'first' })
    pool.on('connect', (client) => client.query('SET ROLE owner; SET search_path = "Shop"'))
    const cluster = await embed({ store: postgres(pool), ...usual, name: 'last', cluster: 'c' + process.pid })
    await cluster.lockspace('shop').acquire('order')
    process.exit(7)`)
  expect(await start().ended).toMatchObject({ code: 7 })
  const journal = sql(`SELECT record FROM "Shop".holdfast WHERE cluster LIKE '%.journal'`)
  expect(journal).toContain('death last/')
})

/** Runs a last replica that exits, and returns the journal that it leaves. */
async function journalAfterExit(store: string, thread: boolean, setUp = '') {
  const { start } = programOf(`${HEAD}
    ${setUp}
    const [store, { CLUSTER, READS }] = [${store}, process.env]
    if (READS) {
      await store.check(CLUSTER, AbortSignal.timeout(60_000))
      console.log((await store.read(CLUSTER + '.journal', AbortSignal.timeout(60_000)))?.text ?? '')
    } else {
      const cluster = await embed({ store, ...usual, thread: ${thread}, name: 'last', cluster: CLUSTER })
      await cluster.lockspace('shop').acquire('order')
    }
    process.exit(7)`)
  const CLUSTER = `thread-${thread}`
  expect(await start({ CLUSTER }).ended).toMatchObject({ code: 7 })
  return (await start({ CLUSTER, READS: '1' }).ended).stdout.trim()
}

needs('initdb')('pg.defaults leave a proof of death, with and without a thread', async () => {
  const setUp = `Object.assign(pg.defaults, { ${await startWithPassword()}, password: 'first' })`
  for (const thread of [true, false])
    expect(await journalAfterExit('postgres(new pg.Pool())', thread, setUp)).toContain(
      'death last/',
    )
})

needs('etcd', 'openssl')('a node without a thread leaves a proof of death on etcd', async () => {
  const { url } = await startEtcdCluster(['e1'])
  expect(await journalAfterExit(`etcd('${url}')`, false)).toContain('death last/')
})

needs()('a node without a thread leaves a proof of death on SQLite', async () => {
  expect(await journalAfterExit("sqlite('holdfast.db')", false)).toContain('death last/')
})

test('when the thread dies, the locks are lost, and then the process ends with the reason', async () => {
  const { start } = programOf(`${HEAD}
    const started = once(process, 'worker')
    const cluster = await embed({ store: sqlite('holdfast.db'), ...usual })
    const lock = await cluster.lockspace('shop').acquire('order')
    void (await started)[0].terminate()
    console.log((await cluster.embedded.stopped).why, lock.held)`)
  expect(await start().ended).toMatchObject({
    code: 1,
    stdout: 'halted false\n',
    stderr: expect.stringContaining('NodeError: the thread of the Holdfast node has crashed'),
  })
})

needs().each([
  ['is closed', 'cluster.embedded.close()', 0],
  ['is closed', 'cluster.embedded.close()', 600_000],
  ['leaves', 'cluster.embedded.leave()', 600_000],
  ['loses its thread', 'worker.terminate()', 600_000],
])(
  'a blocked program whose node %s loses its lock first (%s, mayBlockMs %d)',
  async (_, end, mayBlockMs) => {
    const { start } = programOf(`${HEAD}
    const started = once(process, 'worker')
    const connect = { mayBlockMs: ${mayBlockMs} }
    const cluster = await embed({ store: sqlite('holdfast.db'), ...usual, connect })
    const [worker] = await started
    const lock = await cluster.lockspace('shop').acquire('order')
    if (process.env.IS_HEIR) console.log(String(process.hrtime.bigint()))
    else {
      while ((await cluster.embedded.status()).members.length < 2) {
        console.log('has')
        await new Promise((resolve) => setTimeout(resolve, 200))
      }
      void ${end}
      let heldAt
      for (let now; (now = process.hrtime.bigint()), lock.held; heldAt = now)
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5)
      console.log(String(heldAt))
    }
    process.exit()`)
    const holder = start()
    await holder.said('has')
    const ends = await Promise.all([holder.ended, start({ IS_HEIR: '1' }).ended])
    const [heldAt, grantedAt] = ends.map(({ stdout }) => BigInt(/\d+/.exec(stdout)[0]))
    expect(heldAt).toBeLessThan(grantedAt)
  },
)
