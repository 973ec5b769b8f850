/**
 * The keepalive thread of a process. It only watches, until a program with locks blocks its event loop. Then it keeps
 * that program's sessions alive until the event loop runs again.
 *
 * Invariant: it loads no file during a block, in which the program may remove its installation. The published package
 * has this script as one text, which contains the driver. There the `import` only evaluates it, so an idle thread stays small.
 */

import { type MessagePort, receiveMessageOnPort, workerData } from 'node:worker_threads'
import type { Instant, Millis } from '@holdfast/primitives'
import { clearTimeout, setTimeout, sharedNow } from '@holdfast/transport/timers'
import type { KeepaliveDriver } from './keepalive-driver.ts'
import {
  type LoadRequest,
  SESSIONS_WITH_LOCKS,
  type ToThread,
  type Watched,
  type WatchRequest,
} from './thread-messages.ts'

/** A program that runs pings at least so often, as a fraction of its lease. */
const PING_PART = 1 / 5
/** Its timer may be late, and after a pause of the process both threads wake at once. */
const LATE_MS: Millis = 50
const POLL_MS: Millis = 100
/** No session outlasts this time without a renewal. */
const LEASE_MS_MAX: Millis = 10_000

let Driver: typeof KeepaliveDriver | undefined
/** The program's default CAs, until this thread trusts them. */
let newCas: readonly string[] | undefined

export async function loadDriver(): Promise<void> {
  Driver ??= (await import('./keepalive-driver.ts')).KeepaliveDriver
}

class Watch implements Watched {
  readonly request: WatchRequest
  readonly known: ToThread = {}
  #leadMs: Millis = 0
  #driver: KeepaliveDriver | undefined
  #renewedAt: Instant = -Infinity
  #isSuspected = false
  #timer: NodeJS.Timeout | undefined

  constructor(request: WatchRequest) {
    this.request = request
    request.port.on('message', (message: ToThread) => this.#take(message))
    request.port.once('close', () => {
      clearTimeout(this.#timer)
      this.#driver?.end('close')
    })
    this.#lookIn(LATE_MS)
  }

  now(): Instant {
    return sharedNow() + this.#leadMs
  }

  catchUp(): void {
    const next = (): ToThread | undefined => receiveMessageOnPort(this.request.port)?.message
    for (let message = next(); message !== undefined; message = next()) this.#take(message)
  }

  #take(message: ToThread): void {
    Object.assign(this.known, message)
    this.#leadMs = Math.max(this.#leadMs, (message.published?.shared ?? 0) - sharedNow())
  }

  #lookIn(ms: Millis): void {
    this.#timer = setTimeout(() => this.#look(), ms)
  }

  #look(): void {
    const { turnAt, ofProgram, limits, mayBlockMs } = this.request
    const leaseMs = this.known.published?.state.lastGrant?.authorityMs ?? Infinity
    const silentMs = this.now() - (turnAt[0] as Instant)
    const dueInMs = Math.min(limits.pingMsMax, leaseMs * PING_PART) + LATE_MS - silentMs
    const isBlocked = dueInMs <= 0 && Atomics.load(ofProgram, SESSIONS_WITH_LOCKS) > 0
    this.#renewedAt = this.#driver?.renewedAt ?? this.#renewedAt
    if (silentMs > mayBlockMs || this.#driver?.isNeeded(isBlocked) === false) this.#stop()
    const mayBeAlive = Math.min(silentMs, this.now() - this.#renewedAt) < LEASE_MS_MAX
    const isDue = isBlocked && silentMs <= mayBlockMs && mayBeAlive && this.#driver === undefined
    if (isDue && this.#isSuspected) this.#start()
    this.#isSuspected = isDue
    const idleMs = this.#driver === undefined && dueInMs > 0 ? Math.max(dueInMs, LATE_MS) : POLL_MS
    this.#lookIn(isDue ? LATE_MS : idleMs)
  }

  #start(): void {
    this.catchUp()
    const { published, nodes } = this.known
    if (Driver === undefined) return void loadDriver()
    if (newCas) Driver.trustCas(newCas)
    newCas = undefined
    if (published && nodes) this.#driver = Driver.renew(this, published, nodes)
  }

  #stop(): void {
    this.#driver?.end('stop')
    this.#driver = undefined
  }
}

async function load({ transport, port }: LoadRequest): Promise<void> {
  await loadDriver()
  // The program's own dial reports a module that cannot be loaded.
  await Driver?.loadTransport(transport).catch(() => undefined)
  port.close()
}

type Request = WatchRequest | LoadRequest | { readonly cas: readonly string[] }

const requests: MessagePort = workerData
requests.on('message', (request: Request) => {
  if ('cas' in request) newCas = request.cas
  else if ('transport' in request) void load(request)
  else new Watch(request)
})
