/**
 * Performs session failover for a program in another thread. That program keeps its own session state
 * machine, because only it can tell when it has stopped using a lock. To it, this proxy looks like a port
 * that never breaks.
 */
import type { Instant } from '@holdfast/primitives'
import type { Asked } from '../contract/session-types.ts'
import { withoutNoted } from '../ledger/completions.ts'
import type { SessionCall, SessionEvent } from '../model/messages.ts'
import { FailoverManager } from './failover.ts'
import {
  type LastingInput,
  type LastingOptions,
  type LastingOutput,
  type LastingSession,
  OWN_CALL,
} from './types.ts'

/** Creates a session on its first connection. Give it the call `introduce` first, if there is one. */
export function createLastingSession(options: LastingOptions): LastingSession {
  return new FailoverProxy(options)
}

class FailoverProxy implements LastingSession {
  readonly #put = (output: LastingOutput): void => void this.#outputs.push(output)
  readonly #failover: FailoverManager
  readonly #outputs: LastingOutput[] = []
  /**
   * A replay must name every lock that its `confirm` has counted, so these wait until the failover is
   * complete.
   */
  readonly #givenUp: Extract<SessionCall, { readonly kind: 'give-up' }>[] = []
  #isOver = false

  constructor({ secret, lasts = true, ...options }: LastingOptions) {
    this.#failover = new FailoverManager(
      { ...options, offer: { secret, lasts }, hasFixedWindow: true },
      {
        put: this.#put,
        emit: () => undefined,
        handleEvent: (event, now) => this.#handleEvent(event, now),
        ping: (now) => this.#failover.ping(OWN_CALL, now),
        onNews: (update) => this.#put({ kind: 'news', news: update }),
        onBroken: (reason) => this.#end(reason),
      },
    )
  }

  handle(input: LastingInput, now: Instant): void {
    const failover = this.#failover
    if (input.kind === 'close') this.#end(undefined)
    else if (input.kind !== 'call') failover.take(input, now)
    else if (!this.#isOver) this.#onCall(input.call, now)
    for (const call of failover.isServing ? this.#givenUp.splice(0) : []) {
      failover.ledger.revokeLocks(new Set(call.locks), '')
      failover.conn.send(call)
    }
    failover.flush(now)
  }

  #onCall(call: SessionCall, now: Instant): void {
    this.#failover.begin(call.kind === 'introduce' ? call : undefined)
    if (call.kind === 'close') this.#end(undefined, call.isLoss)
    else if (call.kind === 'give-up') this.#givenUp.push(call)
    else if (call.kind === 'ping') {
      this.#failover.ping(call.call, now, false, call.tasks)
      this.#failover.take({ kind: 'tick' }, now)
    } else if ('lock' in call && this.#givenUp.some(({ locks }) => locks.includes(call.lock))) {
      // The `give-up` would silently drop this later call, but the program is waiting for its answer.
      const { call: number, lock } = call
      const event = { kind: 'completion', call: number, lock, outcome: 'lost' } as const
      this.#put({ kind: 'event', event })
    } else if (call.kind !== 'introduce') this.#failover.call({ kind: 'call', call } as Asked, now)
  }

  /**
   * Leases travel as updates and are stripped from pongs, so that a blocked program cannot violate C2 by
   * reading an earlier node's pong.
   */
  #handleEvent(event: SessionEvent, now: Instant): void {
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
  #end(reason: string | undefined, isLoss = false): void {
    if (this.#isOver) return
    this.#isOver = true
    if (reason === undefined) this.#failover.sendLastCalls()
    this.#failover.end({ close: reason === undefined, isLoss })
    if (reason !== undefined) this.#put({ kind: 'ended', reason })
  }

  drain(): readonly LastingOutput[] {
    return this.#outputs.splice(0)
  }

  deadline(): Instant | undefined {
    return this.#failover.deadline()
  }
}
