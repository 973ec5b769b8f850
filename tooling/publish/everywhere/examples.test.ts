/** A reader installs Holdfast as the README says, copies the examples of the manual, and runs them as their pages say. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import * as fs from 'node:fs'
import { basename, join } from 'node:path'
import { hasPostgres, startPostgres } from '@holdfast/servers'
import getPort from 'get-port'
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest'
import { createEmptyFolder } from '../consumer.ts'

const checkout = join(import.meta.dirname, '../../..')
const inCheckout = (pattern: string) => fs.globSync(join(checkout, pattern))
/** `member.ts` names another install. */
const files = [
  ...inCheckout('{apps/{docs,node,cli},packages/{client,join-cluster}}/examples/*.ts'),
  ...inCheckout('apps/docs/examples/{service.*,four-languages/count.ts}'),
].filter((file) => basename(file) !== 'member.ts')
const pages = inCheckout('{apps/docs/guides/locks,packages/{client,join-cluster}/README}.md')

const reader = await createEmptyFolder()
const { folder } = reader
const node = process.execPath
const COMMAND = 'node_modules/.bin/holdfast'
const port = await getPort()
const env = { HOME: folder, HOLDFAST_ADDRESS: `127.0.0.1:${port}` }
let cluster: ChildProcess | undefined

beforeAll(async () => {
  await reader.shell('npm init -y; npm install "git+file://$CHECKOUT"')
  await reader.shell('npm install pg @opentelemetry/api')
  for (const file of files) fs.copyFileSync(file, join(folder, basename(file)))
  const programs = /^```\w+\n(\/\/ Save this as (\S+\.mjs).*?)^```$/gms
  for (const page of pages) {
    for (const [, code = '', name = ''] of fs.readFileSync(page, 'utf8').matchAll(programs)) {
      fs.writeFileSync(join(folder, name), code)
    }
  }
  const up = start(node, [COMMAND, 'up', '--port', `${port}`, '--json'])
  cluster = up.child
  await up.says(/"event":"ready"/)
})

afterAll(async () => {
  await stop(cluster)
  await reader.remove()
})

function start(program: string, words: readonly string[], options: SpawnOptions = {}) {
  const child = spawn(program, words, { cwd: folder, ...options, env: { ...env, ...options.env } })
  let said = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream?.on('data', (part) => {
      said += part
    })
  }
  const ended = once(child, 'close').then(([code]) => ({ code, said }))
  const says = async (pattern: RegExp) => {
    const isOver = () => pattern.test(said) || child.exitCode !== null
    await vi.waitUntil(isOver, 300_000)
    expect(said).toMatch(pattern)
  }
  return { child, ended, says }
}

async function stop(child: ChildProcess | undefined): Promise<void> {
  if (child?.kill('SIGTERM')) await once(child, 'close')
}

/** Starts a program that runs until the test ends. */
function serve(...args: Parameters<typeof start>) {
  const running = start(...args)
  onTestFinished(() => stop(running.child))
  return running
}

async function expectEnd(line: string, output: RegExp): Promise<void> {
  const { code, said } = await start(node, line.split(' ')).ended
  expect(said, line).toMatch(output)
  expect(code, line).toBe(0)
}

const answerOf = async (port: number, path: string) =>
  (await fetch(`http://127.0.0.1:${port}/${path}`, { method: 'POST' })).text()

describe('the examples', () => {
  test('the first programs need nothing more', async () => {
    await expectEnd('first.mjs', /^holds order\/42 with token \d+\n$/)
    await expectEnd('client.mjs', /^fencing token: \d+n\ntotal: 99\nwriter: undefined\n$/)
  })

  test('the whole service runs', async ({ skip }) => {
    skip(!hasPostgres, 'PostgreSQL is not installed')
    const database = await startPostgres({ role: 'shop', trusts: true })
    onTestFinished(database.stop)
    await database.sql(fs.readFileSync(join(folder, 'service.sql'), 'utf8'))
    const DATABASE_URL = database.urlOf()
    const ports = [await getPort(), await getPort()]
    const replicas = ports.map((port) =>
      serve(node, ['service.mjs'], { env: { DATABASE_URL, PORT: `${port}` } }),
    )
    for (const { says } of replicas) await says(/^ready$/m)
    // A new cluster may take longer to start than the service waits.
    await expect.poll(() => answerOf(ports[0], '42'), { timeout: 60_000 }).toContain('"items":1')
    expect(await answerOf(ports[1], '42')).toContain('"items":2')
  })

  describe('after npm pkg set type=module', () => {
    beforeAll(() => reader.shell('npm pkg set type=module').then(() => undefined))

    test('the programs run', async () => {
      fs.mkdirSync(join(folder, 'cache'), { recursive: true })
      fs.writeFileSync(join(folder, 'counter'), '0')
      await expectEnd('migrate.ts shop.db', /the schema has version 3/)
      await expectEnd('nightly-job.ts cache a', /this machine has cleaned up/)
      await expectEnd('count.ts', /^1\n2\n3\n4\n5\n$/)
      await expectEnd('alone.ts', /^$/)
      await expectEnd(`${COMMAND} run journal -- ${node} fenced-append.ts journal a`, /^$/)

      const editor = serve(node, ['file-cache.ts', 'notes'])
      editor.child.stdin?.end('a line\n\n')
      await editor.says(/^a line$/m)
      await serve(node, ['worker.mjs']).says(/works on shard 63/)
    })

    test('the files with `await using` run, and each module loads', async () => {
      await expectEnd('embedded.ts', /valid: version 2/)
      const isModule = (file: string) =>
        /^export |Import this file/m.test(fs.readFileSync(file, 'utf8'))
      const modules = files.filter(isModule).map((file) => `./${basename(file)}`)
      expect(modules).toEqual(expect.arrayContaining(['./transfer.ts', './opentelemetry.ts']))
      const imports = modules.map((module) => `import '${module}'\n`)
      fs.writeFileSync(join(folder, 'all.mjs'), imports.join(''))
      await expectEnd('all.mjs', /^$/)
    })
  })
})
