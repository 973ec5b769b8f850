// @module-tag slow
/** A client claims locks that it never had, over the gateway of a real node. */
import { randomUUID } from 'node:crypto'
import { connect } from '@holdfast/client'
import { TIMING_DEFAULT } from '@holdfast/membership'
import { textOfOffer } from '@holdfast/session/internal'
import { expect, onTestFinished, test } from 'vitest'
import { createNode, type Node, type NodeOptions } from '../../src/index.ts'
import { folderOfTest } from '../support/folder.ts'
import { attachRaw, connectRaw } from '../support/raw-client.ts'

const token = 'a-token-for-the-clients'
const HOUR_MS = 3_600_000
const bytes = Uint8Array.of(1, 2, 3)

async function start(options: Partial<NodeOptions>): Promise<Node> {
  const limits = { sessionLeaseMs: HOUR_MS, drainMs: 50 }
  const own = { name: 'n1', listen: { port: 0 }, clientToken: token, quickStart: true, limits }
  const node = await createNode({ ...own, ...options })
  onTestFinished(() => node.close())
  return node
}

const named = (name: string, path?: string[]) => ({ space: 's', name, ...(path && { path }) })
const entry = (lock: number, name: string, more = {}) => ({
  lock,
  resource: named(name),
  mode: 'EX',
  notify: true,
  ...more,
})
const reclaim = (entries: object[], places: object[] = []) => ({
  kind: 'reclaim',
  call: 0,
  entries,
  places,
})
const flags = { noQueue: false, useValue: false }
const request = (lock: number, name: string, more = {}) => ({
  ...entry(lock, name),
  ...flags,
  kind: 'request',
  call: 10 + lock,
  ...more,
})
const convert = (call: number, mode: string, more = {}) => ({
  ...flags,
  kind: 'convert',
  call,
  lock: 1,
  mode,
  queueFair: false,
  ...more,
})
const unlock = (call: number, lock: number, more = {}) => ({ kind: 'unlock', call, lock, ...more })
const place = (call: number, lock: number, at: number) => ({ call, lock, place: at, waitedMs: at })
const MOST = Number.MAX_SAFE_INTEGER
const forged = { bytes: Uint8Array.of(6), valid: true, sequence: 2 ** 40 }

/** Each replay has entries or calls that no honest client sends. */
function oddReplays(name: string): Record<string, object[]> {
  const one = (more = {}) => reclaim([entry(1, name, more)])
  const child = (more = {}) => entry(2, 'child', { parent: 1, ...more })
  return {
    'one number twice': [reclaim([entry(1, name), entry(1, `${name}-2`)])],
    'two writers': [reclaim([entry(1, name), entry(2, name)])],
    'its own parent': [one({ parent: 1 })],
    'a child before its parent': [reclaim([child(), entry(1, name)])],
    'a parent in another lockspace': [
      reclaim([entry(1, name), child({ resource: { space: 'other', name: 'child' } })]),
    ],
    'a path without a parent': [one({ resource: named('child', [name]) })],
    'the lockspace of the cluster': [one({ resource: { space: '', name: 's' } })],
    'a reader with a token': [one({ mode: 'NL', token: 2n ** 62n })],
    'the largest token': [one({ token: 2n ** 63n - 1n })],
    'the largest numbers': [one({ lock: MOST, call: MOST, heldMs: MOST })],
    'the largest sequence': [one({ value: { ...forged, sequence: MOST } })],
    'a value and a note that differ': [
      one({ value: forged, noted: { sequence: 1, valid: false } }),
    ],
    'a wrong priority': [one({ priority: -1.5 })],
    'all traits at once': [
      one({ alone: true, keep: true, persistent: true, adopted: true, owner: 'job' }),
      unlock(11, 1),
    ],
    'a request for a held lock': [one(), request(1, name)],
    'two conversions at once': [one({ mode: 'PR' }), convert(11, 'EX'), convert(12, 'NL')],
    'a conversion that has ended': [one({ call: 11 }), convert(11, 'PW', { demote: true })],
    'two unlocks of a parent': [reclaim([entry(1, name), child()]), unlock(11, 1), unlock(12, 1)],
    'places of no call': [one(), reclaim([], [place(5, 1, 1), place(6, 9, 1)])],
    'two waiters in one place': [
      request(1, name),
      request(2, name),
      reclaim([], [place(11, 1, 0), place(12, 2, 0)]),
    ],
    'the largest place': [request(1, name), reclaim([], [place(11, 1, MOST)])],
    'a place for a request that does not queue': [
      request(1, name, { noQueue: true }),
      reclaim([], [place(11, 1, 3)]),
    ],
    'a second end': [one(), { kind: 'reclaims-end', call: 0 }],
  }
}

/** Resolves when the node has taken the replay, or has ended the session. */
async function replay({ address }: Node, calls: object[], secret: string = randomUUID()) {
  const count = calls.flatMap((call) => call.entries ?? []).length
  const client = await attachRaw(address, token, secret, count)
  client.say(...calls, { kind: 'reclaims-end', call: 0 })
  const end = await Promise.race([client.until('resumed', 'closed'), client.closed])
  return { client, outcome: end.reason ?? end.kind ?? end }
}

async function leave({ client }: Awaited<ReturnType<typeof replay>>): Promise<void> {
  client.say({ kind: 'close', call: 0 })
  await client.until('closed')
  client.channel.close('done')
}

test('a lie takes nothing from an open tree, and changes neither its value nor its tokens', async () => {
  const node = await start({ timing: { ...TIMING_DEFAULT, promiseMs: HOUR_MS } })
  await using honest = await connect(node.address, { token })
  const space = honest.lockspace('s')
  const lock = await space.acquire('held', { useValue: true })
  await lock.convert('PR', { value: bytes })
  await space.acquire('shared', { mode: 'NL' })
  const before = await space.request('other', ({ token }) => token)

  for (const name of ['held', 'shared', 'free']) {
    const claim = entry(1, name, { token: 2n ** 62n, value: forged, call: 9 })
    const lie = await replay(node, [reclaim([claim])])
    expect([name, lie.outcome]).toEqual([name, 'refused'])
    await leave(lie)
  }
  for (const calls of Object.values(oddReplays('held'))) await leave(await replay(node, calls))

  const all = async () => await Array.fromAsync(honest.locks({ filter: { details: true } }))
  await expect.poll(all).toHaveLength(2)
  expect((await all()).find(({ granted }) => granted === 'PR')?.value).toMatchObject({
    bytes,
    valid: true,
  })
  await lock.convert('EX')
  expect([lock.token > before, lock.token < 2n ** 62n]).toEqual([true, true])
})

test('odd entries do no harm to a node whose trees are closed, or to the locks of others', async () => {
  const dataDir = await folderOfTest()
  const secret = 'thesecretofthehonestone'
  const first = await start({ dataDir })
  const before = await connectRaw(first.address, token)
  const ticket = textOfOffer({ secret, lasts: true })
  before.say({ kind: 'ticket', call: 0, ticket, outliveMs: 0 }, request(1, 'held'))
  const { token: fence } = await before.until('completion')
  await first.leave()
  await first.close()

  // The trees stay closed until this replay has ended.
  const node = await start({ dataDir })
  const honest = await attachRaw(node.address, token, secret, 1)
  const lies = []
  // The first lie shows that the trees are closed: no master could check it.
  lies.push(await replay(node, [reclaim([entry(1, 'never-held')])]))
  lies.push(await replay(node, [reclaim([entry(1, 'never-held')])]))
  expect(lies.map(({ outcome }) => outcome)).toEqual(['resumed', 'refused'])
  const count = Object.keys(oddReplays('')).length
  const names = Array.from({ length: count }, (_, at) => `odd-${at}`)
  // Each odd replay meets a name of its own, and one that the others have claimed.
  for (const [at, own] of names.entries())
    for (const name of [own, 'common'])
      lies.push(await replay(node, Object.values(oddReplays(name))[at]))
  honest.say(reclaim([entry(1, 'held', { token: fence })]), { kind: 'reclaims-end', call: 0 })
  await honest.until('resumed')

  await using next = await connect(node.address, { token })
  const space = next.lockspace('s')
  expect(await space.tryAcquire('held')).toBeUndefined()
  for (const lie of lies) await leave(lie)
  await next.purge()
  for (const name of [...names, 'common', 'never-held']) {
    const { token: granted } = await space.acquire(name)
    expect([name, granted > fence, granted < 2n ** 62n]).toEqual([name, true, true])
  }
})

test('a side connection renews only an open session of this node whose secret it knows', async () => {
  const { address } = await start({})
  await using ready = await connect(address, { token })
  await ready.ready()
  const [own, side] = [await connectRaw(address, token), await connectRaw(address, token)]
  const secret = 'a'.repeat(32)
  own.say({ kind: 'ticket', call: 0, outliveMs: 0, ticket: textOfOffer({ secret, lasts: true }) })
  await own.until('attached')
  const { session } = await own.until('opened')
  const leaseOf = async (renews) => {
    side.heard.length = 0
    side.say({ kind: 'ping', call: 1, sent: 0, renews })
    return (await side.until('pong')).authorityMs
  }
  await expect.poll(() => leaseOf({ session, secret })).toBeGreaterThan(0)
  expect(await leaseOf({ session, secret: 'b'.repeat(32) })).toBe(0)
  expect(await leaseOf({ session: session.replace('n1', 'n2'), secret })).toBe(0)
  own.say({ kind: 'close', call: 0 })
  await own.until('closed')
  expect(await leaseOf({ session, secret })).toBe(0)
})
