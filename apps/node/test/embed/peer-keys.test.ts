/** Only the right to write the store admits a node. */
import { TIMING_DEFAULT } from '@holdfast/membership'
import { openRegister } from '@holdfast/store/register'
import { describe, expect, onTestFinished, test } from 'vitest'
import { createNode } from '../../src/index.ts'
import { bothProtocols } from '../../src/run/transport-setup.ts'

const SECRET = 's'.repeat(43)
const processOf = (node: string) => ({ node, incarnation: node.at(-1).repeat(16) })
const request = (more) => ({ kind: 'register-request', request: 1, withinMs: 60_000, ...more })

let stores = 0
/** Its own description keeps it apart from what other tests have left on this host. */
function newStore(
  records: Map<string, unknown>,
  description = `memory ${process.pid} ${stores++}`,
) {
  return {
    description,
    check: async () => undefined,
    read: async (name) => records.get(name),
    swap: async (name, expected, next) =>
      records.get(name)?.stamp === expected && Boolean(records.set(name, next)),
    close: async () => undefined,
  }
}

async function startNode(store, name: string, host: string, more = {}) {
  const listen = { host, port: 0 }
  const node = await createNode({ store, name, listen, quickStart: true, timing: 'wan', ...more })
  onTestFinished(() => node.close())
  return node
}

function transportOf(node: string, host: string, options) {
  const identity = { cluster: 'holdfast', ...processOf(node), role: 'peer' }
  const transport = bothProtocols({ identity, listen: { host, port: 0 }, tokens: {}, ...options })
  transport.onChannel(() => undefined)
  onTestFinished(() => transport.close())
  return transport
}

async function registerOf(store, node: string) {
  const register = await openRegister(store, 'holdfast')
  onTestFinished(() => register.close())
  await register.answer(request({ by: processOf(node) }))
  return register
}

const dialWithSecret = (host: string, target, secret: string) =>
  transportOf('n0', host, { tokens: { peer: secret }, sharedKey: () => secret }).dial(target)

// A node takes this short form of 127.0.0.2 for an address that other machines reach, and so uses TLS.
const WAYS = [
  ['ws', '127.0.0.1'],
  ['tcp', '127.0.0.1'],
  ['wss', '127.2'],
  ['tls', '127.2'],
].filter(([, host]) => host === '127.0.0.1' || process.platform === 'linux')

describe.each(WAYS)('over %s', (scheme, host) => {
  const targetOf = (node: string, address: string) => ({
    node,
    address: address.replace(/^\w+/, scheme),
  })

  async function startCluster() {
    const records = new Map()
    const store = newStore(records)
    const nodes = [await startNode(store, 'n1', host), await startNode(store, 'n2', host)]
    await expect.poll(async () => (await nodes[1].status()).members).toHaveLength(2)
    const { members } = await nodes[1].status()
    return { records, store, targets: members.map(({ node, address }) => targetOf(node, address)) }
  }

  test('no text in the store opens a connection', async () => {
    const { records, targets } = await startCluster()
    const content = [...records.values()].map(({ stamp, text }) => `${stamp} ${text}`).join()
    const texts = new Set(content.match(/[\w-]{16,}/g))
    expect(texts.size).toBeGreaterThan(4)
    for (const text of texts) await expect(dialWithSecret(host, targets[0], text)).rejects.toThrow()
  })

  test('a key counts only when it is in the store of the members', async () => {
    const { records, store, targets } = await startCluster()
    const dial = async (own, node: string) => {
      const { peerKeys } = await registerOf(own, node)
      const transport = transportOf(node, host, { peerKeys })
      return await Promise.all(targets.map((target) => transport.dial(target)))
    }
    await expect(dial(newStore(new Map(records)), 'n3')).rejects.toThrow('does not list the key')
    const readOnly = { ...store, swap: () => Promise.reject(new Error('permission denied')) }
    await expect(dial(readOnly, 'n4')).rejects.toThrow(
      'cannot write its key to the store: permission denied',
    )
    expect(await dial(store, 'n5')).toHaveLength(2)
  })

  test("a member's public key is of no use without its private one", async () => {
    const { records, targets } = await startCluster()
    const { peerKeys } = await registerOf(newStore(new Map(records)), 'n3')
    const own = await peerKeys.forDial(targets[0])
    const publicKey = JSON.parse(records.get('holdfast').text).keys[1].key
    const borrowed = { forDial: async () => ({ ...own, publicKey }), explain: () => undefined }
    await expect(transportOf('n2', host, { peerKeys: borrowed }).dial(targets[0])).rejects.toThrow()
  })

  test('the secret in an old record opens no connection, and the first write drops it', async () => {
    const members = ['n1', 'n2', 'n3'].map((node, at) => ({
      ...{ ...processOf(node), id: at + 1, joined: 1, address: node },
      ...{ votes: 0, weight: 1, speaks: 3, leaving: false },
    }))
    const view = {
      ...{ clusterId: 'c', epoch: 1, founded: 0, lastActive: 0, members, voters: [], notes: [] },
      ...{ protocol: 2, timing: TIMING_DEFAULT, ghosts: [], names: [], lastId: 3, replaces: [] },
      ...{ reason: '', store: { outageMs: 9, aloneMs: 9, widest: 0, longestMs: 0 } },
    }
    const backup = {
      stamp: 's',
      text: JSON.stringify({ format: 1, active: 1, view, secret: SECRET }),
    }
    const records = new Map([['holdfast', backup]])
    const [leader, follower] = [
      await registerOf(newStore(records), 'n1'),
      await registerOf(newStore(records), 'n2'),
    ]
    const asMember = (node: string, more = {}) =>
      request({
        by: processOf(node),
        seat: { clusterId: 'c', era: 1 },
        known: { view, serial: 1 },
        ...more,
      })
    await follower.answer(asMember('n2'))
    const write = async (count: number) => {
      const next = {
        format: 1,
        stamp: 's',
        active: 1,
        view: { ...view, members: members.slice(0, count) },
      }
      await leader.answer(asMember('n1', { swap: { expected: 's', next } }))
      return JSON.parse(records.get('holdfast').text)
    }
    const listen = async (node: string, { peerKeys }) =>
      targetOf(node, await transportOf(node, host, { peerKeys }).listen())
    const targets = [await listen('n1', leader), await listen('n2', follower)]
    for (const target of targets)
      await expect(dialWithSecret(host, target, SECRET)).rejects.toThrow()
    expect(await write(2)).toMatchObject({ format: 3 })
    expect(records.get('holdfast').text).not.toContain(SECRET)
  })
})

test('a node on a copy at the same address learns from the refusals that it is on a copy', async () => {
  const records = new Map()
  const store = newStore(records)
  const member = await startNode(store, 'n1', '127.0.0.1', { timing: 'default' })
  await expect.poll(async () => (await member.status()).active).toBe(true)
  const copy = newStore(new Map(records), store.description)
  const outsider = await startNode(copy, 'n2', '127.0.0.1', { timing: 'default' })
  await expect
    .poll(async () => (await outsider.status()).trouble?.why)
    .toContain('looks like a copy')
  expect((await member.status()).members).toHaveLength(1)
})

test('many nodes join at once, and the record gets the key of each', async () => {
  const records = new Map()
  const store = newStore(records)
  await Promise.all([...'123456'].map((digit) => startNode(store, `n${digit}`, '127.0.0.1')))
  const stored = () => JSON.parse(records.get('holdfast')?.text ?? '{}')
  await expect.poll(() => stored().view?.members).toHaveLength(6)
  expect(stored().keys).toMatchObject(
    stored().view.members.map(({ incarnation }) => ({ incarnation })),
  )
})
