/** The cases of `pnpm bench features`. Those that begin with `sql` are peers of the cases above them. */
import { bytes, type Cluster, handOver, type Lock, type Lockspace, redeem } from '@holdfast/client'
import { fileLocks } from '@holdfast/client/files'
import {
  acquireAll,
  leaderElection,
  lockedCache,
  readWriteLock,
  runOnce,
  semaphore,
} from '@holdfast/client/recipes'
import { webLocks } from '@holdfast/client/web-locks'
import { fencedRow } from '@holdfast/store-postgres'
import type { Pair } from '../measure/lanes.ts'
import { connectToPostgres } from '../peers/postgres.ts'

export interface Setting {
  readonly cluster: Cluster
  /** A lockspace that only this case uses. */
  readonly space: Lockspace
  /** The same lockspace in a program at another node. */
  readonly rival: Lockspace
  readonly size: number
  /** Is disposed of after the case. */
  readonly held: AsyncDisposableStack
  /** That of PostgreSQL. */
  readonly port: number
}

/** One use of a feature. Each gets the next number. */
type Step = (number: number) => Promise<unknown>

export interface Feature {
  readonly name: string
  readonly sizes: readonly number[]
  readonly unit: string
  prepare(setting: Setting): Step | Promise<Step>
}

const IN_FLIGHT = 500
const HOUR = { withinMs: 3_600_000 }
const nothing = (): void => undefined
const STORE = { load: () => ({}), flush: nothing }

export function plainPair(space: Lockspace): Pair {
  return (number) => space.acquire(`new/${number}`).then(unlock)
}

function unlock(lock: Pick<Lock, 'unlock'> | undefined): Promise<void> {
  return lock?.unlock() ?? Promise.reject(new Error('a free lock was denied'))
}

async function times<Item>(count: number, make: (at: number) => Promise<Item>): Promise<Item[]> {
  const items: Item[] = []
  for (let from = 0; from < count; from += IN_FLIGHT) {
    const length = Math.min(IN_FLIGHT, count - from)
    items.push(...(await Promise.all(Array.from({ length }, (_, at) => make(from + at)))))
  }
  return items
}

/** Holds `size` things during the case. */
async function hold(
  { size, held }: Pick<Setting, 'size' | 'held'>,
  take: (at: number) => Promise<AsyncDisposable>,
): Promise<void> {
  const all = await times(size, take)
  held.defer(async () => void (await times(size, async (at) => all[at]?.[Symbol.asyncDispose]())))
}

function sized(name: string, sizes: number[], unit: string, prepare: Feature['prepare']): Feature {
  return { name, sizes, unit, prepare }
}

/** A case beside few and many locks that the rival holds on other names. */
function besideNames(name: string, prepare: Feature['prepare']): Feature {
  return sized(name, [1, 5_000], 'names', async (at) => {
    await hold(at, (number) => at.rival.acquire(`held/${number}`))
    return prepare(at)
  })
}

/** A case on the name `it`, which has few and many readers. */
function besideReaders(name: string, prepare: Feature['prepare']): Feature {
  return sized(name, [1, 3_000], 'readers', async (at) => {
    await hold(at, () => at.rival.acquire('it', { mode: 'PR' }))
    return prepare(at)
  })
}

/** A case on a semaphore with one free slot. */
function besideSlots(name: string, use: (it: ReturnType<typeof semaphore>) => Step): Feature {
  return sized(name, [3, 900], 'slots', async ({ space, rival, size, held }) => {
    const theirs = semaphore(rival, 'it', { slots: size })
    await hold({ size: size - 1, held }, () => theirs.acquire())
    return use(semaphore(space, 'it', { slots: size }))
  })
}

/** A case beside the markers of few and many other jobs. */
function besideMarkers(name: string, prepare: Feature['prepare']): Feature {
  return sized(name, [1, 1_500], 'markers', async (at) => {
    await times(at.size, (job) => runOnce(at.rival, `job/${job}`, { tick: 'first' }, nothing))
    return prepare(at)
  })
}

/** A case on a table with few and many rows. */
function onTable(name: string, use: (...terms: Parameters<typeof fencedRow>) => unknown): Feature {
  return sized(name, [1, 50_000], 'rows', async ({ port, size, held }) => {
    const client = held.adopt(await connectToPostgres(port), (one) => one.end())
    await client.query(`drop table if exists it;
      create table it (id int primary key, fence bigint, total int);
      insert into it select generate_series(1, ${size})`)
    return async (number) => use(client, 'it', { id: 1 + (number % size) }, BigInt(number))
  })
}

type Range = Record<'start' | 'end', number>

function rangeAt(step: number, offset = 0): Range {
  return { start: 10 * step + offset, end: 10 * step + offset + 3 }
}

export const FEATURES: readonly Feature[] = [
  besideNames('acquire', ({ space }) => plainPair(space)),
  besideReaders('acquire-shared', ({ space }) => {
    return () => space.acquire('it', { mode: 'PR' }).then(unlock)
  }),
  besideNames('request', ({ space }) => {
    return (number) => space.request(`new/${number}`, nothing)
  }),
  besideNames('try-granted', ({ space }) => {
    return (number) => space.tryAcquire(`new/${number}`).then(unlock)
  }),
  besideNames('try-denied', ({ space, size }) => {
    return (number) => space.tryAcquire(`held/${number % size}`)
  }),
  besideReaders('try-denied-shared', ({ space }) => {
    return () => space.tryAcquire('it')
  }),
  besideReaders('convert', async ({ space, held }) => {
    const lock = held.use(await space.acquire('it', { mode: 'NL' }))
    return () => lock.convert('PR').then(() => lock.convert('NL'))
  }),
  sized('value', [8, 1_000], 'bytes', async ({ space, rival, size, held }) => {
    held.use(await rival.acquire('it', { mode: 'NL', useValue: true }))
    const value = bytes.of(new Uint8Array(size))
    return async () => (await space.acquire('it', { useValue: true })).unlock({ value })
  }),
  sized('range', [1, 5_000], 'ranges', async (at) => {
    await hold(at, (step) => at.rival.acquire('it', { range: rangeAt(step) }))
    return (number) => at.space.acquire('it', { range: rangeAt(number % at.size, 5) }).then(unlock)
  }),
  sized('child', [1, 5_000], 'children', async (at) => {
    const parent = at.held.use(await at.space.acquire('it', { mode: 'CR' }))
    await hold(at, (number) => at.space.acquire(`held/${number}`, { parent }))
    return (number) => at.space.acquire(`new/${number}`, { parent }).then(unlock)
  }),
  sized('acquireAll', [2, 200, 2_000], 'names', ({ space, size }) => {
    const names = Array.from({ length: size }, (_, at) => `name/${at}`)
    return () => acquireAll(space, names).then(unlock)
  }),
  // A program keeps at most 1,000 locks.
  sized('keep', [1, 900, 3_000], 'names', async ({ space, size }) => {
    const use: Step = (at) => space.acquire(`name/${at % size}`, { keep: true }).then(unlock)
    await times(size, use)
    return use
  }),
  besideReaders('rw-read', ({ space }) => {
    const lock = readWriteLock(space, 'it')
    return () => lock.read(nothing)
  }),
  besideNames('rw-write-read', ({ space, rival }) => {
    const [ours, theirs] = [readWriteLock(space, 'it'), readWriteLock(rival, 'it')]
    return () => ours.write(nothing).then(() => theirs.read(nothing))
  }),
  sized('cache-hit', [1, 900, 3_000], 'caches', async ({ space, size, held }) => {
    const caches = await times(size, async (at) => lockedCache(space, `key/${at}`, STORE))
    const read: Step = async (number) => caches[number % size]?.read(nothing)
    await hold({ size, held }, (at) => read(at).then(() => caches[at] as AsyncDisposable))
    return read
  }),
  besideNames('cache-miss', ({ space }) => async (number) => {
    await using cache = lockedCache(space, `key/${number}`, STORE)
    await cache.read(nothing)
  }),
  besideNames('cache-hand-off', ({ space, rival, held }) => {
    const caches = [space, rival].map((one) => held.use(lockedCache(one, 'it', STORE)))
    return async (number) => caches[number % 2]?.write(nothing)
  }),
  besideSlots('semaphore', (it) => () => it.request(nothing)),
  besideSlots('semaphore-inUse', (it) => () => it.inUse()),
  sized('election-lead', [1, 300], 'followers', async (at) => {
    const terms = { mode: 'CR', useValue: true } as const
    await hold(at, () => at.rival.acquire('it', terms))
    return () => leaderElection(at.space, 'it').lead('me', nothing)
  }),
  sized('election-leader', [1, 300], 'rivals', async ({ space, rival, size, held }) => {
    const [began, end] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const term = (): Promise<void> => Promise.resolve(began.resolve()).then(() => end.promise)
    const all = times(size, () => leaderElection(rival, 'it').lead('me', term))
    held.defer(async () => void (await Promise.all([all, end.resolve()])))
    await began.promise
    return () => leaderElection(space, 'it').leader()
  }),
  sized('web-locks', [1, 3_000], 'held', async ({ cluster, space, size, held }) => {
    const [locks, end] = [webLocks(cluster, space.name), Promise.withResolvers<void>()]
    const all: Promise<unknown>[] = []
    const take = (at: number): Promise<void> =>
      new Promise((granted) => {
        all.push(locks.request(`held/${at}`, () => Promise.all([end.promise, granted()])))
      })
    await times(size, take)
    held.defer(async () => void (await Promise.all([...all, end.resolve()])))
    return (number) => locks.request(`new/${number}`, nothing)
  }),
  sized('file-range', [1, 5_000], 'ranges', async ({ cluster, space, size, held }) => {
    const file = held.use(await fileLocks(cluster).open(space.name))
    await times(size, (at) => file.lock({ mode: 'write', start: 10 * at, length: 3 }))
    return async (number) => {
      const range = { start: 10 * (number % size) + 5, length: 3 }
      await file.lock({ mode: 'write', ...range })
      await file.unlock(range)
    }
  }),
  besideNames('file-open', ({ cluster }) => async (number) => {
    await using file = await fileLocks(cluster).open(`new/${number}`)
    await file.lock({ mode: 'write' })
  }),
  besideNames('whoHas', ({ space, size }) => {
    return (number) => space.whoHas(`held/${number % size}`)
  }),
  besideReaders('whoHas-shared', ({ space }) => {
    return () => space.whoHas('it')
  }),
  besideReaders('list', ({ cluster, space }) => {
    const filter = { resource: { space: space.name, name: 'it' } }
    return async () => {
      for await (const _ of cluster.locks({ filter }));
    }
  }),
  onTable('fencedRow', (...terms) => fencedRow(...terms).write({ total: 1 })),
  onTable('sql-update', (client, _, { id }) =>
    client.query('update it set total = 1 where id = $1', [id]),
  ),
  sized('persistent', [1, 1_500], 'held', async (at) => {
    await hold(at, (number) => at.rival.acquire(`held/${number}`, { persistent: true }))
    return (number) => at.space.acquire(`new/${number}`, { persistent: true }).then(unlock)
  }),
  sized('persistent-range', [1, 1_500], 'ranges', async (at) => {
    const take = (space: Lockspace, range: Range): Promise<Lock> =>
      space.acquire('it', { range, persistent: true })
    await hold(at, (step) => take(at.rival, rangeAt(step)))
    return (number) => take(at.space, rangeAt(number % at.size, 5)).then(unlock)
  }),
  sized('handOver', [1, 1_500], 'tickets', async ({ space, rival, size, held }) => {
    const give = async (name: string): Promise<string> => handOver(await space.acquire(name), HOUR)
    const tickets = await times(size, (number) => give(`held/${number}`))
    const take = (ticket = ''): Promise<void> => redeem(rival, ticket).then(unlock)
    held.defer(async () => void (await times(size, (at) => take(tickets[at]))))
    return (number) => give(`new/${number}`).then(take)
  }),
  besideMarkers('runOnce-first', ({ space }) => {
    return (number) => runOnce(space, `new/${number}`, { tick: 'first' }, nothing)
  }),
  besideMarkers('runOnce-ran', ({ space, size }) => {
    return (number) => runOnce(space, `job/${number % size}`, { tick: 'first' }, nothing)
  }),
  sized('runOnce-next', [1, 110], 'ticks', async ({ space, size }) => {
    const run: Step = (tick) => runOnce(space, 'it', { tick: new Date(tick) }, nothing)
    for (let tick = 1; tick <= size; tick += 1) await run(tick)
    return (number) => run(size + number)
  }),
  onTable('sql-insert', (client, _, __, number) =>
    client.query('insert into it values ($1) on conflict do nothing', [-number]),
  ),
]
