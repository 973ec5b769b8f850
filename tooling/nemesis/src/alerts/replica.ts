/** A node, and a program that keeps one lock and takes a new name each second. It notes what the program suffers. */
import assert from 'node:assert'
import { once } from 'node:events'
import { appendFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, connect } from '@holdfast/client'
import { embed } from '@holdfast/node'
import { runDaemon, storeAt } from '@holdfast/node/internal/daemon'
import { readConfiguration } from '@holdfast/node/internal/settings'
import { LOCKSPACE, writeAccessFile } from '../processes/access-file.ts'

export interface ReplicaSettings {
  readonly name: string
  readonly folder: string
  readonly isEmbedded: boolean
  readonly hasBrokenFence: boolean
  /** Those of `holdfast node`, by their keys. */
  readonly flags: Readonly<Record<string, string>>
}

const { name, folder, isEmbedded, hasBrokenFence, flags }: ReplicaSettings = JSON.parse(
  String(process.env['NEMESIS_CLIENT']),
)
const read = readConfiguration({ flags, environment: {} })
assert(read.ok, JSON.stringify(read))
const { settings } = read
const { store, host, tlsCert, tlsKey = '' } = settings
const ca = tlsCert && readFileSync(tlsCert, 'utf8')

async function startEmbedded(): Promise<Cluster> {
  const { peers, peerToken = '', dataDir = '', outageMs = 0 } = settings
  return await embed({
    name: settings.name,
    cluster: settings.cluster,
    ...(store ? { store: await storeAt(store), outageMs } : { peers, peerToken, dataDir }),
    ...(ca && { tls: { ca, cert: ca, key: readFileSync(tlsKey, 'utf8') } }),
    ...(hasBrokenFence && { fence: () => Promise.reject(new Error('the fence is broken')) }),
    listen: { host },
    http: { host: '0.0.0.0' },
    closeOn: ['SIGTERM'],
  })
}

async function startDaemon(): Promise<Cluster> {
  const token = 'the-token-of-the-programs'
  const accessFile = writeAccessFile('/tmp', token)
  void runDaemon({ settings: { ...settings, accessFile }, endWithStdin: false }).then(process.exit)
  const address = ca ? `wss://${host}:7400` : 'ws://127.0.0.1:7400'
  const client = await connect(address, {
    cluster: settings.cluster,
    token,
    patienceMs: 600_000,
    ...(ca && { tls: { ca } }),
  })
  process.once('SIGTERM', () => void client.close())
  return client
}

const space = (await (isEmbedded ? startEmbedded() : startDaemon())).lockspace(LOCKSPACE)
let isStopping = false
process.prependOnceListener('SIGTERM', () => {
  isStopping = true
})

function note(harm: 'lost' | 'failed'): void {
  if (!isStopping) appendFileSync(join(folder, 'harm'), `${harm} ${name}\n`)
}

const own = await space.acquire(name, { timeoutMs: 600_000 })
void once(own.signal, 'abort').then(() => {
  note('lost')
  // A shutdown waits for this.
  own.release()
})
process.on('SIGUSR2', () => {
  for (let count = 0; count < 100; count += 1)
    space.acquire(`${name}/leak/${count}`).catch(() => note('failed'))
})
for (let turn = 0; ; turn += 1) {
  space.request(`${name}/${turn}`, { timeoutMs: 5_000 }, () => delay(5)).catch(() => note('failed'))
  await delay(1_000)
}
