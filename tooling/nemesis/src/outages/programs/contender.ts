/** The Node.js holders and the rival. They use default settings, and print the lines that `../contender.ts` reads. */
import { randomUUID } from 'node:crypto'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { type Cluster, connect, type Lock, LockLostError } from '@holdfast/client'
import { LOCKSPACE } from '../../processes/access-file.ts'

const { NEMESIS_STORE: url } = process.env
const cluster = url === undefined ? await connect() : await embedOn(url)
const space = cluster.lockspace(LOCKSPACE)
const say = (word: string, name: string): void => console.log(word, name, String(Date.now()))

async function embedOn(store: string): Promise<Cluster> {
  const { embed } = await import('@holdfast/node')
  const { postgres } = await import('@holdfast/store-postgres')
  return embed({ store: postgres(store, { table: 'embedded' }) })
}

function block(ms: string): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, Number(ms))
}

function exitOnLoss({ signal }: Lock): void {
  signal.addEventListener('abort', () => {
    // An exit within `close` would leave sessions for which the next event has to wait.
    if (!LockLostError.is(signal.reason) || signal.reason.reason === 'asked') return
    console.error(Date.now(), signal.reason.message)
    process.exit(1)
  })
}

/** `close` does not end a session under such a lock, and the next event would wait for that session. */
function keepUntilStop(lock: Lock): void {
  lock.signal.addEventListener('abort', () => lock.release())
}

function hold(name: string, blockMs = '0'): Promise<void> {
  return space.request(name, async (lock) => {
    exitOnLoss(lock)
    say('held', name)
    block(blockMs)
    for (let at = Date.now(); lock.held && !lock.signal.aborted; at = Date.now()) {
      console.log(`held ${name} ${at}`)
      await delay(50)
    }
  })
}

/** Takes 100 short locks a second, and keeps the first one of each node. Then it holds `name`. */
function beBusy(name: string, nodeCount: string): void {
  const nodes = new Set<unknown>()
  const work = async (): Promise<void> => {
    const lock = await space.acquire(randomUUID())
    exitOnLoss(lock)
    const [node] = lock.handle.session.split('/')
    if (nodes.has(node)) return delay(20).then(() => lock.unlock())
    keepUntilStop(lock)
    if (nodes.add(node).size === Number(nodeCount)) await hold(name)
  }
  setInterval(() => work().catch((error) => console.error(String(error))), 10)
}

async function wait(name: string): Promise<void> {
  const free = await space.tryAcquire(name)
  say('waits', name)
  keepUntilStop(free ?? (await space.acquire(name)))
  say('granted', name)
}

/** So many new names need the directory of every node. */
async function probe(name: string): Promise<void> {
  await Promise.all(Array.from({ length: 30 }, () => space.request(randomUUID(), () => undefined)))
  say('granted', name)
}

process.once('SIGTERM', () => void cluster.close().finally(() => process.exit()))
const commands = { hold, block, busy: beBusy, wait, probe }
for await (const line of createInterface(process.stdin)) {
  const [verb, ...words] = line.split(' ') as [keyof typeof commands, string, string]
  const run: (...args: typeof words) => unknown = commands[verb]
  Promise.resolve(run(...words)).catch(console.error)
}
