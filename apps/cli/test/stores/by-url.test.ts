// @module-tag slow
/** Commands that have only the URL of the store. */

import { spawn, spawnSync } from 'node:child_process'
import { copyFileSync, existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { folderOfTest } from '../support/folder.ts'
import { command, SOURCE, startCommand, watch } from '../support/running.ts'
import { programOf } from './programs.ts'
import { find, newFolder, startPostgres, urlAt } from './servers.ts'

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
