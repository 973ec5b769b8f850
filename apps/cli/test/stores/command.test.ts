// @module-tag extended
import { spawn, spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import getPort from 'get-port'
import { expect, onTestFinished, test } from 'vitest'
import { folderOfTest } from '../support/folder.ts'
import { command, SOURCE, startCommand, watch } from '../support/running.ts'
import { find } from './servers.ts'

async function startNode(store: string, cwd: string) {
  const flags = ['--store', store, '--port', '0', '--quick-start']
  const node = watch(spawn(process.execPath, [SOURCE, command, 'node', ...flags], { cwd }))
  onTestFinished(() => void node.child.kill('SIGKILL'))
  await node.said('listens at')
  const address = /listens at (\S+)/.exec(node.stdout())?.[1]
  return { ...node, status: () => startCommand(['status'], { HOLDFAST_ADDRESS: address }).ended }
}

test('a node needs only its store, which status shows with the age of its last write', {
  tags: 'slow',
}, async () => {
  const folder = await folderOfTest()
  const node = await startNode('sqlite:holdfast.db', folder)
  await node.said('has recovered')
  expect((await node.status()).stdout).toMatch(
    /^Store:\s+sqlite:\S+holdfast\.db,\s+last\s+written\s+[\d.]+ m?s\s+ago\.$/m,
  )
  node.child.kill('SIGTERM')
  expect(await node.ended).toMatchObject({ code: 0, stdout: expect.stringContaining('and left') })
  expect(readdirSync(folder)).toEqual(['holdfast.db'])
})

test('neither the log nor status shows the password of a store that is away', async () => {
  const place = `127.0.0.1:${await getPort()}`
  const node = await startNode(`postgres://ann:hush@${place}/shop`, await folderOfTest())
  await node.said('cannot use the store')
  const { stdout, code } = await node.status()
  expect(stdout.replace(/\s+/g, ' ')).toContain(
    `cannot use postgres://${place}/shop: connect ECONNREFUSED`,
  )
  expect(code).toBe(69)
  expect(stdout + node.stdout() + node.stderr()).not.toContain('hush')
})

test('a URL without its flag is shown without its password', async () => {
  const { stderr } = await startCommand(['node', 'postgres://ann:hush@db/shop']).ended
  expect(stderr).toContain('postgres://db/shop')
})

const hasNamespaces = spawnSync('unshare', ['-rn', 'ip', 'link']).status === 0

test.runIf(hasNamespaces && find('etcd'))(
  'on a network, nodes find their addresses and speak TLS, and their clients move or say that they cannot',
  async () => {
    const script = join(import.meta.dirname, 'two-hosts.sh')
    const env = { ...process.env, HOLDFAST: `${process.execPath} ${SOURCE} ${command}` }
    // When the first process of the namespace ends, the system ends all others.
    const args = ['-rnmpf', '--mount-proc', '--kill-child', 'sh', '-e', script]
    const cwd = await folderOfTest()
    const hosts = watch(spawn('unshare', args, { cwd, env }))
    onTestFinished(() => void hosts.child.kill('SIGKILL'))
    const { stdout, stderr, code } = await hosts.ended
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' })
    expect(
      readFileSync(join(cwd, 'alone.log'), 'utf8').match(/can reach no other node/g),
    ).toHaveLength(1)
    const addresses = JSON.parse(stdout).members.map(({ address }) =>
      address.replace(/:(?!7400)\d+$/, ':free'),
    )
    expect(addresses.sort()).toEqual([
      'wss://10.9.0.1:7400',
      'wss://10.9.0.2:7400',
      'wss://10.9.0.2:free',
    ])
  },
)
