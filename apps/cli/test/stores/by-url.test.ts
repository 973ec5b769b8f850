// @module-tag extended
/** Commands that have only the URL of the store. */

import { spawn, spawnSync } from 'node:child_process'
import { copyFileSync, existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { folderOfTest } from '../support/folder.ts'
import { command, type Running, SOURCE, startCommand, watch } from '../support/running.ts'
import { programOf } from './programs.ts'
import { find, newFolder, startPostgres, startProxy, urlAt } from './servers.ts'

const REPLICA = `
  import { embed } from 'holdfast/node'
  import { postgres } from 'holdfast/store-postgres'
  import { sqlite } from 'holdfast/store-sqlite'
  const { url, ...options } = JSON.parse(process.env.OPTIONS)
  const store = url.startsWith('sqlite:') ? sqlite(url.slice(7)) : postgres(url)
  const cluster = await embed({ store, listen: { port: 0 }, quickStart: true, closeOn: ['SIGTERM'], ...options })
  const lock = await cluster.lockspace('dev').acquire('of-' + options.name, { timeoutMs: 600_000 })
  lock.signal.addEventListener('abort', () => lock.unlock().catch(String))
  console.log('holds')`

async function replica(url: string, name: string, more = {}) {
  const running = programOf(REPLICA).start({ OPTIONS: JSON.stringify({ url, name, ...more }) })
  onTestFinished(() => void running.child.kill('SIGKILL'))
  await running.said('holds')
  return running
}

const holdfast = (line: string, env = {}) => startCommand(line.split(' '), env).ended
const flat = (text: string) => text.replace(/\s+/g, ' ')

test('a lock of `run` outlasts a deploy that replaces every replica', async () => {
  const folder = newFolder()
  const store = `sqlite:${folder}/locks.db`
  const old = await replica(store, 'old')
  const script = `echo started; until test -e ${folder}/end; do sleep 0.1; done`
  const job = startCommand(['run', '--store', store, 'job', '--', 'sh', '-c', script], {})
  onTestFinished(() => void job.child.kill('SIGKILL'))
  await job.said('started')
  await replica(store, 'new')
  old.child.kill('SIGTERM')
  await old.ended
  const { stdout } = await holdfast('locks', { HOLDFAST_STORE: store })
  expect(stdout).toMatch(/job/)
  expect(stdout).toMatch(/of-new/)
  writeFileSync(join(folder, 'end'), '')
  expect(await job.ended).toMatchObject({ code: 0 })
})

test('the key has the rights of the client token, unless the nodes have a peer token', async () => {
  const folder = newFolder()
  const [store, accessFile] = [`sqlite:${folder}/locks.db`, join(folder, 'access.json')]
  writeFileSync(accessFile, '{ "users": [] }', { mode: 0o600 })
  const clientToken = 'the-token-of-the-clients'
  await replica(store, 'a', { accessFile })
  await replica(store, 'b', { cluster: 'b', clientToken, peerToken: 'the-token-of-the-peers' })
  expect(await holdfast(`release dev/of-a --force --yes --store ${store}`)).toMatchObject({
    code: 0,
  })
  const refused = await holdfast(`status --cluster b --store ${store}`)
  expect(flat(refused.stderr)).toContain('give a client token')
  const env = { HOLDFAST_ACCESS_TOKEN: clientToken }
  expect(await holdfast(`status --cluster b --store ${store}`, env)).toMatchObject({ code: 0 })
  expect(await holdfast(`status --store sqlite:${folder}/typo.db`)).toMatchObject({ code: 69 })
  expect(existsSync(`${folder}/typo.db`)).toBe(false)
})

const hasNamespaces = spawnSync('unshare', ['-rn', 'ip', 'link']).status === 0

test.runIf(hasNamespaces)(
  'beyond loopback it speaks TLS (skipped without namespaces)',
  async () => {
    const cwd = await folderOfTest()
    const { file } = programOf(`${REPLICA}
    const { execFile } = await import('node:child_process')
    const args = ['${SOURCE}', '${command}', 'members', '--store', url]
    execFile(process.execPath, args, (_, stdout, stderr) =>
      process.stdout.write(stdout + stderr, () => process.exit()))`)
    const options = { url: 'sqlite:locks.db', name: 'far', listen: { host: '10.9.0.1', port: 0 } }
    const env = { ...process.env, TMPDIR: cwd, OPTIONS: JSON.stringify(options) }
    const line = `ip link set lo up; ip addr add 10.9.0.1/32 dev lo; exec ${process.execPath} ${SOURCE} program.mjs`
    copyFileSync(file, join(cwd, 'program.mjs'))
    const { stdout, stderr } = await watch(
      spawn('unshare', ['-rn', 'sh', '-ec', line], { cwd, env }),
    ).ended
    expect(stdout, stderr).toMatch(/^far.*wss:\/\/10\.9\.0\.1:/m)
  },
)

test.runIf(find('postgres'))(
  'a reader is refused, a typo creates nothing, and no key stays (skipped without PostgreSQL)',
  async () => {
    const { port, sql } = await startPostgres()
    const url = urlAt(port)
    expect(await holdfast(`status --store ${url}`)).toMatchObject({ code: 69 })
    expect(sql("SELECT to_regclass('holdfast')")).toBe('')
    await replica(url, 'a')
    expect(await holdfast(`status --store ${url}`)).toMatchObject({ code: 0 })
    const typo = await holdfast(`locks --store ${url} --cluster typo`)
    expect(flat(typo.stderr)).toContain('no cluster "typo"')
    sql('CREATE ROLE reader LOGIN; GRANT SELECT ON holdfast TO reader')
    const reader = await holdfast(`status --store ${url.replace('admin', 'reader:hush')}`)
    expect(reader.code).toBe(77)
    expect(flat(reader.stderr)).toContain('needs the right to write')
    expect(reader.stderr).not.toContain('hush')
    expect(sql('SELECT holdfast FROM holdfast')).not.toMatch(/typo|holdfast-command/)
  },
)

/** Only a declaration ends these waits within a test. */
const SLOW = { outageMs: 3_600_000, aloneMs: 3_600_000 }

async function kill(running: Running): Promise<void> {
  running.child.kill('SIGKILL')
  await running.ended
}

test.runIf(find('postgres'))(
  'declare-dead spares the living, and ends the wait of a survivor (skipped without PostgreSQL)',
  async () => {
    const { port } = await startPostgres()
    const [url, proxy] = [urlAt(port), await startProxy(port)]
    const declare = (words: string) => holdfast(`declare-dead --store ${url} ${words}`)
    const a = await replica(urlAt(proxy.port), 'a', SLOW)
    expect(await declare('a --yes')).toMatchObject({ code: 75 })
    proxy.leadTo(undefined)
    const cutOff = await declare('--yes')
    expect(flat(cutOff.stderr)).toMatch(/a\/\w+ answers at/)
    expect(cutOff.code).toBe(75)
    proxy.leadTo(port)
    const [b, c] = await Promise.all([replica(url, 'b', SLOW), replica(url, 'c', SLOW)])
    await Promise.all([kill(a), kill(c)])
    const status = async () => flat((await holdfast(`status --store ${url}`)).stdout)
    await expect.poll(status).toContain('holdfast declare-dead')
    const asked = await declare('--json')
    expect(asked.code).toBe(64)
    expect(asked.stderr + asked.stdout).toContain('two holders')
    expect(await declare('--yes')).toMatchObject({ code: 0 })
    expect(await holdfast(`run --store ${url} dev/of-a -- true`)).toMatchObject({ code: 0 })
    expect(b.child.exitCode).toBe(null)
  },
)

test.runIf(find('postgres'))(
  'declare-dead ends the wait after a failover that no member survived (skipped without PostgreSQL)',
  async () => {
    const primary = await startPostgres()
    const standby = await primary.addStandby()
    await kill(await replica(urlAt(primary.port), 'a', SLOW))
    await primary.server.kill()
    standby.sql('SELECT pg_promote()')
    const url = urlAt(standby.port)
    const next = replica(url, 'a', SLOW)
    expect(flat((await holdfast(`status --store ${url}`)).stderr)).toContain('declare-dead')
    expect(await holdfast('declare-dead --yes', { HOLDFAST_STORE: url })).toMatchObject({ code: 0 })
    await next
  },
)
