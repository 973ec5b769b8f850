/** Grants arrive together, and their callbacks block one after the other until the lease is over. */
import { expect, onTestFinished, test } from 'vitest'
import { createCluster } from '../../src/cluster/cluster.ts'
import {
  leaderElection,
  readWriteLock,
  requestAll,
  runOnce,
  semaphore,
} from '../../src/recipes/index.ts'
import { TestNode } from '../../src/testing/test-node.ts'
import { webLocks } from '../../src/web-locks/index.ts'

const LEASE_MS = 2_800
const BLOCK_MS = 500
const NAMES = Array.from({ length: 12 }, (_, at) => `n${at}`)

/** The events of one turn arrive together, as over a socket. There is no side connection. */
async function start() {
  const port = new TestNode().openPort()
  const world = { now: 0, leasedUntil: 0, isSilent: false }
  const unread = []
  const receive = (client) => {
    const read = () => {
      const events = unread.splice(0).filter(() => !world.isSilent)
      for (const { kind, sent } of events) if (kind === 'pong') world.leasedUntil = sent + LEASE_MS
      client.onEvents(events)
    }
    const onEvent = (event) => {
      const lease = { opened: { leaseMs: LEASE_MS }, pong: { authorityMs: LEASE_MS } }[event.kind]
      if (unread.push({ ...event, ...lease }) === 1) setImmediate(read)
    }
    port.receive({ ...client, onEvent, onEvents: (events) => events.forEach(onEvent) })
  }
  const cluster = await createCluster({
    openPort: async () => ({ send: port.send, close: port.close, receive }),
    clock: { now: () => world.now, jumps: () => 0 },
    reconnect: false,
  })
  onTestFinished(() => cluster.close())
  const space = cluster.lockspace('s')
  return { world, space, parent: await space.acquire('parent'), web: webLocks(cluster) }
}

const forms = {
  request: ({ space }, name, body) => space.request(name, body),
  kept: ({ space }, name, body) => space.request(name, { keep: true }, body),
  child: ({ space, parent }, name, body) => space.request(name, { parent }, body),
  maxHoldMs: ({ space }, name, body) => space.request(name, { maxHoldMs: 600_000 }, body),
  requestAll: ({ space }, name, body) => requestAll(space, [name, `${name}b`], body),
  read: ({ space }, name, body) => readWriteLock(space, name).read(body),
  write: ({ space }, name, body) => readWriteLock(space, name).write(body),
  semaphore: ({ space }, name, body) => semaphore(space, name, { slots: 1 }).request(body),
  weighted: ({ space }, name, body) =>
    semaphore(space, name, { slots: 2 }).request({ weight: 2 }, body),
  lead: ({ space }, name, body) => leaderElection(space, name).lead('me', body),
  runOnce: ({ space }, name, body) => runOnce(space, name, { atLeastMs: 0 }, body),
  webLocks: ({ web }, name, body) => web.request(name, body),
  async enqueue({ space }, name, body) {
    const onCompletion = ({ outcome }) => outcome === 'granted' && body()
    const handle = space.enqueue({ name, mode: 'EX', onCompletion })
    if ((await handle.completion).outcome === 'lost') throw handle.signal.reason
    await handle.unlock()
  },
}

test.each(Object.keys(forms))('%s starts no callback after the lease', async (form) => {
  const setting = await start()
  const { world } = setting
  const callAll = (body) =>
    Promise.allSettled(NAMES.map((name) => forms[form](setting, name, body)))
  // The second use of a kept lock asks no node.
  await callAll(() => undefined)
  const hadLease: boolean[] = []
  const ends = await callAll(() => {
    hadLease.push(world.now < world.leasedUntil)
    world.now += BLOCK_MS
  })
  expect(hadLease).toEqual(Array(6).fill(true))
  expect(ends.slice(6).map(({ reason }) => reason?.code)).toEqual(Array(6).fill('lock-lost'))
})

/** The first of two callbacks makes calls for two leases, so the second is due while the pongs lie unread (C8). */
async function loopInFirst(form: string, isSilent: boolean) {
  const setting = await start()
  const { world, space, parent } = setting
  const hadLease: boolean[] = []
  const body = async () => {
    hadLease.push(world.now < world.leasedUntil)
    world.isSilent = isSilent
    const calls = []
    for (; world.now < 2 * LEASE_MS; world.now += 2)
      calls.push(space.request(`row/${world.now}`, () => undefined))
    await Promise.allSettled(calls)
  }
  const ends = await Promise.allSettled(['a', 'b'].map((name) => forms[form](setting, name, body)))
  return { hadLease, errors: ends.flatMap(({ reason }) => reason?.code ?? []), held: parent.held }
}

const afterLoops = ['request', 'requestAll', 'read', 'semaphore']

test.each(afterLoops)('%s waits for the pongs of a long loop', async (form) => {
  expect(await loopInFirst(form, false)).toEqual({ hadLease: [true, true], errors: [], held: true })
})

test.each(afterLoops)('%s starts nothing if those pongs never come', async (form) => {
  const errors = ['lock-lost', 'lock-lost']
  expect(await loopInFirst(form, true)).toEqual({ hadLease: [true], errors, held: false })
})
