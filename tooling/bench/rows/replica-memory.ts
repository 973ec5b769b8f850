/** The memory of a replica that embeds its node, run from the built package. */
import { copyFileSync, existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { ServerProcess } from '@holdfast/servers'
import pg from 'pg'
import { ofCells } from '../measure/compare.ts'
import { HERE, ROOT } from '../measure/root.ts'
import { type Finding, type MeasureOptions, NotMeasured, type Row } from '../measure/row.ts'
import { memoryOf } from '../measure/system.ts'
import { startPostgres } from '../peers/postgres.ts'
import { endingBy, serve } from '../peers/server.ts'
import { startChild } from '../sides/start-child.ts'

const THREAD_MIB = 30
const BUILT = pathToFileURL(join(ROOT, 'tooling/publish/dist/holdfast/'))
const EXAMPLES = join(ROOT, 'apps/docs/examples')
const ADVISORY_SERVICE = fileURLToPath(new URL('../sides/advisory-service.mjs', import.meta.url))
const IDLE_MS = 2_000
const REQUESTS = 3_000
const IN_FLIGHT = 8

export const replicaMemoryRows: readonly Row[] = [
  {
    name: 'replica-memory',
    what: `the RSS of the manual's service, idle or after ${REQUESTS} requests`,
    against: 'the same service on advisory locks',
    atMost: 1.4,
    measure: measureServices,
  },
  {
    name: 'thread-memory',
    what: 'the RSS that the worker thread of an embedded node adds, idle or busy',
    against: `${THREAD_MIB} MiB`,
    atMost: 1,
    measure: measureThreadMemory,
  },
]

function assertBuilt(): void {
  if (!existsSync(new URL('library/node.js', BUILT)))
    throw new NotMeasured('the package is not built: run `pnpm tarballs FOLDER`')
}

/** In bytes. */
type Memory = Readonly<Record<'rss' | 'pss', number>>

async function measureServices(): Promise<Finding> {
  assertBuilt()
  const ours = await memoryOfService(join(EXAMPLES, 'service.mjs'))
  const theirs = await memoryOfService(ADVISORY_SERVICE)
  const inMiB = (bytes: number): number => Math.round(bytes / 2 ** 20)
  const cell = ({ rss, pss }: Memory): string => `${inMiB(rss)} MiB (PSS ${inMiB(pss)})`
  return ofCells(Math.max(ours.idle.rss / theirs.idle.rss, ours.busy.rss / theirs.busy.rss), {
    Holdfast: `${cell(ours.idle)} idle, ${cell(ours.busy)} busy`,
    baseline: `${cell(theirs.idle)} idle, ${cell(theirs.busy)} busy`,
  })
}

/** Runs one replica on a new database, as a user would: without flags, and beside the packages that it imports. */
async function memoryOfService(file: string): Promise<Record<'idle' | 'busy', Memory>> {
  await using database = await startPostgres()
  const url = `postgres://postgres@127.0.0.1:${database.port}/postgres`
  const admin = new pg.Client(url)
  await admin.connect()
  await admin.query(readFileSync(join(EXAMPLES, 'service.sql'), 'utf8'))
  await admin.end()
  await using service = await serve((cwd, port) => {
    mkdirSync(join(cwd, 'node_modules'))
    symlinkSync(ROOT, join(cwd, 'node_modules/holdfast'))
    symlinkSync(join(HERE, 'tooling/bench/node_modules/pg'), join(cwd, 'node_modules/pg'))
    copyFileSync(file, join(cwd, 'service.mjs'))
    const env = { DATABASE_URL: url, PORT: String(port) }
    return new ServerProcess([...endingBy('KILL'), process.execPath, 'service.mjs'], { cwd, env })
  })
  const order = async (number: number): Promise<boolean> => {
    const response = await fetch(`http://127.0.0.1:${service.port}/order/${number}`)
    await response.arrayBuffer()
    return response.ok
  }
  const now = (): Memory => ({ rss: memoryOf([service.pid], 'Rss'), pss: memoryOf([service.pid]) })
  // The first request may time out in the start-up delay of a new cluster.
  await order(0)
  await delay(IDLE_MS)
  const idle = now()
  const lane = async (first: number): Promise<void> => {
    for (let number = first; number < REQUESTS; number += IN_FLIGHT)
      if (!(await order(number))) throw new Error('the service has refused a request')
  }
  await Promise.all(Array.from({ length: IN_FLIGHT }, (_, first) => lane(first)))
  return { idle, busy: now() }
}

async function measureThreadMemory({ forMs }: MeasureOptions): Promise<Finding> {
  assertBuilt()
  await using server = await startPostgres()
  const rssWith = async (thread: boolean): Promise<Record<'idle' | 'busy', number>> => {
    await using replica = startChild(
      'packed-replica',
      BUILT.href,
      server.port,
      `${thread}`,
      forMs / 2,
    )
    return { idle: Number(await replica.receive()), busy: Number(await replica.receive()) }
  }
  const [without, threaded] = [await rssWith(false), await rssWith(true)]
  const [idle, busy] = [threaded.idle - without.idle, threaded.busy - without.busy]
  const detail = `${Math.round(idle)} MiB idle, ${Math.round(busy)} MiB busy`
  return { ratio: Math.max(idle, busy) / THREAD_MIB, detail, cells: { Holdfast: detail } }
}
