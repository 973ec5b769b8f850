/** One name that many want, next to advisory locks of PostgreSQL; each client has its own connection. */
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, connect } from '@holdfast/client'
import { WebSocket } from 'ws'
import { type Compared, compare, compared, inMs, median, medians } from '../measure/compare.ts'
import type { Finding, MeasureOptions, Row } from '../measure/row.ts'
import { openPostgresLocks, type PostgresLocks, startPostgres } from '../peers/postgres.ts'
import { startSide } from '../sides/start-side.ts'
import { CLIENT_TOKEN } from '../sides/tokens.ts'
import { thousands } from './client.ts'

const CLIENTS = 64
const KEY = 42
/** How long a request needs to get into the queue, ms. */
const QUEUED_MS = 3
const KILLS = 5

export const contendedRows: readonly Row[] = [
  {
    name: 'contended',
    what: 'one name, 64 clients: grants per second, in order',
    against: 'PostgreSQL advisory locks',
    atLeast: 2,
    measure: (options) => withBoth(CLIENTS, options, measureGrants),
  },
  {
    name: 'contended-bare',
    what: 'the same without Holdfast: a bare queue on ws',
    against: 'PostgreSQL advisory locks',
    measure: (options) =>
      withBoth(CLIENTS, options, (_, theirs, forMs) => measureBare(theirs, forMs)),
  },
  {
    name: 'hand-off',
    what: 'hand-off to the next waiter, median',
    against: 'PostgreSQL advisory locks',
    atMost: 1,
    measure: (options) => withBoth(2, options, measureHandOff),
  },
  {
    name: 'holder-killed',
    what: 'holder killed: until the next waiter has the lock, median',
    against: 'PostgreSQL advisory locks',
    atMost: 2,
    measure: (options) => withBoth(1, options, measureKills),
  },
]

/** One client: takes the lock, and gives the function that unlocks it. */
type Client = () => Promise<() => Promise<unknown>>

interface Party {
  readonly clients: readonly Client[]
  /** The arguments with which another process finds the lock. */
  readonly owner: readonly (string | number)[]
}

async function withBoth(
  count: number,
  { forMs }: MeasureOptions,
  measure: (ours: Party, theirs: Party, forMs: number) => Promise<Finding>,
): Promise<Finding> {
  await using server = await startPostgres()
  await using side = startSide('node')
  const address = await side.hear()
  await using sessions = new AsyncDisposableStack()
  const clusters: Cluster[] = []
  const postgres: PostgresLocks[] = []
  for (let client = 0; client < count; client += 1) {
    clusters.push(sessions.use(await connect(address, { token: CLIENT_TOKEN })))
    postgres.push(await openPostgresLocks(server.port))
  }
  const ours = clusters.map((cluster): Client => {
    const space = cluster.lockspace('bench')
    return async () => {
      const lock = await space.acquire(String(KEY), { notify: false })
      return () => lock.unlock()
    }
  })
  const theirs = postgres.map(
    (locks): Client =>
      async () => {
        await locks.lock(KEY)
        return () => locks.unlock(KEY)
      },
  )
  return await measure(
    { clients: ours, owner: ['holdfast', address, KEY] },
    { clients: theirs, owner: ['postgres', server.port, KEY] },
    forMs,
  )
}

/** Shows what the machine allows for any lock server in Node.js. */
async function measureBare(theirs: Party, forMs: number): Promise<Finding> {
  await using side = startSide('bare-queue')
  const address = await side.hear()
  const clients = await Promise.all(theirs.clients.map(() => openBare(address)))
  return await compareGrants({ clients, owner: [] }, theirs, forMs)
}

async function openBare(address: string): Promise<Client> {
  const socket = new WebSocket(address, { perMessageDeflate: false })
  await once(socket, 'open')
  const byte = Buffer.of(0)
  let answered: (() => void) | undefined
  socket.on('message', () => answered?.())
  const call = (): Promise<void> =>
    new Promise((resolve) => {
      answered = resolve
      socket.send(byte)
    })
  return () => call().then(() => call)
}

async function measureGrants(ours: Party, theirs: Party, forMs: number): Promise<Finding> {
  const { ratio, detail, isInOrder } = await compareGrants(ours, theirs, forMs)
  // A fast lock that is unfair misses the target.
  return { ratio: isInOrder ? ratio : 0, detail }
}

async function compareGrants(
  ours: Party,
  theirs: Party,
  forMs: number,
): Promise<Finding & { readonly isInOrder: boolean }> {
  const disorder = { ours: 0, theirs: 0 }
  const side = (party: Party, whose: 'ours' | 'theirs') => async (roundMs: number) => {
    const order = await takeTurns(party.clients, roundMs)
    disorder[whose] += outOfOrder(order)
    return order.length / (roundMs / 1_000)
  }
  const rates = await compare(side(ours, 'ours'), side(theirs, 'theirs'), forMs)
  const figures = `${thousands(rates.ours)}/s, ${thousands(rates.theirs)}/s`
  const order = disorder.ours === 0 ? 'all in order' : `${disorder.ours} grants OUT OF ORDER`
  const detail = `${figures}; ${order} (PostgreSQL: ${disorder.theirs} out of order)`
  return { ratio: rates.ratio, detail, isInOrder: disorder.ours === 0 }
}

/** All clients lock and unlock without a pause. Gives who had the lock, in order. */
async function takeTurns(clients: readonly Client[], forMs: number): Promise<readonly number[]> {
  const order: number[] = []
  const end = performance.now() + forMs
  await Promise.all(
    clients.map(async (lock, number) => {
      while (performance.now() < end) {
        const unlock = await lock()
        order.push(number)
        await unlock()
      }
    }),
  )
  return order
}

/**
 * A client that unlocks goes to the end of the queue, so the order of the first
 * round must repeat itself.
 */
function outOfOrder(order: readonly number[]): number {
  // Clients arrive in the first round, and leave in the last.
  const steady = order.slice(CLIENTS, -CLIENTS)
  return steady.filter((who, at) => at >= CLIENTS && steady[at - CLIENTS] !== who).length
}

async function measureHandOff(ours: Party, theirs: Party, forMs: number): Promise<Finding> {
  const side = (party: Party) => async (roundMs: number) => {
    const times: number[] = []
    const end = performance.now() + roundMs
    while (performance.now() < end) times.push(await handOff(party.clients))
    return median(times)
  }
  return inMs(await compare(side(ours), side(theirs), forMs), 2)
}

async function handOff([first, second]: readonly Client[]): Promise<number> {
  if (first === undefined || second === undefined) throw new Error('two clients are needed')
  const unlock = await first()
  const next = second()
  await delay(QUEUED_MS)
  const from = performance.now()
  const done = unlock()
  const unlockNext = await next
  const took = performance.now() - from
  await done
  await unlockNext()
  return took
}

async function measureKills(ours: Party, theirs: Party): Promise<Finding> {
  const rounds: Compared[] = []
  for (let round = 0; round < KILLS; round += 1) {
    rounds.push(compared(await killHolder(ours), await killHolder(theirs)))
  }
  return inMs(medians(rounds), 2)
}

async function killHolder({ clients: [client], owner }: Party): Promise<number> {
  await using holder = startSide('owner', ...owner)
  if ((await holder.hear()) !== 'held') throw new Error('the holder has no lock')
  const next = client?.()
  await delay(10 * QUEUED_MS)
  const from = performance.now()
  process.kill(holder.pid, 'SIGKILL')
  const unlock = await next
  const took = performance.now() - from
  await unlock?.()
  return took
}
