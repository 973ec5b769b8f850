/** A program that takes a lock, blocks its event loop, and tells what it then knows of the lock. */
import { setTimeout as delay } from 'node:timers/promises'
import { connect, LockLostError } from '@holdfast/client'

/** What the program is given, as JSON. */
export interface BlockingOrder {
  readonly address: string
  readonly token: string
  /** The name of the lock. */
  readonly name: string
  readonly mayBlockMs?: number
  readonly blockMs: number
}

/** What the program writes after the block. */
export interface BlockingReport {
  /** In the turn that blocked, before any message was read. */
  readonly held: boolean
  /** A moment later. */
  readonly heldLater: boolean
  /** The wall-clock time at the end of the block. */
  readonly at: number
  readonly reason?: string
  readonly message?: string
}

const order = JSON.parse(process.argv[2] ?? '') as BlockingOrder
const { address, token, name, mayBlockMs, blockMs } = order
const cluster = await connect(address, { token, mayBlockMs, name })
const lock = await cluster.lockspace('s').acquire(name)
process.stdout.write('"blocked"\n')

const never = new Int32Array(new SharedArrayBuffer(4))
const until = performance.now() + blockMs
// It looks at its lock all the time, and that is no keepalive.
while (performance.now() < until && lock.held) Atomics.wait(never, 0, 0, 50)
const [at, held] = [Date.now(), lock.held]
await delay(300)
const lost: unknown = lock.signal.reason
const report: BlockingReport = {
  held,
  at,
  heldLater: lock.held,
  ...(LockLostError.is(lost) ? { reason: lost.reason, message: lost.message } : {}),
}
process.stdout.write(`${JSON.stringify(report)}\n`)
// The program ends by itself.
await cluster.close()
