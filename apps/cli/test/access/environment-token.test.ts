// @module-tag extended
/** What a server learns of an access token that the environment has. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect as connectTo } from 'node:net'
import { join } from 'node:path'
import { createServer } from 'node:tls'
import { connect, createClient } from '@holdfast/client'
import { createNode } from '@holdfast/node'
import { afterAll, afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { folderOfTest } from '../support/folder.ts'
import { SOURCE, startCommand } from '../support/running.ts'

const token = 'a-token-for-the-clients'
const pemFile = (name: string) =>
  join(import.meta.dirname, `../../../../packages/transport-ws/test/certificates/${name}.pem`)
const options = { name: 'n1', listen: { port: 0 }, clientToken: token, quickStart: true }
const node = await createNode({ ...options, timing: 'wan' })
afterAll(() => node.close())
afterEach(() => void vi.unstubAllEnvs())

/** Ends TLS in front of the node, and keeps what each connection has sent. */
async function startProxy() {
  const heard: string[] = []
  const tls = { cert: readFileSync(pemFile('n1-cert')), key: readFileSync(pemFile('n1-key')) }
  const server = createServer(tls, (near) => {
    const at = heard.push('') - 1
    const far = connectTo(Number(new URL(node.address).port), '127.0.0.1')
    near.on('data', (bytes) => (heard[at] += bytes.toString('latin1')))
    near.on('error', () => far.destroy()).pipe(far)
    far.on('error', () => near.destroy()).pipe(near)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  vi.stubEnv('HOLDFAST_TLS_CA', pemFile('authority'))
  return { address: `wss://127.0.0.1:${server.address().port}`, heard }
}

async function lockWith(cluster): Promise<void> {
  await using opened = await cluster
  await opened.lockspace('shop').request('order', () => undefined)
}

async function command(...args: string[]): Promise<void> {
  const { code, stderr } = await startCommand(args).ended
  expect(code, stderr).toBe(0)
}

/** As Python and Go start it for their option `address`. */
async function childAgent(address: string): Promise<void> {
  const { child, said, ended } = startCommand(['agent', `--address=${address}`])
  onTestFinished(() => void child.kill('SIGKILL'))
  child.stdin.write('{"kind":"hello","version":1}\n')
  await said('hello')
  child.stdin.write('{"kind":"request","call":1,"lock":1,"name":"order"}\n')
  await said('granted')
  child.stdin.end()
  await ended
}

const USES = [
  ['connect', (address) => lockWith(connect(address))],
  ['createClient', (address) => lockWith(createClient(address))],
  ['holdfast status', (address) => command('status', '--address', address)],
  ['holdfast run', (address) => command('run', '--address', address, 'order', 'true')],
  ['the agent', childAgent],
]

test.each(USES)('%s sends the token only to HOLDFAST_ADDRESS', { tags: 'slow' }, async (_, use) => {
  const { address, heard } = await startProxy()
  vi.stubEnv('HOLDFAST_ACCESS_TOKEN', token)
  await use(address)
  expect(heard.join()).not.toContain(token)
  // A balancer that picks a node for each connection gives both requests to the same one.
  // A program may exit between the two requests of a further connection.
  const upgraded = heard.filter((text) => /Upgrade/i.test(text))
  expect(upgraded).not.toEqual([])
  for (const text of upgraded) expect(text).toMatch(/authorization: Holdfast\r\n.*Upgrade/is)
  vi.stubEnv('HOLDFAST_ADDRESS', address)
  await use(address)
  expect(heard.join()).toContain(token)
})

test('the command hides the token of a file from an address that HOLDFAST_ADDRESS lacks', async () => {
  const { address, heard } = await startProxy()
  const file = join(await folderOfTest(), 'token')
  writeFileSync(file, token)
  vi.stubEnv('HOLDFAST_CLIENT_TOKEN_FILE', file)
  vi.stubEnv('HOLDFAST_ADDRESS', 'localhost:9')
  await command('status', '--address', address)
  expect(heard.join()).not.toContain(token)
  await command('status', '--address', address, '--token-file', file)
  expect(heard.join()).toContain(token)
})

test('the keepalive thread of a blocked program hides it, too', async () => {
  const { address, heard } = await startProxy()
  const script = `
    const { connect } = await import('${import.meta.resolve('@holdfast/client')}')
    await using cluster = await connect('${address}')
    const block = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)
    await cluster.lockspace('shop').request('blocked', block)`
  const env = { ...process.env, HOLDFAST_ACCESS_TOKEN: token }
  const child = spawn(process.execPath, [SOURCE, '--input-type=module', '-e', script], { env })
  onTestFinished(() => void child.kill('SIGKILL'))
  await expect.poll(() => heard.filter((text) => /upgrade/i.test(text)).length).toBeGreaterThan(1)
  expect(heard.join()).not.toContain(token)
})
