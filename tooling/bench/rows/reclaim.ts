/** The connection of a program with many locks breaks. The program reclaims them at another node, which masters none. */
import { once } from 'node:events'
import { type AddressInfo, createConnection, createServer, type Socket } from 'node:net'
import { connect, type Lock } from '@holdfast/client'
import getPort from 'get-port'
import { ofCells } from '../measure/compare.ts'
import type { Row } from '../measure/row.ts'
import { type BenchChild, startChild } from '../sides/start-child.ts'
import { CLIENT_TOKEN } from '../sides/tokens.ts'
import { BOUND_MS } from './event-loop-delay.ts'

const LOCKS = 50_000
const WITHIN_MS = 2_000

export const reclaimRows: readonly Row[] = [
  {
    name: 'reclaim',
    what: '50,000 locks are reclaimed at another node',
    against: '2 s',
    atMost: 1,
    async measure() {
      const { ms } = await reclaim(LOCKS)
      return ofCells(ms / WITHIN_MS, { Holdfast: `${(ms / 1_000).toFixed(2)} s` })
    },
  },
  {
    name: 'reclaim-turns',
    what: 'turns of the event loop meanwhile, 99.9th percentile at the worst node',
    against: `${BOUND_MS} ms`,
    atMost: 1,
    async measure() {
      const { p999 } = await reclaim(LOCKS)
      return { ratio: p999 / BOUND_MS, detail: `${p999.toFixed(1)} ms` }
    },
  },
  {
    name: 'reclaim-scale',
    what: 'ten times as many locks are reclaimed',
    against: '50,000 locks',
    atMost: 12,
    async measure() {
      const [few, many] = [await reclaim(LOCKS), await reclaim(10 * LOCKS)]
      return {
        ratio: many.ms / few.ms,
        detail: `${many.ms.toFixed(0)} ms, ${few.ms.toFixed(0)} ms`,
      }
    },
  },
]

async function reclaim(count: number): Promise<{ readonly ms: number; readonly p999: number }> {
  const ports = await Promise.all([1, 2, 3].map(() => getPort()))
  await using sides = new AsyncDisposableStack()
  const members = ports.map((port) => sides.use(startChild('member', port, ...ports)))
  // A client dials again when its first node cannot serve yet, and would begin at the second one.
  for (const address of await Promise.all(members.map((member) => member.receive()))) {
    await using probe = await connect(address, { token: CLIENT_TOKEN })
    await probe.ready()
  }
  using balancer = await startBalancer(ports)
  await using cluster = await connect(balancer.address, { token: CLIENT_TOKEN, outliveMs: 10_000 })
  const space = cluster.lockspace('bench')
  const locks: Lock[] = []
  while (locks.length < count) {
    const names = Array.from({ length: 1_000 }, (_, at) => `order/${locks.length + at}`)
    locks.push(...(await Promise.all(names.map((name) => space.acquire(name)))))
  }
  for (const member of members) member.send('measure')
  const since = performance.now()
  balancer.cutFirst()
  // The answer comes when the masters have each lock.
  await locks.pop()?.unlock()
  const ms = performance.now() - since
  if (!locks.every(({ held }) => held)) throw new Error('a lock was lost')
  return { ms, p999: Math.max(...(await Promise.all(members.map(percentileOf)))) }
}

async function percentileOf(member: BenchChild): Promise<number> {
  member.send('tell')
  return (JSON.parse(await member.receive()) as { readonly p999: number }).p999
}

/** Proxies the first connection to the first node, and later ones to the second. */
async function startBalancer([first = 0, second = 0]: readonly number[]): Promise<
  Disposable & { readonly address: string; cutFirst(): void }
> {
  const sockets: Socket[] = []
  const server = createServer({ noDelay: true }, (near) => {
    const far = createConnection({
      port: sockets.length === 0 ? first : second,
      host: '127.0.0.1',
      noDelay: true,
    })
    sockets.push(near, far)
    for (const socket of [near, far]) socket.on('error', () => undefined)
    near.pipe(far).pipe(near)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    address: `ws://127.0.0.1:${(server.address() as AddressInfo).port}`,
    cutFirst() {
      if (sockets[0]?.readable !== true) throw new Error('the session has moved too early')
      for (const socket of sockets.slice(0, 2)) socket.destroy()
    },
    [Symbol.dispose]: () => void server.close(),
  }
}
