// @module-tag slow
/** Programs that embed their node, as real processes. */
import { spawn, spawnSync } from 'node:child_process'
import { chownSync, readFileSync, utimesSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { setTimeout } from 'node:timers/promises'
import getPort from 'get-port'
import { expect, onTestFinished, test } from 'vitest'
import { SOURCE, watch } from '../support/running.ts'
import { programOf, sourceOf } from './programs.ts'
import { find, newFolder, startPostgres, urlAt } from './servers.ts'

const HOLDER = `
  import { embed } from 'holdfast/node'
  import { sqlite } from 'holdfast/store-sqlite'
  const slow = { timing: 'wan', outageMs: 3_600_000, aloneMs: 3_600_000, quickStart: true }
  const own = JSON.parse(process.env.OPTIONS ?? '{}')
  const cluster = await embed({ store: sqlite('holdfast.db'), listen: { port: 0 }, ...slow, ...own })
  const lock = await cluster.lockspace('dev').acquire('it')
  lock.signal.addEventListener('abort', () => lock.unlock().catch(String))
  console.log('has', String(lock.token))
  console.log('handlers', process.listenerCount('SIGTERM'))`

test('under node --watch each start has its lock, although the outage time is an hour', async () => {
  const { file, start } = programOf(HOLDER)
  const watcher = start({}, ['--watch'])
  const tokens = () =>
    [...watcher.stdout().matchAll(/has (\d+)/g)].map(([, token]) => BigInt(token))
  for (let starts = 1; starts <= 3; starts += 1) {
    await expect.poll(() => tokens().length).toBeGreaterThanOrEqual(starts)
    if (starts < 3) utimesSync(file, new Date(), new Date())
  }
  expect(tokens()[0] < tokens()[1] && tokens()[1] < tokens()[2]).toBe(true)
  expect(watcher.stdout()).toContain('handlers 0')
})

test('a signal in closeOn lets the node leave in order, and then ends the process', async () => {
  const { cwd, start } = programOf(HOLDER)
  const first = start({ OPTIONS: '{"closeOn":["SIGTERM"],"leaveMs":60000}' })
  await first.said('handlers 1')
  first.child.kill('SIGTERM')
  expect(await first.ended).toMatchObject({ signal: 'SIGTERM' })
  using database = new DatabaseSync(`${cwd}/holdfast.db`)
  const { record } = database.prepare('SELECT record FROM holdfast').get()
  expect(JSON.parse(record).view.members).toEqual([])
})

test.for([true, false])(
  'closeOn waits for work through two signals, thread: %s',
  async (thread) => {
    const { start } = programOf(`
    import { once } from 'node:events'
    import { embed } from 'holdfast/node'
    import { leaderElection } from 'holdfast/recipes'
    import { sqlite } from 'holdfast/store-sqlite'
    const own = { closeOn: ['SIGTERM'], drainMs: 3_600_000, thread: ${thread}, timing: 'wan' }
    const cluster = await embed({ store: sqlite('holdfast.db'), listen: { port: 0 }, quickStart: true, ...own })
    const dev = cluster.lockspace('dev')
    const go = once(process, 'SIGHUP')
    await leaderElection(dev, 'it').lead('me', async ({ signal }) => {
      console.log('leads')
      await once(signal, 'abort')
      console.log('stops')
      await go
      await dev.request('nested', () => undefined)
    })
    console.log('done')`)
    const program = start({})
    await program.said('leads')
    program.child.kill('SIGTERM')
    await program.said('stops')
    program.child.kill('SIGTERM')
    await setTimeout(200)
    program.child.kill('SIGHUP')
    expect(await program.ended).toMatchObject({ signal: 'SIGTERM' })
    expect(program.stdout()).toContain('done')
  },
)

const UNSHARE = ['--map-current-user', '--keep-caps', '--net', '--pid', '--kill-child']
const withNamespaces = test.runIf(spawnSync('unshare', [...UNSHARE, 'ip', 'link']).status === 0)

/** Runs a program as process 1, in a network where no node of another test can be reached. */
function runContained(text: string) {
  const { cwd, file } = programOf(text)
  // The folder may belong to the user of PostgreSQL, whom the namespace does not map.
  chownSync(cwd, process.getuid(), process.getgid())
  const line = ['sh', '-c', 'ip link set lo up && exec "$@"', '-', process.execPath, SOURCE, file]
  const { child, ended } = watch(spawn('unshare', [...UNSHARE, ...line], { cwd }))
  onTestFinished(() => void child.kill('SIGKILL'))
  return ended
}

withNamespaces(
  'closeOn ends process 1 (skipped without namespaces)',
  { tags: 'slow' },
  async () => {
    const program = `process.env.OPTIONS = '{"closeOn":["SIGTERM"]}'
    ${HOLDER}
    if (process.pid === 1) process.kill(process.pid, 'SIGTERM')`
    expect(await runContained(program)).toMatchObject({ code: 143 })
  },
)

withNamespaces(
  'commands find replicas on any port (skipped without namespaces)',
  { tags: 'slow' },
  async () => {
    const { stdout, stderr } = await runContained(`
    import { writeFileSync } from 'node:fs'
    import { createServer } from 'node:net'
    import { embed } from 'holdfast/node'
    import { sqlite } from 'holdfast/store-sqlite'
    import { holdfast } from '${sourceOf('apps/cli/test/support/in-process.ts')}'
    async function start(name, more) {
      const options = { name, listen: { port: 0 }, timing: 'wan', quickStart: true, ...more }
      const cluster = await embed({ store: sqlite(name + '.db'), ...options })
      await cluster.lockspace('dev').acquire('of-' + name)
      return cluster
    }
    const [shop, named] = await Promise.all([start('shop'), start('named', { cluster: 'other' })])
    const seen = { one: await holdfast('status'), named: await holdfast('locks', '--cluster', 'other') }
    seen.timing = await holdfast('timing')
    writeFileSync('script', 'session a')
    seen.script = await holdfast('shell', 'script')
    seen.changes = []
    for (const line of ['release it --force --yes', 'end-session shop/9 --yes', 'timing wan', 'resume shop', 'drain none'])
      seen.changes.push(await holdfast(...line.split(' ')))
    process.env.HOLDFAST_ADDRESS = 'localhost'
    seen.explicit = await holdfast('status')
    delete process.env.HOLDFAST_ADDRESS
    const blog = await start('blog')
    seen.two = await holdfast('members')
    seen.changeOfTwo = await holdfast('resume', 'shop')
    seen.byStore = await holdfast('status', '--store', 'sqlite:blog.db')
    seen.typo = await holdfast('status', '--store', 'sqlite:typo.db')
    await blog.embedded.close()
    seen.crashed = await holdfast('status', '--store', 'sqlite:blog.db')
    createServer((socket) => socket.destroy()).listen(7400, '127.0.0.1')
    seen.taken = await holdfast('status')
    await Promise.all([shop.close(), named.close()])
    process.stdout.write(JSON.stringify(seen), () => process.exit())`)
    const has = (text: string) => expect.stringContaining(text)
    const refused = { code: 69, stderr: expect.stringMatching(/--address\s+ws:/) }
    expect(JSON.parse(stdout || '{}'), stderr).toMatchObject({
      one: { code: 0, stdout: has('Members: shop.'), stderr: has('shop.db') },
      named: { code: 0, stdout: has('of-named') },
      timing: { code: 0 },
      script: { code: 69 },
      changes: Array(5).fill(refused),
      changeOfTwo: refused,
      explicit: { code: 69 },
      two: { code: 64, stderr: has('several clusters') },
      byStore: { code: 0, stdout: has('Members: blog.') },
      typo: { code: 69, stderr: has('no such file') },
      crashed: { code: 69, stderr: has('blog at ws://') },
      taken: { code: 69, stderr: has('this machine also has') },
    })
  },
)

test('a program that must wait says for whom, and how long', async () => {
  // Unlike a killed process, a closed node leaves no socket marker.
  const { start } = programOf(`${HOLDER}; await cluster.embedded.close(); console.log('closed')`)
  const first = start({ OPTIONS: '{"name":"first"}' })
  await first.said('closed')
  first.child.kill('SIGKILL')
  await first.ended
  const { stderr } = start({ TMPDIR: newFolder() })
  await expect.poll(stderr).toMatch(/holdfast waits for first, .* takes over in \d{4} s/)
})

test.runIf(find('initdb'))('the service of the manual (skipped without PostgreSQL)', async () => {
  const { port, sql } = await startPostgres()
  const page = readFileSync(new URL(sourceOf('apps/docs/operations/stores.md')), 'utf8')
  const [, service] = /## A whole service.*?```js\n(.*?)```/s.exec(page)
  const { start } = programOf(service)
  const ports = [await getPort(), await getPort()]
  const replicas = ports.map((PORT) => start({ DATABASE_URL: urlAt(port), PORT, EVERY_MS: 6_000 }))
  await Promise.all(replicas.map(({ said }) => said('ready')))
  const order = async (at: number) => (await fetch(`http://127.0.0.1:${ports[at % 2]}/42`)).ok
  const done = await Promise.all(Array.from({ length: 20 }, (_, at) => order(at)))
  expect(done).toContain(true)
  expect(Number(sql('SELECT items FROM orders'))).toBe(done.filter(Boolean).length)
  // A holder with a later token has been at the row.
  sql('UPDATE orders SET fence = 2 * fence')
  expect(await order(0)).toBe(false)
  const reports = () => replicas.flatMap(({ stdout }) => stdout().match(/report \d+/g) ?? [])
  await expect.poll(reports).not.toEqual([])
  for (const { child } of replicas) child.kill('SIGTERM')
  for (const { ended } of replicas) expect(await ended).toMatchObject({ code: 0 })
  expect(new Set(reports()).size).toBe(reports().length)
  expect(
    JSON.parse(sql("SELECT record FROM holdfast WHERE cluster NOT LIKE '%.%'")).view.members,
  ).toEqual([])
})
