/** Drives a `FailoverManager` without a session machine, so that a test makes each call and ping itself. */

import { OWN_CALL } from '../src/connection/types.ts'
import { FailoverManager } from '../src/failover/failover.ts'
import { withoutNoted } from '../src/ledger/completions.ts'

export function createLastingSession(options) {
  return new FailoverDriver(options)
}

class FailoverDriver {
  readonly #put = (output) => void this.#outputs.push(output)
  readonly #failover: FailoverManager
  readonly #outputs = []
  /**
   * A replay must name every lock that its `confirm` has counted, so these wait until the failover is
   * complete.
   */
  readonly #givenUp = []
  #isOver = false

  constructor({ secret, lasts = true, ...options }) {
    this.#failover = new FailoverManager(
      { ...options, offer: { secret, lasts } },
      {
        put: this.#put,
        emit: () => undefined,
        nextNumber: () => OWN_CALL,
        handleEvent: (event, now) => this.#handleEvent(event, now),
        ping: (now) => this.#failover.ping(OWN_CALL, now),
        onNews: (update) => this.#put({ kind: 'news', news: update }),
        onBroken: (reason) => this.#end(reason),
      },
    )
  }

  handle(input, now) {
    const failover = this.#failover
    if (input.kind === 'close') this.#end(undefined)
    else if (input.kind !== 'call') failover.take(input, now)
    else if (!this.#isOver) this.#onCall(input.call, now)
    for (const call of failover.isServing ? this.#givenUp.splice(0) : []) {
      failover.ledger.revokeLocks(new Set(call.locks), '')
      for (const lock of call.locks) failover.ledger.letGo(lock)
      failover.conn.send(call)
    }
    failover.flush(now)
  }

  #onCall(call, now) {
    this.#failover.begin(call.kind === 'introduce' ? call : undefined)
    if (call.kind === 'close') this.#end(undefined, call.isLoss)
    else if (call.kind === 'give-up') this.#givenUp.push(call)
    else if (call.kind === 'ping') {
      this.#failover.ping(call.call, now, call.tasks && { tasks: call.tasks })
      this.#failover.take({ kind: 'tick' }, now)
    } else if ('lock' in call && this.#givenUp.some(({ locks }) => locks.includes(call.lock))) {
      // The `give-up` would silently drop this later call, but the program is waiting for its answer.
      const { call: number, lock } = call
      const event = { kind: 'completion', call: number, lock, outcome: 'lost' } as const
      this.#put({ kind: 'event', event })
    } else if (call.kind !== 'introduce') this.#failover.call({ kind: 'call', call }, now)
  }

  /**
   * Leases travel as updates and are stripped from pongs, so that a blocked program cannot violate C2 by
   * reading an earlier node's pong.
   */
  #handleEvent(event, now) {
    this.#failover.ledger.onEvent(event, now)
    if (event.kind === 'completion') this.#put({ kind: 'event', event: withoutNoted(event) })
    else if (event.kind !== 'pong') this.#put({ kind: 'event', event })
    else if (event.call !== OWN_CALL) {
      const { extendedMs: _, offeredMs: __, ...pong } = event
      this.#put({ kind: 'event', event: { ...pong, authorityMs: 0 } })
    }
  }

  /**
   * `reason` is absent when the program has ended the session. Only then is `close` sent, which lets the
   * nodes free its locks.
   */
  #end(reason: string | undefined, isLoss = false) {
    if (this.#isOver) return
    this.#isOver = true
    if (reason === undefined) this.#failover.sendLastCalls()
    this.#failover.end({ close: reason === undefined, isLoss })
    if (reason !== undefined) this.#put({ kind: 'ended', reason })
  }

  drain(): readonly LastingOutput[] {
    return this.#outputs.splice(0)
  }

  deadline() {
    return this.#failover.deadline()
  }
}
