/**
 * A service replica. Arguments: the system to measure, PostgreSQL's port, the replica number, the calls in flight,
 * and how many names the replicas share, or 0 for new ones. For each duration that it receives, it runs that long and
 * reports its pairs per second. With a word after the duration it reports its longest pair, and suffers that fault.
 */
import { embed } from '@holdfast/node'
import { postgres } from '@holdfast/store-postgres'
import { onNewNames, type Pair, runLanes } from '../measure/lanes.ts'
import { openPostgresLocks, type PostgresLocks } from '../peers/postgres.ts'
import { receive, report } from './this-side.ts'

const [system = '', ...numbers] = process.argv.slice(2)
const [port = 0, replica = 0, inFlight = 0, shared = 0] = numbers.map(Number)
const FIRST_NAME = replica * 200_000_000
const sharedName = (): number => Math.floor(Math.random() * shared)

const FAULT_AFTER_MS = 1_000
const FAULTS: Readonly<Record<string, () => void>> = {
  killed: () => process.kill(process.pid, 'SIGKILL'),
  frozen: () => process.kill(process.pid, 'SIGSTOP'),
  exits: () => process.exit(),
  blocks: () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5_000),
}

async function embedded(): Promise<Pair> {
  const store = postgres(`postgres://postgres@127.0.0.1:${port}/postgres`)
  const cluster = await embed({
    store,
    listen: { port: 0 },
    quickStart: true,
    thread: system !== 'no-thread',
  })
  await cluster.ready()
  const space = cluster.lockspace('bench')
  if (shared > 0)
    return () => space.request(`order/${sharedName()}`, { timeoutMs: 5_000 }, async () => undefined)
  return onNewNames(async (number) => {
    const lock = await space.acquire(`order/${number}`, { timeoutMs: 5_000 })
    await lock.unlock()
  }, FIRST_NAME)
}

async function advisory(): Promise<Pair> {
  const pool = await Promise.all(Array.from({ length: inFlight }, () => openPostgresLocks(port)))
  let last = FIRST_NAME
  return async (lane) => {
    last += 1
    const [locks, key] = [pool[lane] as PostgresLocks, shared > 0 ? sharedName() : last]
    await locks.lock(key)
    await locks.unlock(key)
  }
}

const pair = await (system === 'postgres' ? advisory() : embedded())
report('ready')
for (;;) {
  const [ms = '', what] = (await receive()).split(' ')
  let longestMs = 0
  const timed: Pair = async (lane) => {
    const from = performance.now()
    await pair(lane)
    longestMs = Math.max(longestMs, performance.now() - from)
  }
  const fault = FAULTS[what ?? '']
  if (fault !== undefined) setTimeout(fault, FAULT_AFTER_MS)
  const { pairsPerSecond } = await runLanes(what ? timed : pair, inFlight, Number(ms))
  report(what ? longestMs : pairsPerSecond)
}
