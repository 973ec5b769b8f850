/** A worker whose job takes until a line comes on standard input. It stops in the way that its arguments name. */
import { once } from 'node:events'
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
// It loads signal-exit, which ends the process when it finds no other listener.
if (library) await import(library)

await cluster.lockspace('jobs').request('job', async (lock) => {
  lock.signal.onabort = () => console.log('asked')
  console.log('began')
  await once(process.stdin, 'data')
  process.stdin.destroy()
  console.log(lock.held ? 'done' : 'lost')
})
