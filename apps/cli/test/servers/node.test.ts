// @module-tag extended
import { spawn } from 'node:child_process'
import { chmod, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'
import { beforeEach, expect, onTestFinished, test } from 'vitest'
import { findFreePorts } from '../../src/processes/free-ports.ts'
import { folderOfTest } from '../support/folder.ts'
import { holdfast } from '../support/in-process.ts'
import { type Running, SOURCE, startCommand, watch } from '../support/running.ts'

let folder: string
let count = 0

beforeEach(async () => {
  folder = await folderOfTest()
})

function daemon(flags: readonly string[], environment: NodeJS.ProcessEnv = {}): Running {
  count += 1
  const port = flags.includes('--port') ? [] : ['--port', '0']
  const place = [...port, '--data-dir', join(folder, String(count))]
  const running = startCommand(['node', ...place, ...flags], environment)
  onTestFinished(() => void running.child.kill('SIGKILL'))
  return running
}

const lonely = ['--name', 'n1', '--peers', 'n2=ws://127.0.0.1:9']
const secret = { HOLDFAST_PEER_TOKEN: 'a-token-for-the-nodes', HOLDFAST_QUICK_START: 'true' }

test('tells every wrong setting at once, with its source and the fix', async () => {
  const { ended, stderr } = daemon(['--votes', 'many'], { HOLDFAST_CLUSTR: 'x' })
  expect((await ended).code).toBe(64)
  expect(stderr()).toBe(
    [
      'holdfast: HOLDFAST_CLUSTR: unknown variable; did you mean HOLDFAST_CLUSTER?',
      'holdfast: name is missing: give --name NAME, HOLDFAST_NAME or "name"',
      'holdfast: votes: "many" in the flag --votes must be a whole number from 0 to 100',
      '',
    ].join('\n'),
  )
})

test('takes its settings and its token from files of Windows, and leaves in order at SIGTERM', {
  tags: 'slow',
}, async () => {
  const [token, config] = [join(folder, 'token'), join(folder, 'node.json')]
  await writeFile(token, '\ufeffa-token-from-a-file\r\n')
  await writeFile(config, '\ufeff{ "name": "n1", "log": "JSON" }\r\n')
  const environment = { HOLDFAST_CLIENT_TOKEN_FILE: token }
  const { child, ended, said, stdout } = daemon(['--config', config], environment)
  await said('"activated"')
  const address = /listens at ([^"]+)/.exec(stdout())?.[1] ?? ''
  await (await connect(address, { token: 'a-token-from-a-file\n' })).close()
  child.kill('SIGTERM')
  expect((await ended).code).toBe(0)
  const lines = stdout().trim().split('\n')
  const last = JSON.parse(lines.at(-1) ?? '{}')
  expect(last).toMatchObject({ level: 'info', node: 'n1', event: 'ended', why: 'left' })
})

test('keeps its locks at SIGHUP without TLS, and when the reader of its log has gone', async () => {
  const { child, ended, said, stdout } = daemon(['--name', 'n1'])
  await said('is active')
  const address = /listens at (\S+)/.exec(stdout())?.[1] ?? ''
  await using holder = await connect(address)
  const lock = await holder.lockspace('test').acquire('held')
  child.kill('SIGHUP')
  await said('has no certificates to reload')
  child.stdout?.destroy()
  // Each session makes the node write a line.
  for (const _ of [1, 2, 3]) await (await connect(address)).close()
  await lock.unlock()
  child.kill('SIGTERM')
  expect((await ended).code).toBe(0)
})

test.each([
  [0o644, { peerToken: 'a-token-for-the-nodes' }, /^holdfast: every user can read .*chmod o-rw/],
  [0o666, {}, /^holdfast: every user can change /],
  [0o640, { peerToken: 'a-token-for-the-nodes' }, /^$/],
  [0o644, {}, /^$/],
])('warns only of a configuration that is open to all: %i, %j', async (mode, content, warning) => {
  const path = join(folder, 'node.json')
  await writeFile(path, JSON.stringify(content))
  await chmod(path, mode)
  const { said, stderr } = daemon(['--name', 'n1', '--config', path])
  await said('listens at')
  expect(stderr()).toMatch(warning)
})

test('a leave that finds nobody to hand over to is bounded', async () => {
  const { child, ended, said, stdout } = daemon([...lonely, '--shutdown-timeout-ms', '300'], secret)
  await said('listens at')
  child.kill('SIGINT')
  expect((await ended).code).toBe(0)
  expect(stdout()).toMatch(/has ended: (it handed over its work and left|closed by this process)/)
})

/** A daemon whose shutdown will wait for the lease of a holder that is stopped. */
async function leavingDaemon() {
  const flags = ['--timing=wan', '--quick-start', '--shutdown-timeout-ms=600000']
  const running = daemon(['--name', 'n1', ...flags])
  await running.said('is active')
  const address = /listens at (\S+)/.exec(running.stdout())?.[1] ?? ''
  const code = `import { connect } from '@holdfast/client'
    await (await connect('${address}')).lockspace('test').acquire('held')
    console.log('holds')
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60_000)`
  const words = [SOURCE, '--input-type=module', '-e', code]
  const holder = watch(spawn(process.execPath, words, { cwd: import.meta.dirname }))
  onTestFinished(() => void holder.child.kill('SIGKILL'))
  await holder.said('holds')
  holder.child.kill('SIGSTOP')
  return { ...running, holder }
}

test('a repeated stop signal does not cut the hand-over short', async () => {
  const { child, ended, said, stdout, holder } = await leavingDaemon()
  // Both signals are there when it goes on, however slow this test is.
  for (const signal of ['SIGSTOP', 'SIGTERM', 'SIGINT', 'SIGCONT'] as const) child.kill(signal)
  await said('hands over its work')
  await delay(1_200)
  expect(child.kill('SIGTERM')).toBe(true)
  await delay(300)
  holder.child.kill('SIGKILL')
  expect((await ended).code).toBe(0)
  expect(stdout()).toContain('has ended: it handed over its work and left')
})

test('a second Ctrl-C ends it now', async () => {
  const { child, ended, said, stdout } = await leavingDaemon()
  child.kill('SIGINT')
  await said('hands over its work')
  await delay(1_200)
  child.kill('SIGINT')
  expect((await ended).code).toBe(0)
  expect(stdout()).toContain('stops before it has handed over its work: it was told to stop again')
})

test.for([
  [['--timing=fast'], 'fast sessionTimeoutMs=10000', 'wan sessionTimeoutMs=10000'],
  [['--timing=fast', '--session-timeout-ms=0'], 'fast', 'wan'],
] as const)('no profile changes the session timeout: %j', async ([flags, first, later]) => {
  const { said, stdout } = daemon(['--name', 'n1', '--quick-start', ...flags])
  await said('is active')
  const at = ['--address', /listens at (\S+)/.exec(stdout())?.[1] ?? '']
  const timing = async (...words) => (await holdfast('timing', ...words, ...at)).stdout.trim()
  expect(await timing()).toBe(first)
  await timing('wan')
  await expect.poll(() => timing()).toMatch(/^wan/)
  expect(await timing()).toBe(later)
})

test('--witness only votes, --permanent takes the vote along, and --tie-breaker wins the split', async () => {
  const token = 'a-token-for-the-clients'
  const names = ['n1', 'n2', 'n3']
  const ports = await findFreePorts(9_400, names.length)
  const peers = names.map((name, at) => `${name}=ws://127.0.0.1:${ports[at]}`)
  const start = (at: number, ...flags: readonly string[]): Running => {
    const own = ['--name', `${names[at]}`, '--port', `${ports[at]}`]
    const shared = ['--timing', 'fast', '--tie-breaker', 'n3', '--shutdown-timeout-ms', '600000']
    const all = [...own, '--peers', peers.toSpliced(at, 1).join(), ...shared, ...flags]
    return daemon(all, { ...secret, HOLDFAST_CLIENT_TOKEN: token })
  }
  const [witness, leaving, staying] = [start(0, '--witness'), start(1, '--permanent'), start(2)]
  await staying.said('is active')
  const status = async () => {
    await using cluster = await connect(`ws://127.0.0.1:${ports[2]}`, { token })
    return await cluster.status()
  }
  await expect.poll(status).toMatchObject({
    members: [{ node: 'n2' }, { node: 'n3' }],
    witnesses: [{ node: 'n1', votes: 1 }],
    votes: { total: 3, tieBreaker: 'n3' },
  })

  leaving.child.kill('SIGTERM')
  expect((await leaving.ended).code).toBe(0)
  await expect
    .poll(status)
    .toMatchObject({ members: [{ node: 'n3' }], votes: { total: 2 }, missing: [] })

  witness.child.kill('SIGKILL')
  await expect.poll(status).toMatchObject({ state: 'member', votes: { heard: 1, total: 2 } })
})
