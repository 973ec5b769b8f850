// @module-tag extended
/** Nodes behind a service mesh, a database proxy and a network policy, as real processes in network namespaces. */
import { spawn, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { folderOfTest } from '../support/folder.ts'
import { command, SOURCE, watch } from '../support/running.ts'
import { find } from './servers.ts'

const sourceOf = (path: string) => new URL(`../../../../${path}/src/index.ts`, import.meta.url)
/** Prints the outcome of each call, until one is granted or names a peer. */
const REPLICA = `
  import { embed } from '${sourceOf('apps/node')}'
  import { etcd } from '${sourceOf('packages/store-etcd')}'
  const listen = process.env.LISTEN ? { host: process.env.LISTEN } : {}
  const cluster = await embed({ store: etcd(process.env.STORE), name: 'embedded', listen })
  const call = () => cluster.lockspace('pods').request('it', { timeoutMs: 1_000 }, () => 'granted')
  for (let calls = 0; calls < 60; calls += 1) {
    const outcome = await call().catch(String)
    console.log(outcome)
    if (/^granted|cannot reach/.test(outcome)) break
  }
  await call().catch(String)
  await cluster.close()`

async function outputsBehind(network: string, LISTEN = '') {
  const cwd = await folderOfTest()
  writeFileSync(join(cwd, 'replica.mjs'), REPLICA)
  const NODE = process.execPath
  const programs = {
    HOLDFAST: `${NODE} ${SOURCE} ${command}`,
    REPLICA: `${NODE} ${SOURCE} replica.mjs`,
  }
  const script = join(import.meta.dirname, 'two-pods.sh')
  // When the first process of the namespace ends, the system ends all others.
  const args = ['-rnmpf', '--mount-proc', '--kill-child', 'sh', '-e', script, network]
  const pods = watch(
    spawn('unshare', args, { cwd, env: { ...process.env, ...programs, NODE, LISTEN } }),
  )
  onTestFinished(() => void pods.child.kill('SIGKILL'))
  const { code, stderr } = await pods.ended
  expect(code, stderr).toBe(0)
  const read = (name: string) => readFileSync(join(cwd, `${name}.log`), 'utf8').replace(/\s+/g, ' ')
  return {
    daemon: read('daemon'),
    embedded: read('embedded'),
    call: read('call'),
    status: read('status'),
  }
}

const PROBE = `ip link add pods type bridge && ip link add type veth &&
  nft 'add table t; add chain t c { type nat hook prerouting priority -100; }; add rule t c redirect'`
const canRun =
  find('etcd') && spawnSync('unshare', ['-rnmpf', '--mount-proc', 'sh', '-c', PROBE]).status === 0

describe.runIf(canRun)('two pods (skipped without etcd, nft or network namespaces)', () => {
  test.each([
    ['a mesh that delivers to loopback', 'mesh', ''],
    ['a proxy, with the advised option', 'proxy', '0.0.0.0'],
  ])('form a cluster behind %s', async (_, network, host) => {
    const { call, status, embedded, daemon } = await outputsBehind(network, host)
    expect(call).toMatch(/granted $/)
    expect(status).toContain('All is well')
    expect(embedded + daemon).not.toMatch(/cannot reach \w+ at/)
  })

  test.each([
    ['proxy', 'ws://127.0.0.1:7400', 'with --host (listen.host)'],
    ['policy', 'wss://10.9.0.1:7400', '--port (listen.port)'],
  ])('name the address and the option behind a %s', async (network, address, option) => {
    for (const [where, text] of Object.entries(await outputsBehind(network))) {
      expect(text, where).toContain(`cannot reach first at ${address}`)
      expect(text, where).toContain(option)
    }
  })
})
