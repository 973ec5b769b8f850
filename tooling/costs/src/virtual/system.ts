/** Replaces all that makes two runs differ. It changes only modules of Node.js, so it knows nothing of the product. */
import crypto from 'node:crypto'
import fs from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import realNet from 'node:net'
import os from 'node:os'
import { PerformanceObserver } from 'node:perf_hooks'
import realTimers from 'node:timers'
import timerPromises from 'node:timers/promises'
import realThreads from 'node:worker_threads'
import { currentThread, now } from './event-loop.ts'
import { net, resetNetwork } from './network.ts'
import { threads } from './threads.ts'
import { delay, timeoutSignal, timers } from './timers.ts'

const START = Date.UTC(2027, 0)
/** Linux gives fractions of a second, and the product probes for them. */
const UPTIME_MS = 1_000_000.5

const draws = new Map<string | undefined, number>()

/** Begins a group of scenarios with new random draws and an empty network. The product's modules keep their state. */
export function resetSystem(): void {
  draws.clear()
  resetNetwork()
}

/** Call this before the first import of the product. It lasts for the life of the process. */
export function replaceSystem(): void {
  replaceClocks()
  replaceRandomness()
  Object.assign(realNet, net)
  Object.assign(realThreads, threads)
  // Other ways to the network, such as HTTP and TLS, must not reach a real node.
  Object.assign(realNet.Socket.prototype, { connect: refuse })
  Object.assign(realNet.Server.prototype, { listen: refuse })
  // A node would publish its token for real programs, and the disk answers in real time.
  for (const [name, value] of Object.entries(fs))
    if (typeof value === 'function') Object.assign(fs, { [name]: noSuchFile })
  // A node looks at its heap after each garbage collection.
  Object.assign(PerformanceObserver.prototype, { observe: () => undefined })
  for (const name of Object.keys(process.env))
    if (name.startsWith('HOLDFAST_')) delete process.env[name]
  syncBuiltinESMExports()
}

function refuse(): never {
  throw new Error('only tcp:// is simulated')
}

function noSuchFile(): Promise<never> {
  return Promise.reject(Object.assign(new Error('no disk is simulated'), { code: 'ENOENT' }))
}

function replaceClocks(): void {
  Object.assign(globalThis, timers)
  Object.assign(realTimers, timers)
  Object.assign(timerPromises, { setTimeout: delay })
  AbortSignal.timeout = timeoutSignal
  Object.getPrototypeOf(performance).now = now
  Date.now = () => START + now()
  process.hrtime.bigint = () => BigInt(now()) * 1_000_000n
  process.uptime = () => now() / 1_000
  os.uptime = () => (UPTIME_MS + now()) / 1_000
}

/** Each process has its own sequence, so a further draw in one changes nothing in the others. */
function replaceRandomness(): void {
  const randomBytes = (outputLength: number): Buffer => {
    const name = currentThread.getStore()?.process
    const draw = (draws.get(name) ?? 0) + 1
    draws.set(name, draw)
    return crypto.createHash('shake256', { outputLength }).update(`${name} ${draw}`).digest()
  }
  const random = (): number => randomBytes(6).readUIntBE(0, 6) / 2 ** 48
  const randomInt = (from: number, to?: number): number =>
    to === undefined ? randomInt(0, from) : from + Math.floor(random() * (to - from))
  Object.assign(crypto, { randomBytes, randomInt })
  Math.random = random
}
