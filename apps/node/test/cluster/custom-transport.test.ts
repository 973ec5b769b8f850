// @module-tag extended
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { connect } from '@holdfast/client'
import { createRandom } from '@holdfast/primitives'
import { sqlite } from '@holdfast/store-sqlite'
import { createMemoryNetwork, faultyRule } from '@holdfast/transport/memory'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { createNode, embed } from '../../src/index.ts'
import { namesOf, nextRound, pairs } from '../support/busy-programs.ts'

const folder = mkdtempSync(join(tmpdir(), 'holdfast-custom-'))
afterAll(() => rmSync(folder, { recursive: true }))

const token = 'the-token-of-the-clients'
const peerToken = 'the-token-of-the-peers'

function site() {
  const network = createMemoryNetwork()
  const transport = (identity) => network.transport(identity, { frameBytesMax: 4_096 })
  const start = async (options) => {
    const node = await createNode({ transport, quickStart: true, clientToken: token, ...options })
    onTestFinished(() => node.close())
    return node
  }
  const open = async ({ address }, options = {}) => {
    const cluster = await connect(address, { transport, token, mayBlockMs: 0, ...options })
    onTestFinished(() => cluster.close())
    return cluster
  }
  return { network, transport, start, open }
}

const sizeOf = async (node) => (await node.status()).members.length

test('a session keeps its order on a path that loses, repeats and reorders', {
  tags: 'slow',
}, async () => {
  const { network, start, open } = site()
  const node = await start({ name: 'n1' })
  network.setRule(faultyRule(createRandom('lossy'), { loss: 15, repeat: 10, delayTurnsMax: 5 }))
  const cluster = await open(node)
  const space = cluster.lockspace('s')
  const order: number[] = []
  const turns = Array.from({ length: 40 }, (_, turn) => turn)
  await Promise.all(turns.map((turn) => space.request('a', () => void order.push(turn))))
  expect(order).toEqual(turns)
  // These calls share frames that are longer than those of the transport.
  const names = Array.from({ length: 300 }, (_, at) => `${at}`.padEnd(200, '.'))
  await Promise.all(names.map((name) => space.acquire(name)))
  await cluster.close()
  await using local = await node.connect()
  await local.lockspace('s').acquire(names[0], { timeoutMs: 2_000 })
})

test('tokens and rights count', { tags: 'slow' }, async () => {
  const { start, open } = site()
  const accessFile = join(folder, 'access.json')
  const users = [{ name: 'ann', tokens: ['the-token-of-ann-only'], lock: ['hers'] }]
  writeFileSync(accessFile, JSON.stringify({ users }), { mode: 0o600 })
  const node = await start({ name: 'n1', accessFile, peerToken })
  for (const wrong of ['the-token-of-nobody', peerToken])
    await expect(open(node, { token: wrong })).rejects.toThrow(/missing or wrong/)
  const ann = await open(node, { token: users[0].tokens[0] })
  await ann.lockspace('hers').acquire('a')
  await expect(ann.lockspace('his').acquire('a')).rejects.toMatchObject({ code: 'forbidden' })
  await (await open(node)).lockspace('his').acquire('a')
})

test.for([
  [{ peerToken }, { peerToken }, true],
  [{ peerToken }, { peerToken: 'the-token-of-nobody' }, false],
  [{ peerToken }, {}, false],
  // The steps by which a cluster takes on a token.
  [{ sparePeerToken: peerToken }, {}, true],
  [{ sparePeerToken: peerToken }, { peerToken }, true],
])('a node with %j and one with %j form a cluster: %s', async ([own, other, isAdmitted]) => {
  const { start } = site()
  const refusals: string[] = []
  const onEvent = ({ kind, reason }) => kind === 'client-turned-away' && refusals.push(reason)
  const first = await start({ name: 'n1', onEvent, ...own })
  await start({ name: 'n2', join: true, peers: [{ node: 'n1', address: first.address }], ...other })
  await vi.waitUntil(async () => refusals.length > 0 || (await sizeOf(first)) === 2, 20_000)
  expect([(await sizeOf(first)) === 2, refusals.length === 0]).toEqual([isAdmitted, isAdmitted])
})

test('a client finds the other nodes of a store, and keeps its lock when its own leaves', async () => {
  const { transport, start, open } = site()
  const store = sqlite(join(folder, 'failover.db'))
  const refusals: string[] = []
  const onEvent = ({ kind, reason }) => kind === 'client-turned-away' && refusals.push(reason)
  const nodes = [await start({ name: 'n1', store }), await start({ name: 'n2', store, onEvent })]
  await expect.poll(() => sizeOf(nodes[0])).toBe(2)
  const lock = await (await open(nodes[0])).lockspace('s').acquire('a')
  await nodes[0].leave()
  await lock.convert('PR')

  const identity = { cluster: 'holdfast', node: 'x', incarnation: '0'.repeat(16), role: 'peer' }
  const stranger = transport(identity)
  onTestFinished(() => stranger.close())
  ;(await stranger.dial({ address: nodes[1].address })).send(Uint8Array.of(0))
  await expect.poll(() => refusals).toContain('the token of a peer is missing')
})

test('a busy client sends its calls to each node, with the tokens that they have published', async () => {
  const { start, open } = site()
  const store = sqlite(join(folder, 'links.db'))
  const options = { store, clientToken: undefined }
  const nodes = [await start({ name: 'n1', ...options }), await start({ name: 'n2', ...options })]
  await expect.poll(() => sizeOf(nodes[0])).toBe(2)
  const cluster = await open(nodes[0], { token: undefined })
  await expect.poll(() => pairs(cluster, namesOf(`${nextRound()}`))).toEqual(['n1', 'n2'])
})

function moduleOf(name: string, text: string): string {
  writeFileSync(join(folder, name), text)
  return join(folder, name)
}

test.for([
  ['no-such-transport', /no-such-transport is not found/],
  [moduleOf('named.mjs', 'export const create = () => 1'), /needs a default export/],
  [moduleOf('broken.mjs', 'throw new Error("broken")'), /cannot be loaded: broken/],
  [moduleOf('empty.mjs', 'export default () => ({ dial() {} })'), /lacks listen, onChannel/],
  [{ module: join(folder, 'empty.mjs'), options: { log: String } }, /cannot be sent to a thread/],
  [{ dial: String, listen: String }, /must be a module, \{ module, options \}, or a function/],
])('a wrong transport gets a sentence: %#', async ([transport, sentence]) => {
  await expect(createNode({ name: 'n1', transport, quickStart: true })).rejects.toThrow(sentence)
  const store = sqlite(join(folder, 'wrong.db'))
  await expect(embed({ store, transport, onEvent: String })).rejects.toThrow(sentence)
  await expect(connect('x', { transport, token })).rejects.toThrow(sentence)
})

test('a URL, and the name of a package with only the condition `import`, are found', async () => {
  const home = join(folder, 'node_modules/mine')
  mkdirSync(home, { recursive: true })
  writeFileSync(join(home, 'package.json'), '{ "exports": { "import": "./main.mjs" } }')
  const text = 'export default (_, { word }) => { throw new TypeError("called with " + word) }'
  writeFileSync(join(home, 'main.mjs'), text)
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue(folder)
  onTestFinished(() => cwd.mockRestore())
  for (const module of ['mine', pathToFileURL(join(home, 'main.mjs'))]) {
    const transport = { module, options: { word: 'this' } }
    await expect(connect('x', { transport, token })).rejects.toThrow('called with this')
  }
})

test('a function cannot promise to outlast a block', async () => {
  const options = { transport: site().transport, token, mayBlockMs: 5_000 }
  await expect(connect('x', options)).rejects.toThrow(/^mayBlockMs: .*give a module/)
})
