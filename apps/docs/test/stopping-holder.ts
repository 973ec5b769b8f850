/** Holds a Web Lock for life, and a lock from `acquire` until a line comes on standard input. */
import { once } from 'node:events'
import { connect, onStopSignal } from '@holdfast/client'
import { webLocks } from '@holdfast/client/web-locks'
import { embed } from '@holdfast/node'
import { sqlite } from '@holdfast/store-sqlite'

const [way, place] = process.argv.slice(2)
const node = { store: sqlite(place), listen: { port: 0 }, quickStart: true, timing: 'wan' } as const
// With `outliveMs` a node does not free the locks when it sees that the process has ended.
const cluster = way.includes('connect')
  ? await connect(place.split(','), { outliveMs: Infinity })
  : await embed({ ...node, thread: way !== 'no thread' })
const close = () => cluster.close().then(() => console.log('closed'))
if (way === 'connect, own listener') process.once('SIGTERM', close)
else if (way === 'connect, exits') onStopSignal(() => close().then(() => process.exit()))
else onStopSignal(close)

await new Promise((resolve) => {
  void webLocks(cluster).request('leader', () => new Promise(() => resolve(0)))
})
const lock = await cluster.lockspace('jobs').acquire('job')
console.log('began')
await once(lock.signal, 'abort')
await once(process.stdin, 'data')
process.stdin.destroy()
console.log(lock.held ? 'done' : 'lost')
await lock.unlock()
console.log('unlocked')
