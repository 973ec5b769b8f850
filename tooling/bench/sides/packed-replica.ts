/**
 * A replica from the built package, because a thread that runs the sources also loads a TypeScript compiler.
 * Arguments: the package's URL, PostgreSQL's port, the option `thread`, and a duration. Reports its RSS in MiB
 * once it can grant, and again after that long under load.
 */
import pg from 'pg'
import { onNewNames, runLanes } from '../measure/lanes.ts'
import { report } from './this-side.ts'

const [built, port, thread, forMs] = process.argv.slice(2)
const { embed }: typeof import('@holdfast/node') = await import(`${built}node.js`)
const { postgres }: typeof import('@holdfast/store-postgres') = await import(
  `${built}store-postgres.js`
)
const cluster = await embed({
  store: postgres(
    new pg.Pool({ connectionString: `postgres://postgres@127.0.0.1:${port}/postgres` }),
  ),
  cluster: `thread-${thread}`,
  thread: thread === 'true',
  listen: { port: 0 },
  quickStart: true,
})
await cluster.ready()
report(process.memoryUsage.rss() / 2 ** 20)
const space = cluster.lockspace('bench')
const pair = onNewNames(async (number) => {
  const lock = await space.acquire(`order/${number}`, { timeoutMs: 5_000 })
  await lock.unlock()
}, 0)
await runLanes(pair, 16, Number(forMs))
report(process.memoryUsage.rss() / 2 ** 20)
