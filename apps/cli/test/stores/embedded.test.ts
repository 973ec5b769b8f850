// @module-tag extended
/** Programs that embed their node, as real processes. */
import { spawn, spawnSync } from 'node:child_process'
import { chownSync, utimesSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import { setTimeout } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import { SOURCE, watch } from '../support/running.ts'
import { programOf, sourceOf } from './programs.ts'
import { newFolder } from './servers.ts'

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

withNamespaces('closeOn ends process 1 (skipped without namespaces)', async () => {
  const program = `process.env.OPTIONS = '{"closeOn":["SIGTERM"]}'
    ${HOLDER}
    if (process.pid === 1) process.kill(process.pid, 'SIGTERM')`
  expect(await runContained(program)).toMatchObject({ code: 143 })
})

withNamespaces('commands find replicas on any port (skipped without namespaces)', async () => {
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
})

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
