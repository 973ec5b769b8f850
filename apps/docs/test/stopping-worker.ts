/** A worker whose job takes until a line comes on standard input. It stops in the way that its arguments name. */
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { onStopSignal } from '@holdfast/client'
import { embed } from '@holdfast/node'
import { sqlite } from '@holdfast/store-sqlite'

const [way, file, library] = process.argv.slice(2)
const cluster = await embed({
  store: sqlite(file),
  listen: { port: 0 },
  quickStart: true,
  timing: 'wan',
  ...(way === 'closeOn' && { closeOn: ['SIGTERM', 'SIGINT'] }),
})
if (way === 'onStopSignal') onStopSignal(() => cluster.close())
if (way === 'once') process.once('SIGTERM', () => cluster.close())
// As Apollo Server does: it stops, which takes a while, and then raises the signal again.
if (way === 'raises again') {
  onStopSignal(() => cluster.close())
  process.once('SIGINT', async () => {
    await delay(1_100)
    process.kill(process.pid, 'SIGINT')
    await delay(100)
    console.log('raised')
  })
}
// It loads signal-exit, which ends the process when it finds no other listener.
if (library) await import(library)

await cluster.lockspace('jobs').request('job', async (lock) => {
  lock.signal.onabort = () => console.log('asked')
  console.log('began')
  await once(process.stdin, 'data')
  process.stdin.destroy()
  console.log(lock.held ? 'done' : 'lost')
})
