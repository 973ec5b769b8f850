import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect } from '@holdfast/client'
import { sqlite } from '@holdfast/store-sqlite'
import { expect, onTestFinished, test } from 'vitest'
import { readConfiguration } from '../../src/daemon/settings.ts'
import { createNode } from '../../src/index.ts'
import { folderOfTest } from '../support/folder.ts'

const patient = () => AbortSignal.timeout(60_000)
const newStore = async () => sqlite(join(await folderOfTest(), 'holdfast.db'))

async function start(store, options = {}) {
  const node = await createNode({
    store,
    listen: { port: 0 },
    quickStart: true,
    timing: 'wan',
    ...options,
  })
  onTestFinished(() => node.close())
  return node
}

test('nodes with nothing but a store share locks, leave, and hand higher tokens to later ones', async () => {
  const store = await newStore()
  const nodes = await Promise.all([start(store), start(store)])
  const [one, other] = await Promise.all(nodes.map((node) => node.connect()))
  const lock = await one.lockspace('shop').acquire('order')
  await other.lockspace('shop').acquire('another')
  expect(await other.lockspace('shop').tryAcquire('order')).toBeUndefined()
  expect((await other.status()).store).toEqual({
    name: store.description,
    outageMs: 60_000,
    writeAgeMs: expect.any(Number),
  })
  const { token } = lock
  await Promise.all([one.close(), other.close()])
  await Promise.all(nodes.map((node) => node.leave()))
  await using later = await (await start(store)).connect()
  expect((await later.lockspace('shop').acquire('order')).token).toBeGreaterThan(token)
})

test("the user's certificates serve the nodes, and clients with their token", async () => {
  const pem = (name) =>
    readFileSync(
      new URL(`../../../../packages/transport-ws/test/certificates/${name}.pem`, import.meta.url),
      'utf8',
    )
  const options = {
    tls: { cert: pem('n1-cert'), key: pem('n1-key'), ca: pem('authority') },
    clientToken: 'a-token-for-the-clients',
  }
  const store = await newStore()
  const [{ address }] = await Promise.all([start(store, options), start(store, options)])
  await using cluster = await connect(address, {
    token: options.clientToken,
    tls: { ca: options.tls.ca },
  })
  const secure = { address: expect.stringMatching(/^wss:/) }
  await expect
    .poll(() => cluster.status())
    .toMatchObject({ active: true, members: [secure, secure] })
})

test('after a total crash a node says whom it waits for, and how long', async () => {
  const store = await newStore()
  const first = await start(store, { name: 'first' })
  await expect.poll(async () => (await first.status()).active).toBe(true)
  await first.close()
  const next = await start(store, { name: 'next' })
  await expect
    .poll(() => next.status())
    .toMatchObject({
      store: { waitsFor: ['first'] },
      trouble: {
        why: expect.stringContaining('no answer from first'),
        help: expect.stringMatching(/takes over in \d+ s/),
      },
    })
})

test('a node waits for a store that is away, and says so', async () => {
  const real = await newStore()
  let isAway = true
  const store = {
    ...real,
    check: (...args) => (isAway ? Promise.reject(new Error('no route')) : real.check(...args)),
  }
  const node = await start(store, { name: 'n1' })
  await expect
    .poll(async () => (await node.status()).trouble?.why)
    .toBe(`n1 cannot use ${real.description}: no route`)
  isAway = false
  await expect.poll(async () => (await node.status()).active).toBe(true)
})

test.each([
  ['{"format":4,"secret":"hush"}', 'has format 4'],
  ['{"secret":"hush"', 'is damaged'],
])('the record %s gets a sentence, and stays', async (text, sentence) => {
  const store = await newStore()
  await store.swap('holdfast', undefined, { stamp: 'a', text }, patient())
  const error = await start(store).catch((thrown) => thrown)
  expect(error).toMatchObject({
    code: 'store-unusable',
    message: expect.stringContaining(sentence),
  })
  expect(error.message).not.toContain('hush')
  expect(await store.read('holdfast', patient())).toEqual({ stamp: 'a', text })
})

test.each([
  [{ store: 'postgres://ann:hush@db' }, 'store: the value must be a store such as'],
  [{ store: sqlite('unused'), witness: true }, 'witness: a cluster with a store has no voters'],
  [{ store: sqlite('unused'), exclusiveName: true }, 'exclusiveName: needs a name'],
  [{ store: sqlite('unused'), outageMs: 5_000, aloneMs: 6_000 }, 'aloneMs must not exceed'],
  [{ name: 'n1', outageMs: 5_000 }, 'outageMs: needs a store'],
])('wrong options get a sentence: %#', async (options, sentence) => {
  await expect(createNode(options)).rejects.toThrow(sentence)
})

test('a daemon on a store needs no other setting, and no fault shows the URL', () => {
  const read = (flags) => readConfiguration({ flags, environment: {} })
  expect(read({ store: 'etcd://e1', port: '7' })).toMatchObject({
    ok: true,
    settings: { name: expect.stringMatching(/-[0-9a-f]{6}$/), chosenByNode: ['host'] },
  })
  expect(read({ store: 'mysql://ann:hush@db' }).faults).toEqual([
    expect.stringMatching(/^store: the value in the flag --store must be a URL/),
  ])
  expect(read({ store: 'etcd://e1', exclusiveName: '' }).faults).toEqual([
    expect.stringContaining('name is missing'),
  ])
})
