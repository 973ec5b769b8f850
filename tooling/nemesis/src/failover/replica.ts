/** A replica of a service that embeds its node. It keeps a lock of its own, runs for leader, and takes turns at short locks. */
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { Lock } from '@holdfast/client'
import { embed } from '@holdfast/node'
import { postgres } from '@holdfast/store-postgres'
import { HeldLockRecorder } from '../client/held-lock-recorder.ts'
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
const recorder = new HeldLockRecorder({ client, writeEvent }, false)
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
const grantedAt = new Map<string, number>()
let calls = 0

async function useForEver(name: string, work: (lock: Lock) => unknown): Promise<never> {
  for (;;) {
    calls += 1
    const call = calls
    writeEvent({ kind: 'asked', at: now(), client, call, name, mode: 'EX' })
    const use = async (lock: Lock): Promise<void> => {
      writeEvent({ kind: 'granted', at: now(), client, call, token: String(lock.token) })
      grantedAt.set(name, now())
      const end = recorder.begin({ lock, call })
      if (recorder.confirm({ lock, call })) await work(lock)
      end()
    }
    const outcome = await cluster
      .lockspace('nemesis')
      .request(name, use)
      .then(
        () => ({}),
        (error) => ({ failure: String(error) }),
      )
    writeEvent({ kind: 'ended', at: now(), client, call, ...outcome })
    await delay(50)
  }
}

for (const name of [client, 'leader']) void useForEver(name, ({ signal }) => once(signal, 'abort'))
for (const name of TURNS) void useForEver(name, () => delay(100))
// Replies with the oldest of the short locks' latest grant times: each has been granted since then.
process.on('message', () =>
  process.send?.(Math.min(...TURNS.map((name) => grantedAt.get(name) ?? 0))),
)
