// @module-tag extended
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import tls from 'node:tls'
import { connect } from '@holdfast/client'
import { createNode, embed } from '@holdfast/node'
import { sqlite } from '@holdfast/store-sqlite'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
import { readAccess } from '../../src/access/access.ts'
import { openCluster } from '../../src/access/open-cluster.ts'
import { folderOfTest } from '../support/folder.ts'
import { startCommand } from '../support/running.ts'
import { Tunnel } from '../support/tunnel.ts'

const token = 'a-token-for-the-clients'
afterEach(() => void vi.unstubAllEnvs())

function selfSigned(cwd: string, name: string) {
  const line = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out cert
    -subj /CN=${name} -addext subjectAltName=IP:127.0.0.1`
  execFileSync('openssl', line.split(/\s+/), { cwd, stdio: 'ignore' })
  const [cert, key] = ['cert', 'key'].map((file) => readFileSync(join(cwd, file), 'utf8'))
  return { cert, key }
}

/** A program of a child agent, in the shape of a cluster with one lock. */
async function throughAgent() {
  const { child, said, stdout, ended } = startCommand(['agent'])
  onTestFinished(() => void child.kill('SIGKILL'))
  const say = (line) => child.stdin.write(`${JSON.stringify(line)}\n`)
  let call = 0
  const ask = async (line) => {
    call += 1
    say({ ...line, call, lock: 1 })
    await said(`"call":${call},`)
    expect(stdout().match(/"granted"/g)).toHaveLength(call)
    return { held: true, convert: (mode) => ask({ kind: 'convert', mode }) }
  }
  say({ kind: 'hello', version: 1, mayBlockMs: 600_000 })
  await said('hello')
  return {
    lockspace: () => ({ acquire: (name) => ask({ kind: 'request', name }) }),
    [Symbol.asyncDispose]: () => child.stdin.end() && ended,
  }
}

test.for([
  ['a program', () => connect()],
  ['a program with an address', (address) => connect(address)],
  ['the connection thread', () => connect({ mayBlockMs: 60_000 })],
  ['the option caFile', (address, caFile) => connect(address, { token, tls: { caFile } })],
  ['the command', async () => openCluster(await readAccess({}, process.env))],
  ['the agent', throughAgent],
])('%s follows a new CA, and keeps it while its file is broken', async ([, open], { skip }) => {
  skip(spawnSync('openssl', ['version']).status !== 0, 'needs openssl')
  const folder = await folderOfTest()
  const [old, next] = [selfSigned(folder, 'old'), selfSigned(folder, 'next')]
  const options = { name: 'n1', listen: { port: 0 }, clientToken: token, quickStart: true }
  await using node = await createNode({ ...options, timing: 'wan', tls: old })
  using tunnel = await Tunnel.open(node.address)
  const [address, file] = [tunnel.address.replace('ws:', 'wss:'), join(folder, 'ca.crt')]
  writeFileSync(file, old.cert)
  vi.stubEnv('HOLDFAST_ADDRESS', address).stubEnv('HOLDFAST_TLS_CA', file)
  vi.stubEnv('HOLDFAST_ACCESS_TOKEN', token)
  await using cluster = await open(address, file)
  const lock = await cluster.lockspace('shop').acquire('order')
  await node.renewTls(next)
  for (const text of [old.cert + next.cert, old.cert + next.cert.slice(0, 99), '', undefined]) {
    if (text === undefined) rmSync(file)
    else writeFileSync(file, text)
    expect(tunnel.cut()).toBeGreaterThan(0)
    await lock.convert('PR')
    await lock.convert('EX')
  }
  expect(lock.held).toBe(true)
})

test('a CA file that was never readable is an error', async () => {
  const caFile = join(await folderOfTest(), 'ca.crt')
  await expect(connect('wss://127.0.0.1:9', { token, tls: { caFile } })).rejects.toThrow(
    /^tls.caFile cannot be read.*ca\.crt/,
  )
})

/** A certificate that only `tls.setDefaultCACertificates` makes this process trust. */
async function trustedByDefault(skip) {
  skip(spawnSync('openssl', ['version']).status !== 0, 'needs openssl')
  const [pair, before] = [selfSigned(await folderOfTest(), 'own'), tls.getCACertificates()]
  tls.setDefaultCACertificates([pair.cert])
  onTestFinished(() => tls.setDefaultCACertificates(before))
  return pair
}

test('the keepalive thread trusts the default CAs of the program', async ({ skip }) => {
  const options = { listen: { port: 0 }, clientToken: token, quickStart: true }
  const store = sqlite(join(await folderOfTest(), 'holdfast.db'))
  await using host = await embed({ ...options, store, tls: await trustedByDefault(skip) })
  await using cluster = await connect(host.embedded.address, { token })
  const lock = await cluster.lockspace('shop').acquire('order')
  await new Promise((resolve) => setTimeout(resolve, 500))
  // Longer than the session timeout.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 13_000)
  await lock.convert('PR')
  expect(lock.held).toBe(true)
})

test('the thread of an embedded node trusts them, too', async ({ skip }) => {
  const file = join(await folderOfTest(), 'holdfast.db')
  const options = { listen: { port: 0 }, quickStart: true, tls: await trustedByDefault(skip) }
  const secrets = { peerToken: 'a-token-for-the-peers', clientToken: token }
  await using one = await embed({ ...options, ...secrets, store: sqlite(file) })
  await using other = await embed({ ...options, ...secrets, store: sqlite(file) })
  await one.lockspace('shop').acquire('order')
  await other.ready()
  expect(await other.lockspace('shop').tryAcquire('order')).toBeUndefined()
})
