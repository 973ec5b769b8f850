/** Watches one session from another thread, and keeps it alive while its program blocks. */

import { type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import type { Instant, Millis } from '@holdfast/primitives'
import { clearTimeout, setTimeout, sharedNow } from '@holdfast/transport/timers'
import type { KeepaliveDriver } from './keepalive-driver.ts'
import { HAS_LOCKS, type ToThread, type Watched, type WatchRequest } from './thread-messages.ts'

/** A program that runs pings at least so often, as a fraction of its base lease, unless its lease has slack. */
const PING_PART = 1 / 5
/** Its timer may be late, and after a pause of the process both threads wake at once. */
const LATE_MS: Millis = 50
const POLL_MS: Millis = 100
/** No session outlasts this time without a renewal. */
const LEASE_MS_MAX: Millis = 10_000

/** Returns `undefined` if the thread cannot begin yet. */
export type StartDriver = (watched: Watched) => KeepaliveDriver | undefined

/** Starts a `KeepaliveDriver` when the program has been silent for too long, and stops it afterwards. */
export class Watch implements Watched {
  readonly request: WatchRequest
  readonly known: ToThread = {}
  reportedUntil: Instant = -Infinity
  readonly #startDriver: StartDriver
  #leadMs: Millis = 0
  #driver: KeepaliveDriver | undefined
  #renewedAt: Instant = -Infinity
  #isSuspected = false
  #timer: NodeJS.Timeout | undefined

  constructor(request: WatchRequest, startDriver: StartDriver) {
    this.request = request
    this.#startDriver = startDriver
    request.port.on('message', (message: ToThread) => this.#take(message))
    request.port.once('close', () => this.close())
    this.#lookIn(LATE_MS)
  }

  /** The program relies on the session no more. */
  close(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#driver?.end('close')
  }

  now(): Instant {
    return sharedNow() + this.#leadMs
  }

  catchUp(): void {
    const port = this.request.port as MessagePort
    const next = (): ToThread | undefined => receiveMessageOnPort(port)?.message
    for (let message = next(); message !== undefined; message = next()) this.#take(message)
  }

  #take(message: ToThread): void {
    const phase = this.known.published?.state.phase
    Object.assign(this.known, message)
    this.#leadMs = Math.max(this.#leadMs, (message.published?.shared ?? 0) - sharedNow())
    // A failover leaves less time than the thread has planned for.
    if (this.#timer !== undefined && phase !== this.known.published?.state.phase)
      this.#lookIn(LATE_MS)
  }

  #lookIn(ms: Millis): void {
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => this.#look(), ms)
  }

  /**
   * How long the program may be silent. While its lease has slack, the thread waits for a whole base lease: a program that
   * is merely late must not cause a dial, and no recovery waits for the session any sooner.
   */
  get #patienceMs(): Millis {
    const { published } = this.known
    const baseMs = published?.state.lastGrant?.authorityMs ?? Infinity
    const shortMs = Math.min(this.request.limits.pingMsMax, baseMs * PING_PART)
    const slackMs = (published?.slackUntil ?? -Infinity) - (this.request.turnAt[0] as Instant)
    return Math.max(shortMs, Math.min(baseMs, slackMs)) + LATE_MS
  }

  #look(): void {
    const { turnAt, words, mayBlockMs } = this.request
    const silentMs = this.now() - (turnAt[0] as Instant)
    const dueInMs = this.#patienceMs - silentMs
    const isWanted = Atomics.load(words, HAS_LOCKS) > 0 || this.known.published?.state.isWatched
    const isBlocked = dueInMs <= 0 && isWanted === true
    this.#renewedAt = this.#driver?.renewedAt ?? this.#renewedAt
    if (silentMs > mayBlockMs || this.#driver?.isNeeded(isBlocked) === false) this.#stop()
    const mayBeAlive = Math.min(silentMs, this.now() - this.#renewedAt) < LEASE_MS_MAX
    const isDue = isBlocked && silentMs <= mayBlockMs && mayBeAlive && this.#driver === undefined
    if (isDue && this.#isSuspected) {
      this.catchUp()
      this.#driver = this.#startDriver(this)
    }
    this.#isSuspected = isDue
    const idleMs = this.#driver === undefined && dueInMs > 0 ? Math.max(dueInMs, LATE_MS) : POLL_MS
    // The slack may end before the next turn.
    this.#lookIn(isDue ? LATE_MS : Math.min(idleMs, 2 * this.request.limits.pingMsMax))
  }

  #stop(): void {
    this.#driver?.end('stop')
    this.reportedUntil = this.#driver?.reportedUntil ?? this.reportedUntil
    this.#driver = undefined
  }
}
