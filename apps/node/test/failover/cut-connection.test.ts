// @module-tag extended
/** A client whose connection is cut, or falls silent, goes on with its locks in another one. */

import { createServer, type Server, type Socket, connect as tcpConnect } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, connect } from '@holdfast/client'
import { TUNING } from '@holdfast/client/internal'
import { webSocketTransport } from '@holdfast/transport-ws'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createNode, type Node } from '../../src/index.ts'

const token = 'a-token-for-clients'
let node: Node
let line: Line

/** A line between the clients and the node that can be cut. */
class Line {
  readonly #server: Server
  readonly #lines = new Set<Socket>()
  readonly #port: number

  constructor(port: number) {
    this.#port = port
    this.#server = createServer((near) => {
      const far = tcpConnect(port, '127.0.0.1')
      for (const [from, to] of [
        [near, far],
        [far, near],
      ] as const) {
        this.#lines.add(from)
        from.on('error', () => from.destroy())
        from.on('close', () => to.destroy())
        from.pipe(to)
      }
    })
  }

  async listen(): Promise<string> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve))
    const address = this.#server.address()
    return `ws://127.0.0.1:${typeof address === 'object' ? address?.port : 0}`
  }

  cut(): void {
    for (const line of this.#lines) line.destroy()
    this.#lines.clear()
  }

  /** Only the node learns of the cut. */
  cutAtNode(): void {
    this.silence()
    for (const line of this.#lines)
      if (line.remotePort === this.#port) line.removeAllListeners('close').destroy()
  }

  /** Nothing passes any more, and nobody is told. */
  silence(): void {
    for (const line of this.#lines) line.unpipe()
  }

  close(): void {
    this.cut()
    this.#server.close()
  }
}

let address: string

beforeAll(async () => {
  node = await createNode({ name: 'n1', listen: { port: 0 }, clientToken: token })
  line = new Line(Number(new URL(node.address ?? '').port))
  address = await line.listen()
})
afterAll(async () => {
  line.close()
  await node.close()
})

/** The line is on loopback, so the client has to notice it. */
const away = (mayBlockMs = 0): Promise<Cluster> => connect(address, { token, mayBlockMs })

const written = Uint8Array.of(1, 2, 3)

/** The value block of a lock of `holdOne`, as another program finds it. */
async function valueSeenBy(cluster: Cluster, name: string): Promise<unknown> {
  const space = cluster.lockspace('cut')
  const look = { mode: 'NL', anyOrder: true } as const
  await using parent = await space.acquire(`${name}-top`, look)
  await using lock = await space.acquire(name, { ...look, parent, useValue: true })
  return lock.value
}

/** A lock with all that it can have, and what it had at first. */
async function holdOne(cluster: Cluster, name: string) {
  const space = cluster.lockspace('cut')
  const top = await space.acquire(`${name}-top`, { mode: 'CR', owner: 'job' })
  const lock = await space.acquire(name, {
    parent: top,
    range: { start: 1, end: 5 },
    useValue: true,
  })
  await lock.convert('EX', { value: written })
  const { mode, token: fence, range, value } = lock
  return { top, lock, had: { mode, token: fence, range, value } }
}

test.each([
  ['cut', 0],
  ['silence', 0],
  ['cut', 60_000],
  ['silence', 60_000],
] as const)(
  '%s: a held lock stays, with all that it has, when the program may block for %d ms',
  async (how, mayBlockMs) => {
    await using cluster = await away(mayBlockMs)
    await using here = await connect(node.address ?? '', {
      token,
      [TUNING]: { limits: { openMs: Number.POSITIVE_INFINITY } },
    })
    const { top, lock, had } = await holdOne(cluster, how)
    const ends: unknown[] = []
    cluster.onClosed((end) => ends.push(end))
    const waiting = here.lockspace('cut').acquire(`${how}-top`, { owner: 'other' })
    const former = lock.handle.session
    line[how]()
    await expect.poll(() => [top, lock].map(({ handle }) => handle.session)).not.toContain(former)
    expect(lock.handle.session).toBe(top.handle.session)
    expect([lock.held, top.held, lock.signal.aborted, ends]).toEqual([true, true, false, []])
    expect(lock).toMatchObject(had)
    expect(await valueSeenBy(here, how)).toMatchObject({ bytes: written, valid: true })
    await lock.unlock({ value: new Uint8Array([7]) })
    await top.unlock()
    await using next = await waiting
    expect(next.held).toBe(true)
  },
)

test('the node keeps the lock of a program without `reconnect` for as long as that one trusts it', {
  tags: 'slow',
}, async () => {
  await using cluster = await connect(address, { token, reconnect: false })
  await using here = await connect(node.address ?? '', { token })
  const lock = await cluster.lockspace('cut').acquire('once')
  line.cutAtNode()
  await using _ = await here.lockspace('cut').acquire('once')
  expect(lock.held).toBe(false)
})

test('the dialer tells a direct connection from one through the line', async () => {
  const isDirectTo = async (at: string): Promise<boolean | undefined> => {
    const identity = {
      cluster: 'holdfast',
      node: 'c',
      incarnation: 'a'.repeat(16),
      role: 'client',
    } as const
    const transport = webSocketTransport({ identity, tokens: { client: token } })
    const { isDirect } = await transport.dial({ address: at })
    await transport.close()
    return isDirect
  }
  expect([await isDirectTo(node.address), await isDirectTo(address)]).toEqual([true, false])
})

test('under load, a connection that is cut again and again fails no call and loses no lock', async () => {
  await using cluster = await away()
  const space = cluster.lockspace('load')
  const held = await Promise.all(Array.from({ length: 50 }, (_, at) => space.acquire(`held-${at}`)))
  let isOver = false
  let calls = 0
  const inside = new Map<string, number>()
  const work = async (name: string): Promise<void> => {
    while (!isOver) {
      await space.request(name, async (lock) => {
        inside.set(name, (inside.get(name) ?? 0) + 1)
        expect(inside.get(name)).toBe(1)
        await lock.convert('PR')
        await lock.convert('EX')
        inside.set(name, 0)
      })
      calls += 1
    }
  }
  const workers = ['a', 'a', 'b', 'b', 'c'].map(work)
  // A busy machine needs more cuts, with longer pauses, for as many calls.
  for (let times = 0; times < 12 || (calls <= 20 && times < 40); times += 1) {
    await delay(150 + 50 * (times < 12 ? times % 3 : times))
    line.cut()
  }
  isOver = true
  await Promise.all(workers)
  expect(calls).toBeGreaterThan(20)
  expect(held.filter((lock) => !lock.held)).toEqual([])
  await Promise.all(held.map((lock) => lock.unlock()))
})

test('a waiting request keeps its place in the queue', { tags: 'slow' }, async () => {
  await using cluster = await away()
  await using here = await connect(node.address ?? '', { token })
  const waiters = async (): Promise<readonly string[]> => {
    const waiting: string[] = []
    for await (const lock of here.locks({ filter: { resource: { space: 'turns', name: 'a' } } })) {
      if (lock.queue === 'waiting') waiting.push(lock.session)
    }
    return waiting
  }
  const held = await here.lockspace('turns').acquire('a')
  const turns: number[] = []
  const all: Promise<unknown>[] = []
  for (const [at, one] of [cluster, here].entries()) {
    all.push(one.lockspace('turns').request('a', () => turns.push(at)))
    await expect.poll(waiters, { interval: 5 }).toHaveLength(at + 1)
  }
  const [former] = await waiters()
  line.cut()
  await expect.poll(waiters, { interval: 5 }).not.toContain(former)
  await held.unlock()
  await Promise.all(all)
  expect(turns).toEqual([0, 1])
})
