/** Takes a lock without a thread and with one, and then blocks for longer than a lock lasts without the thread. */
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '@holdfast/client'

const address = process.argv[2] ?? ''
const plain = await connect(address)
await plain.lockspace('s').request('a', () => undefined)
await plain.close()

// The clock of a thread that starts now would be this much behind.
await delay(3_000)
const cluster = await connect(address, { mayBlockMs: 60_000 })
const lock = await cluster.lockspace('s').acquire('a')
Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3_500)
process.stdout.write(lock.held ? 'held\n' : `${lock.signal.reason}\n`)
await cluster.close()
