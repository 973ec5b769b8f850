/**
 * A low-level session for tools. It sends lock engine calls unchanged, and returns every event. It never
 * reconnects, and keeps no lock state. Applications should use a `Cluster`.
 *
 * The session sends its own pings. It withholds a grant while its lease is not valid, and reports a lost lock
 * before the cluster can grant it again.
 */

import {
  CLIENT_LIMITS,
  type SessionCall,
  type SessionEvent,
  type SessionOutput,
} from '@holdfast/session'
import {
  type AskedOfLock,
  createRoutedSession,
  type Opened,
  type OwnCall,
  type SessionEnd,
  type SessionPort,
} from '@holdfast/session/internal'
import { queueMicrotask } from '@holdfast/transport/timers'
import { type SessionClock, systemClock } from '../base/guarded-clock.ts'
import type { ClusterOptions } from './cluster-options.ts'
import { SessionDriver } from './session-driver.ts'

/** The calls that a tool can make. The session makes the others itself. */
export type RawCall = Exclude<SessionCall, OwnCall | { kind: 'save' | 'reserve' | 'unreserve' }>

/** A call before its number is known. */
export type NumberlessCall = RawCall extends infer Call
  ? Call extends RawCall
    ? Omit<Call, 'call'>
    : never
  : never

/** The events that a tool receives. `onEnd` reports the end of the session. There is no failover. */
export type RawEvent = Exclude<
  SessionEvent,
  {
    kind:
      | 'opened'
      | 'pong'
      | 'closed'
      | 'failing-over'
      | 'revoking'
      | 'saved'
      | 'reserved'
      | 'queued'
      | 'attached'
      | 'replay'
      | 'resumed'
      | 'registered'
      | 'route-lost'
      | 'reopened'
      | 'staying'
      | 'failed-over'
  }
>

/** How a tool opens a session, and its event callbacks. */
export interface RawSessionOptions {
  /** Opens a port to a node. `createPortOpener` makes such a function. Called once. */
  readonly openPort: ClusterOptions['openPort']
  /** Receives each event in order, as soon as the tool may rely on it. */
  readonly onEvent: (event: RawEvent) => void
  /**
   * Called at the end of the session. Before that, each held lock has had the event `lost`, and each pending
   * call on a lock has ended as `lost`. Calls that name no lock get no answer.
   */
  readonly onEnd: (end: SessionEnd) => void
  /** The name of the tool in lists of sessions and locks. Default: that of its service or script. */
  readonly name?: string
  /** Aborts the attempt to open the session. It does not end an open session. */
  readonly signal?: AbortSignal
  /** Default: the clocks of this machine. */
  readonly clock?: SessionClock
}

/** An open session of a tool. */
export interface RawSession {
  readonly opened: Opened
  /** The reason for its end; `undefined` while it is open. */
  readonly ended: SessionEnd | undefined
  /**
   * Sends the call, and returns its number. No event comes before `send` returns. The caller chooses the number
   * of a lock: whole, above 0, and never used before in the session. After the end of the session a call on a
   * lock ends as `lost`.
   */
  send(call: NumberlessCall): number
  /** Ends the session and frees its locks. `onEnd` then gets the reason `asked`. Idempotent. */
  close(): void
}

/**
 * Opens a session. Resolves when the node has answered the first ping. Rejects with the error of `openPort`, or
 * with `SessionClosedError` when the session ended before that answer. `onEnd` is not called in that case.
 */
export async function openRawSession(options: RawSessionOptions): Promise<RawSession> {
  const port = await options.openPort(options.signal)
  const session = new ToolSession(port, options)
  await session.begin()
  return session
}

class ToolSession extends SessionDriver implements RawSession {
  readonly #options: RawSessionOptions
  /** Events that came during `send`. The tool gets them after it has the number of its call. */
  #early: SessionOutput[] | undefined

  constructor(port: SessionPort, options: RawSessionOptions) {
    const { name, clock = systemClock() } = options
    super({ port, limits: CLIENT_LIMITS, clock, name, create: createRoutedSession })
    this.#options = options
  }

  send(numberless: NumberlessCall): number {
    const call = { ...numberless, call: this.machine.nextNumber() } as RawCall
    const early: SessionOutput[] = []
    this.#early = early
    this.putCall({ kind: 'call', call } as AskedOfLock)
    this.#early = undefined
    if (early.length > 0) {
      queueMicrotask(() => {
        for (const output of early) this.#deliver(output)
      })
    }
    return call.call
  }

  protected override execute(output: SessionOutput): void {
    super.execute(output)
    this.#deliver(output)
  }

  #deliver(output: SessionOutput): void {
    if (this.#early?.push(output)) return
    const event = eventOf(output)
    if (event !== undefined) this.#options.onEvent(event)
    // If the session was never open, `begin` reports its end.
    else if (output.kind === 'ended' && this.machine.opened) this.#options.onEnd(output.end)
  }
}

/** The completion already reports an unlock, and a tool ignores backpressure (`room`). */
function eventOf(output: SessionOutput): RawEvent | undefined {
  const { kind } = output
  if (kind === 'completed') return output.completion
  // No `RawCall` is answered by `saved` or `reserved`.
  if (kind === 'answered') return output.answer as RawEvent | undefined
  if (kind === 'blocking') {
    const { listener: _, ...event } = output
    return event
  }
  if (kind === 'lost') return { kind, lock: output.lock }
  if (kind === 'recovery') return output.recovery
  return kind === 'leaving' ? output : undefined
}
