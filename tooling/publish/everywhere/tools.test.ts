/** Bundlers and test runners as they come, without a line of configuration, after each kind of install. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, readdir, rename, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { hasPostgres, startPostgres } from '@holdfast/servers'
import getPort from 'get-port'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { addProgramsOfRoot, type Consumer, createConsumer, createEmptyFolder } from '../consumer.ts'

const TOOLS = {
  esbuild: '0.28',
  jest: '30',
  'jest-environment-jsdom': '30',
  jsdom: '31',
  next: '16',
  pg: '8',
  react: '19',
  'react-dom': '19',
  vitest: '5',
}
const ROUTE = `import { takeEachWay } from '../../each-way.mjs'
import { blockEmbedded } from '../../embedded.mjs'
export const POST = async () => new Response(await takeEachWay(process.env.ADDRESS).then(() => blockEmbedded(4000)))`
/** Next.js gives `instrumentation.js` and the routes a copy of the package each. */
const TWO_COPIES = {
  'instrumentation.js': `export async function register() {
    if (process.env.NEXT_RUNTIME === 'nodejs') await import('./nightly.mjs')
  }`,
  'app/nightly/route.js': `import { runNightly } from '../../nightly.mjs'
  export const POST = async () => new Response(await runNightly())`,
}
const MAIN = `import { takeEachWay } from './each-way.mjs'
import { blockEmbedded } from './embedded.mjs'
takeEachWay(process.env.ADDRESS).then(() => blockEmbedded(4000)).then(console.log)`
const EMBED = "import('./embedded.mjs').then((it) => it.blockEmbedded(0)).then(console.log)"
const PERMISSION = ['--permission', '--allow-fs-read=*', '--allow-fs-write=*', '--allow-net']

async function installRoot(): Promise<Consumer> {
  const consumer = await createEmptyFolder()
  const tools = Object.entries(TOOLS).map((tool) => tool.join('@'))
  await consumer.shell(`npx -y pnpm@12 --dir "$CHECKOUT" tarballs "$PWD/vendor"
    npm install --prefer-offline --no-audit ./vendor/holdfast.tgz ${tools.join(' ')}`)
  await addProgramsOfRoot(consumer)
  return consumer
}

const installSingle = () =>
  createConsumer(
    ['@holdfast/client', '@holdfast/node', '@holdfast/store-postgres', '@holdfast/store-sqlite'],
    TOOLS,
  )

const env = { ADDRESS: '', NEXT_TELEMETRY_DISABLED: '1' }
let consumer: Consumer
let node: ChildProcess

const start = (words: string[], more = {}) =>
  spawn(process.execPath, words, {
    cwd: consumer.folder,
    env: { ...process.env, NODE_ENV: undefined, ...env, ...more },
    stdio: ['ignore', 'pipe', 'inherit'],
  })
const run = (words: string[]) => consumer.run(process.execPath, words, env)

/** Starts a server, and gives its answer to a POST. */
async function ask(wordsFor: (port: string) => string[], ready: RegExp, path: string) {
  const port = `${await getPort()}`
  const server = start(wordsFor(port), { HOLDFAST_ADDRESS: env.ADDRESS })
  onTestFinished(() => void server.kill('SIGKILL'))
  for await (const line of createInterface(server.stdout)) if (ready.test(line)) break
  const signal = AbortSignal.timeout(120_000)
  return (await fetch(`http://127.0.0.1:${port}/${path}`, { method: 'POST', signal })).text()
}

/** A deployed bundle has none of the packages beside it, nor where they were during the build. */
async function hidePackages(name: string) {
  const place = join(consumer.folder, 'node_modules', name)
  await rename(place, `${place}-hidden`)
  onTestFinished(() => rename(`${place}-hidden`, place))
}

/** Embeds on PostgreSQL where that is installed, and else on SQLite. */
async function runBundle(file: string) {
  await hidePackages('pg')
  const database = hasPostgres ? await startPostgres({ trusts: true }) : undefined
  onTestFinished(() => database?.stop())
  const POSTGRES = database?.urlOf()
  return consumer.run(process.execPath, [file], { ...env, POSTGRES })
}

function testEmbedUnderFlags() {
  test.each([
    [['--input-type=module', '-e', EMBED], /^done\n$/],
    [['--max-old-space-size=200', '-r', './loud.cjs', '-e', EMBED], /^loaded\ndone\n$/],
    [['forking.cjs'], /^done\n$/],
    [[...PERMISSION, '--allow-worker', '-e', EMBED], /^done\n$/],
    [[...PERMISSION, '-e', EMBED], /^no thread can start \(.*\)\n$/],
  ])('embed under node %j', async (words, said) => {
    await writeFile(join(consumer.folder, 'loud.cjs'), "console.log('loaded')")
    const forking = `const cluster = require('node:cluster')
      cluster.isPrimary ? cluster.fork() : ${EMBED}.then(() => process.disconnect())`
    await writeFile(join(consumer.folder, 'forking.cjs'), forking)
    expect(await run(['--no-warnings', ...words])).toMatch(said)
  })
}

function testNext(folder: string) {
  test.each(['webpack', 'turbopack'])('Next.js with %s', async (bundler) => {
    const next = 'node_modules/next/dist/bin/next'
    await mkdir(join(consumer.folder, 'app/lock'), { recursive: true })
    await writeFile(join(consumer.folder, 'app/lock/route.js'), ROUTE)
    await mkdir(join(consumer.folder, 'app/nightly'), { recursive: true })
    for (const [file, text] of Object.entries(TWO_COPIES))
      await writeFile(join(consumer.folder, file), text)
    // Next.js would check the types of this file, and fetch a compiler for it.
    await consumer.shell('rm -rf .next strict.mts nightly.db')
    const built = await run([next, 'build', `--${bundler}`])
    expect(built).toContain('Compiled successfully')
    expect(built).not.toMatch(/warning/i)
    expect(await readdir(consumer.folder)).not.toContain('nightly.db')
    await hidePackages(folder)
    const words = (port: string) => [next, 'start', '--hostname', '127.0.0.1', '--port', port]
    expect(await ask(words, /Ready/, 'lock')).toBe('done')
    for (const hasRun of ['true', 'false'])
      expect(await ask(words, /Ready/, 'nightly')).toBe(hasRun)
  })
}

describe.each([
  { name: 'the package holdfast', install: installRoot, folder: 'holdfast' },
  { name: 'single packages', install: installSingle, folder: '@holdfast' },
])('$name', ({ install, folder }) => {
  beforeAll(async () => {
    consumer = await install()
    const serving = start(['serve.mjs'])
    node = serving
    ;[env.ADDRESS] = await once(createInterface(serving.stdout), 'line')
  })
  afterAll(async () => {
    node?.kill()
    await consumer?.remove()
  })

  const jest = ['node_modules/jest/bin/jest.js', 'jest.test.cjs']

  test.each(['node', 'jsdom'])('Jest in CommonJS, environment %s', async (environment) => {
    expect(await run([...jest, `--env=${environment}`])).toMatch(/Tests: +12 passed/)
  })

  test.each(['node', 'jsdom'])('Vitest, environment %s', async (environment) => {
    const vitest = ['node_modules/vitest/vitest.mjs', 'run', 'vitest.test.mjs']
    expect(await run([...vitest, `--environment=${environment}`])).toMatch(
      /Tests +12 passed \(12\)\n +Start/,
    )
  })

  test('node:test', async () => {
    expect(await run(['--test', '--test-reporter=tap', 'node.test.mjs'])).toContain(
      '# pass 12\n# fail 0',
    )
  })

  test.each([
    ['esm', 'bundle.mjs'],
    ['cjs', 'bundle.cjs'],
  ])('esbuild, format %s', async (format, file) => {
    await writeFile(join(consumer.folder, 'main.mjs'), MAIN)
    const options = ['--bundle', '--minify', '--platform=node', `--format=${format}`]
    await consumer.run('node_modules/.bin/esbuild', ['main.mjs', ...options, `--outfile=${file}`])
    await hidePackages(folder)
    expect(await runBundle(file)).toBe('done\n')
  })

  testEmbedUnderFlags()

  testNext(folder)
})
