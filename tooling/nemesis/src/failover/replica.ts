/** A replica of a service that embeds its node. It keeps a lock of its own, runs for leader, and takes turns at short locks. */
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { embed } from '@holdfast/node'
import { postgres } from '@holdfast/store-postgres'
import { RecordedLocks } from '../client/recorded-locks.ts'
import { now } from '../history/event.ts'
import { openHistoryWriter } from '../history/history-writer.ts'

export interface ReplicaSettings {
  readonly name: string
  readonly folder: string
  readonly url: string
  readonly outageMs: number
  /** Planted bug: the store has no `timeline`. */
  readonly hidesTimeline: boolean
}

const settings: ReplicaSettings = JSON.parse(String(process.env['NEMESIS_CLIENT']))
const { name: client, folder, url, outageMs, hidesTimeline } = settings
// With a shared temporary directory, nodes could prove each other dead as if they were on one host.
const own = join(folder, client)
mkdirSync(own, { mode: 0o700 })
Object.assign(process.env, { TMPDIR: own, XDG_RUNTIME_DIR: own })

const writeEvent = openHistoryWriter(join(folder, `${client}.jsonl`))
const store = postgres(url)
if (hidesTimeline) Reflect.deleteProperty(store, 'timeline')
const cluster = await embed({
  store,
  name: client,
  listen: { port: 7_459 },
  outageMs,
  closeOn: ['SIGTERM'],
  onEvent: (event) => console.log('%d %j', now(), event),
})

const TURNS: readonly string[] = ['turn-1', 'turn-2', 'turn-3', 'turn-4']
const locks = new RecordedLocks(cluster.lockspace('nemesis'), client, writeEvent)
for (const name of [client, 'leader'])
  void locks.useForEver(name, ({ signal }) => once(signal, 'abort'))
for (const name of TURNS) void locks.useForEver(name, () => delay(100))
process.on('message', () => process.send?.(locks.servedSince(TURNS)))
