/** One replica of a service that embeds its node. It keeps one lock, and takes turns with the others on a second one. */
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { createNode } from '@holdfast/node'
import { etcd } from '@holdfast/store-etcd'
import { postgres } from '@holdfast/store-postgres'

const { url, keeps, leads, isHeldBack, ...options } = JSON.parse(process.argv[2])
/** All processes of a machine share this clock. */
const now = (): number => Number(process.hrtime.bigint()) / 1e6
const say = (kind: string, more = {}) =>
  process.stdout.write(`${JSON.stringify({ kind, at: now(), ...more })}\n`)
process.stdin.on('end', () => process.exit()).resume()
say('loaded')
if (isHeldBack) await once(process.stdin, 'data')

const node = await createNode({
  store: url.startsWith('etcd') ? etcd(url) : postgres(url),
  listen: { host: '127.0.0.1', port: 0 },
  ...options,
  onEvent: (event) => event.kind === 'membership' && say('fact', { fact: event.fact }),
})
const cluster = await node.connect()
const locks = cluster.lockspace('trial')
let isStopping = false
process.once('SIGTERM', async () => {
  isStopping = true
  await cluster.close()
  await node.leave()
  process.exit()
})

const patient = { timeoutMs: 600_000 }
/** Holds one lock for as long as it can, and so shows a lease that outlasts its cluster. */
async function lead(): Promise<void> {
  while (!isStopping) {
    const lock = await locks.acquire('leader', patient).catch(() => delay(200))
    for (let at = now(); lock?.held; at = now()) {
      say('leads', { at, token: String(lock.token), pid: process.pid })
      await delay(20)
    }
  }
}
if (leads) void lead()
const kept = await locks.acquire(keeps ?? node.name, patient)
say('keeps', { token: String(kept.token) })
kept.signal.addEventListener(
  'abort',
  () => isStopping || say('lost', { error: String(kept.signal.reason) }),
)
while (!isStopping) {
  try {
    await locks.request('turn', patient, async ({ token, signal }) => {
      const from = now()
      await delay(40)
      if (!signal.aborted) say('turn', { from, token: String(token) })
    })
  } catch (error) {
    if (!isStopping) say('failed', { error: String(error) })
    await delay(200)
  }
}
