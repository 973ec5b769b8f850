/** Runs the files and the install commands of the manual's page on frameworks. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { createRequire } from 'node:module'
import { createConnection } from 'node:net'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { hasPostgres, startPostgres } from '@holdfast/servers'
import getPort from 'get-port'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
// @boundaries-ignore no package exports this Redis, and this suite is never cached
import { hasRedis, startRedis } from '../../../apps/docs/test/switching/servers.ts'
import { createEmptyFolder } from '../consumer.ts'

const page = readFileSync(
  new URL('../../../apps/docs/guides/frameworks.md', import.meta.url),
  'utf8',
)
const reader = await createEmptyFolder()
const token = 'a-token-for-the-clients'
const PATIENCE = { timeout: 60_000, interval: 100 }

/**
 * Wraps the page's stand-in for work, so that the test decides when it ends, and whether it fails. It stops by itself
 * only when its lock is lost, so it runs on through a `close`.
 */
const GATE = `import { once } from 'node:events'
import { bill as work } from './work.mjs'
export async function bill(id, lock) {
  process.send(String(lock.token))
  const lost = new AbortController()
  lock.signal?.addEventListener('abort', () => lock.held || lost.abort(lock.signal.reason))
  const [outcome] = await once(process, 'message', { signal: lost.signal })
  if (outcome === 'fail') throw new Error('declined')
  return work(id, lock)
}`
const RETRY = `const queue = new (require('bullmq').Queue)('bills', { connection: { url: process.env.REDIS_URL } })
queue.retryJobs().then(() => queue.close())`
/** A caller that gets no answer, and keeps sending the running job again. */
const RESEND = `const queue = new (require('bullmq').Queue)('bills', { connection: { url: process.env.REDIS_URL } })
queue.getActive().then(([{ data }]) =>
  setInterval(() => queue.add('bill', data, { attempts: 3 }).then(() => console.log('sent')), 100))`

beforeAll(async () => {
  const files = page.matchAll(/^```\w+\n(\/\/ Save this as (\w+\.m[jt]s).*?)^```$/gms)
  for (const [, code = '', name = ''] of files) writeFileSync(join(reader.folder, name), code)
  await reader.shell(`node "$CHECKOUT"/tooling/publish/pack/tarballs.mjs "$PWD/vendor"
    export npm_config_audit=false npm_config_prefer_offline=true
    npm init -y; npm install ./vendor/holdfast.tgz pg
    ${page.match(/^np[mx] .*/gm)?.join(' >&2\n')}`)
  for (const folder of [reader.folder, join(reader.folder, 'dist')]) {
    cpSync(join(folder, 'bill.mjs'), join(folder, 'work.mjs'))
    writeFileSync(join(folder, 'bill.mjs'), GATE)
  }
})
afterAll(() => reader.remove())

function start(words: readonly string[], env: NodeJS.ProcessEnv) {
  const child = spawn(process.execPath, words, {
    cwd: reader.folder,
    env,
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
  })
  let said = ''
  const tokens: bigint[] = []
  for (const stream of [child.stdout, child.stderr])
    stream?.on('data', (part) => {
      said += part
    })
  child.on('message', (text) => tokens.push(BigInt(`${text}`)))
  const closed = once(child, 'close')
  onTestFinished(async ({ task }) => {
    child.kill('SIGKILL')
    await closed
    if (task.result?.state === 'fail') console.error(said)
  })
  return {
    child,
    says: (pattern: RegExp) => expect.poll(() => said, PATIENCE).toMatch(pattern),
    /** Resolves with the fencing token of the next call of `bill`. */
    works: () => vi.waitUntil(() => tokens.shift(), PATIENCE),
    ends: (how: number | string) =>
      expect.poll(() => child.exitCode ?? child.signalCode, PATIENCE).toBe(how),
  }
}

/** A cluster of one, which starts only at `up`. */
async function planCluster() {
  const installed = createRequire(`${reader.folder}/`)
  const { connect }: typeof import('@holdfast/client') = installed('holdfast')
  const { createNode }: typeof import('@holdfast/node') = installed('holdfast/node')
  const port = await getPort()
  return {
    env: { HOLDFAST_ADDRESS: `127.0.0.1:${port}`, HOLDFAST_ACCESS_TOKEN: token },
    async up() {
      const node = await createNode({
        name: 'n1',
        listen: { port },
        clientToken: token,
        quickStart: true,
      })
      onTestFinished(() => node.close())
      const cluster = await connect(node.address, { token })
      onTestFinished(() => cluster.close())
      return { node, orders: cluster.lockspace('orders') }
    },
  }
}

describe.each([
  ['express.mjs', 0],
  ['fastify.mjs', 0],
  // NestJS raises the signal again after its hooks.
  ['dist/nest.mjs', 'SIGTERM'],
])('%s', (file, ending) => {
  async function serve(env: NodeJS.ProcessEnv) {
    const PORT = `${await getPort()}`
    const url = `http://127.0.0.1:${PORT}`
    const server = start([file], { ...env, PORT })
    const accepts = () =>
      fetch(url).then(
        ({ status }) => status === 404,
        () => false,
      )
    await vi.waitUntil(accepts, PATIENCE)
    return { ...server, accepts, post: () => fetch(`${url}/orders/42/bill`, { method: 'POST' }) }
  }

  test('starts before any node, and tells the caller when to retry', async () => {
    const { env, up } = await planCluster()
    const server = await serve(env)
    expect((await server.post()).status).toBe(503)
    const { node, orders } = await up()
    await orders.request('42', () =>
      expect.poll(async () => (await server.post()).status, PATIENCE).toBe(409),
    )

    const failing = server.post()
    await server.works()
    server.child.send('fail')
    expect((await failing).status).toBe(500)

    const losing = server.post()
    await server.works()
    await node.close()
    const lost = await losing
    expect([lost.status, await lost.json()]).toEqual([503, { code: 'lock-lost' }])
    server.child.kill('SIGTERM')
    await server.ends(ending)
  })

  test('finishes a request in flight at SIGTERM, under its lock', async () => {
    const { env, up } = await planCluster()
    const { orders } = await up()
    const server = await serve(env)
    const inFlight = server.post()
    const fence = await server.works()
    server.child.kill('SIGTERM')
    await expect.poll(server.accepts, PATIENCE).toBe(false)
    expect(await orders.tryAcquire('42')).toBeUndefined()
    server.child.send('finish')
    const answer = await inFlight
    expect([answer.status, await answer.json()]).toEqual([200, { id: '42', token: `${fence}` }])
    // The caller keeps its connection busy, as a proxy does.
    const traffic = setInterval(server.accepts, 100)
    await server.ends(ending).finally(() => clearInterval(traffic))
    expect(await orders.tryAcquire('42')).toBeDefined()
  })
})

describe.skipIf(!hasRedis)('BullMQ (skipped without redis-server)', () => {
  /** The producer has ended before the worker starts, and a rival waits for the order. */
  async function enqueue() {
    const redis = await startRedis()
    onTestFinished(() => redis.stop())
    const cluster = await planCluster()
    const { orders } = await cluster.up()
    const env = { ...cluster.env, REDIS_URL: redis.url }
    await start(['producer.mjs', '42'], env).ends(0)
    const rival = orders.request('42', { timeoutMs: 25_000 }, (lock) => lock.token)
    return { env, rival, worker: start(['worker.mjs'], env) }
  }

  test('a job keeps its lock over a retry, and finishes at SIGTERM', async () => {
    const { rival, worker } = await enqueue()
    await worker.works()
    worker.child.send('fail')
    const second = await worker.works()
    worker.child.kill('SIGTERM')
    worker.child.send('finish')
    await worker.says(/^billed 42$/m)
    await worker.ends(0)
    expect(await rival).toBeGreaterThan(second)
  })

  test('at SIGTERM under traffic, no two workers overlap', async () => {
    const redis = await startRedis()
    onTestFinished(() => redis.stop())
    const env = { ...(await runningCluster()), REDIS_URL: redis.url }
    await start(['producer.mjs', '42'], env).ends(0)
    const old = start(['worker.mjs'], env)
    const fence = await old.works()
    const next = start(['worker.mjs'], env)
    const overlap = once(next.child, 'message').then(() => 'both replicas work')
    await start(['--eval', RESEND], env).says(/sent/)
    old.child.kill('SIGTERM')
    const waits = next.says(/(within its timeout.*){2}/s).then(() => 'waits')
    expect(await Promise.race([overlap, waits])).toBe('waits')
    old.child.send('finish')
    await old.says(/^billed 42$/m)
    await old.ends(0)
    expect(await next.works()).toBeGreaterThan(fence)
    next.child.send('finish')
    await next.says(/^billed 42$/m)
  })

  test('the last attempt frees the lock, and a retry with the spent ticket acquires it', async () => {
    const { env, rival, worker } = await enqueue()
    for (let attempt = 0; attempt < 3; attempt += 1) {
      await worker.works()
      worker.child.send('fail')
    }
    await worker.says(/(declined\n){3}/)
    const between = await rival
    await start(['--eval', RETRY], env).ends(0)
    expect(await worker.works()).toBeGreaterThan(between)
    worker.child.send('finish')
    await worker.says(/^billed 42$/m)
  })
})

const example = (name: string): string =>
  readFileSync(new URL(`../../../apps/docs/examples/${name}`, import.meta.url), 'utf8')

/** Copies the manual's service, and lets its work pass the gate. */
function gatedService(): string {
  const [code, line] = [example('service.mjs'), 'const order =']
  expect(code).toContain(line)
  // The test's first request must not time out while the cluster starts.
  const started = `await shop.request('started', { timeoutMs: Infinity }, String)`
  const body = code
    .replace(line, `await bill('42', { token })\n${line}`)
    .replace('const server =', `${started}\nconst server =`)
  writeFileSync(join(reader.folder, 'gated.mjs'), `import { bill } from './bill.mjs'\n${body}`)
  return 'gated.mjs'
}

async function replica(file: string, env: NodeJS.ProcessEnv) {
  const PORT = `${await getPort()}`
  const running = start([file], { ...env, PORT })
  const listens = () =>
    new Promise<boolean>((resolve) => {
      const socket = createConnection(Number(PORT), '127.0.0.1', () => resolve(!!socket.destroy()))
      socket.on('error', () => resolve(false))
    })
  await vi.waitUntil(listens, PATIENCE)
  return { ...running, url: `http://127.0.0.1:${PORT}` }
}

async function runningCluster(): Promise<NodeJS.ProcessEnv> {
  const { env, up } = await planCluster()
  await up()
  return env
}

describe('at SIGTERM, no two replicas overlap', () => {
  /** Resolves with the answer to the last retry. */
  async function deploy(file: string, env: NodeJS.ProcessEnv, ending: number | string = 0) {
    const [old, next] = await Promise.all([replica(file, env), replica(file, env)])
    const post = { method: 'POST' }
    const call = () => request(`${old.url}/orders/42/bill`, post).on('error', vi.fn()).end()
    const retry = () => fetch(`${next.url}/orders/42/bill`, post)
    let caller = call()
    await old.works()
    const traffic = setInterval(() => {
      caller.destroy()
      caller = call()
    }, 50)
    onTestFinished(() => clearInterval(traffic))
    await delay(200)
    old.child.kill('SIGTERM')
    const overlap = once(next.child, 'message').then(() => 'both replicas work')
    expect(await Promise.race([overlap, retry().then(({ status }) => status)])).toBe(409)
    old.child.on('message', () => old.child.send('finish')).send('finish')
    await old.ends(ending)
    const last = retry()
    await next.works()
    next.child.send('finish')
    expect((await last).status).toBe(200)
    return await (await last).text()
  }

  test.for(['express.mjs', 'fastify.mjs', 'dist/nest.mjs'])('%s', async (file) => {
    await deploy(file, await runningCluster(), file.includes('nest') ? 'SIGTERM' : 0)
  })

  test('but they do with drainMs: 0', async () => {
    const code = readFileSync(join(reader.folder, 'express.mjs'), 'utf8')
    const hasty = code.replace('cluster.close()', 'cluster.close({ drainMs: 0 })')
    writeFileSync(join(reader.folder, 'hasty.mjs'), hasty)
    await expect(deploy('hasty.mjs', await runningCluster())).rejects.toThrow('both replicas work')
  })

  test.skipIf(!hasPostgres)('the whole service (skipped without PostgreSQL)', async () => {
    const postgres = await startPostgres()
    onTestFinished(() => postgres.stop())
    await postgres.sql(example('service.sql'))
    // The first replica has written its item, so its pool was still open.
    const order = await deploy(gatedService(), {
      DATABASE_URL: postgres.urlOf(),
      HOME: reader.folder,
    })
    expect(JSON.parse(order).items).toBeGreaterThan(1)
  })
})

describe('at SIGTERM, another replica takes over', () => {
  test('cron.mjs', async () => {
    const [file, env] = ['cron.mjs', await runningCluster()]
    const old = start([file], env)
    await old.works()
    old.child.kill('SIGTERM')
    const next = start([file], env)
    const overlap = once(next.child, 'message').then(() => 'both replicas work')
    const waits = next.says(/^skipped/m).then(() => delay(500, 'waits'))
    expect(await Promise.race([overlap, waits])).toBe('waits')
    old.child.send('finish')
    await old.ends(0)
    await next.works()
  })

  test.for([true, false])('tus.mjs resumes a stalled upload (signal first: %s)', async (stops) => {
    const env = await runningCluster()
    const [old, next] = await Promise.all([replica('tus.mjs', env), replica('tus.mjs', env)])
    const tus = { 'tus-resumable': '1.0.0' }
    const patch = (offset: string) => ({
      method: 'PATCH',
      headers: {
        ...tus,
        'upload-offset': offset,
        'content-type': 'application/offset+octet-stream',
      },
    })
    const create = { method: 'POST', headers: { ...tus, 'upload-length': '6' } }
    const { headers } = await fetch(`${old.url}/files`, create)
    const id = `${headers.get('location')?.split('/').at(-1)}`
    const stored = () => readFileSync(join(reader.folder, 'uploads', id), 'utf8')
    const onEnd = vi.fn()
    request(`${old.url}/files/${id}`, patch('0'), onEnd).on('error', onEnd).write('abc')
    await expect.poll(stored, PATIENCE).toBe('abc')
    if (stops) old.child.kill('SIGTERM')
    const { status } = await fetch(`${next.url}/files/${id}`, { ...patch('3'), body: 'def' })
    expect([status, stored()]).toEqual([204, 'abcdef'])
    await expect.poll(() => onEnd, PATIENCE).toHaveBeenCalled()
    if (!stops) old.child.kill('SIGTERM')
    await old.ends(0)
  })
})

test('reentrant.mjs lets a nested call pass a waiter, and excludes other callers', async () => {
  const program = `import { withOrder } from './reentrant.mjs'
    await Promise.all(['a', 'b'].map((who) => withOrder('42', async () => {
      console.log(who)
      await withOrder('42', () => console.log(who))
    })))`
  const words = ['--input-type=module', '--eval', program]
  await start(words, await runningCluster()).says(/^a\na\nb\nb$/m)
})
