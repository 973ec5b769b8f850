/**
 * A node for tests: the real lock engine as a single-node cluster, behind in-process ports. It has no lease
 * that could expire, so a slow test or a breakpoint loses no lock.
 */

import { createLockEngine, type EngineInput } from '@holdfast/lock-engine'
import type { EngineCall } from '@holdfast/lock-engine/internal'
import { earliestOf, type Instant } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import {
  type LockReport,
  type NodeStatus,
  type Program,
  REVOKED_MAX,
  refusalOf,
  type SessionPort,
  type SessionPortEvents,
  type SessionReport,
} from '@holdfast/session/internal'
import { performance, queueMicrotask, setImmediate } from '@holdfast/transport/timers'
import { createAlarm } from '../base/waiting.ts'
import { RisingTokens } from './rising-tokens.ts'
import { TestReservations } from './test-reservations.ts'
import { CallTimeouts, waitAsProgram } from './timeouts.ts'

const NODE = 'test'
/** The sessions' clock is frozen, so any duration will do. */
const LEASE_MS = 60_000
/**
 * Events are delivered in microtasks, so that fake timers need no real time. This cap keeps a polling program
 * from starving the event loop.
 */
const DELIVERIES_MAX = 1_000

const STATUS: NodeStatus = {
  node: NODE,
  state: 'member',
  epoch: 1,
  active: true,
  members: [{ node: NODE, id: 1, joined: 1, address: 'this process', votes: 1, state: 'member' }],
}

interface Connection {
  readonly events: SessionPortEvents
  readonly limits: CallTimeouts
  /** Each stops a timer that must not outlast the program. */
  readonly timers: (() => void)[]
}

export class TestNode {
  readonly #engine = createLockEngine()
  readonly #reservations = new TestReservations(this.#engine)
  readonly #tokens = new RisingTokens()
  readonly #connections = new Map<number, Connection>()
  /** The programs of all sessions so far, because orphans name theirs. */
  readonly #programs = new Map<number, Program>()
  readonly #outbox: [session: number, SessionEvent][] = []
  /** How often events went out since the last turn of the event loop. */
  #deliveries = 0
  #sessions = 0
  readonly #alarm = createAlarm(
    () => performance.now(),
    () => this.#put({ kind: 'tick' }),
  )

  constructor() {
    const now = performance.now()
    const members = [{ id: 1, name: NODE, joined: 1, eligible: true, weight: 1 }]
    this.#engine.install({ epoch: 1, lastActive: 0, self: 1, members, notes: [] }, now)
    this.#engine.resume()
    this.#engine.activate(now)
    this.#engine.open(now)
  }

  openPort(): SessionPort {
    this.#sessions += 1
    const session = this.#sessions
    const limits = new CallTimeouts((call) => this.#put({ kind: 'call', session, call }))
    this.#put({ kind: 'session-opened', session, label: `session ${session}` })
    return {
      receive: (events) => {
        this.#connections.set(session, { events, limits, timers: [] })
        const name = `${NODE}/${session}`
        this.#emit(session, { kind: 'opened', session: name, leaseMs: LEASE_MS, node: NODE })
      },
      send: (call) => this.#take(session, limits.begin(call)),
      close: () => this.#end(session),
    }
  }

  /** Revokes locks, as an operator does. The engine frees them at `free`, or once the program has given them up. */
  revoke(session: number, locks: readonly number[]): void {
    for (let from = 0; from < locks.length; from += REVOKED_MAX) {
      const some = locks.slice(from, from + REVOKED_MAX)
      this.#emit(session, { kind: 'revoking', locks: some, detail: 'taken by the test' })
    }
  }

  free(session: number, locks: readonly number[]): void {
    this.#put({ kind: 'locks-revoked', session, locks })
  }

  #take(session: number, call: SessionCall): void {
    if (call.kind === 'ping') this.#ping(session, call)
    else if (call.kind === 'introduce') this.#programs.set(session, { name: call.name })
    else if (call.kind === 'close') this.#end(session)
    else if (call.kind === 'give-up') this.free(session, call.locks)
    else if (call.kind === 'query' && call.what === 'status') {
      this.#emit(session, {
        kind: 'report',
        call: call.call,
        status: STATUS,
        directory: [],
      })
    } else if (call.kind === 'query' && call.what === 'sessions') {
      this.#emit(session, { kind: 'report', call: call.call, sessions: this.#reports() })
    } else if (call.kind === 'reserve' || call.kind === 'unreserve') {
      const outcome = this.#reservations.answer(session, call, performance.now())
      this.#emit(session, { kind: 'reserved', call: call.call, outcome })
      if (call.kind === 'reserve' && call.isMarker) this.#expireAsProgram(session, call)
      this.#put({ kind: 'tick' })
    } else if (isForEngine(call)) this.#put({ kind: 'call', session, call })
    else if (call.kind !== 'ticket') {
      this.#emit(session, refusalOf(call, 'a cluster for tests has no operators: use `createNode`'))
    }
  }

  /** Fake timers end `atLeastMs`, so they end its marker, too. */
  #expireAsProgram(
    session: number,
    { id, forMs }: Extract<SessionCall, { kind: 'reserve' }>,
  ): void {
    const expire = (): void => {
      this.#reservations.expire(id, performance.now())
      this.#put({ kind: 'tick' })
    }
    this.#connections.get(session)?.timers.push(waitAsProgram(forMs, expire, false))
  }

  #ping(session: number, { call, sent, tasks }: Extract<SessionCall, { kind: 'ping' }>): void {
    if (tasks) this.#put({ kind: 'session-tasks', session, program: `${session}`, waits: tasks })
    this.#emit(session, { kind: 'pong', call, sent, authorityMs: LEASE_MS })
  }

  #reports(): readonly SessionReport[] {
    return [...this.#connections.keys()].map((session) => {
      const { held, waiting } = this.#engine.usageOf(session)
      const program = this.#programs.get(session) ?? { name: NODE }
      return { node: NODE, session: `${session}`, program, forMs: 0, silentMs: 0, held, waiting }
    })
  }

  #end(session: number): void {
    this.#connections.get(session)?.limits.stop()
    for (const stop of this.#connections.get(session)?.timers ?? []) stop()
    if (this.#connections.delete(session)) this.#put({ kind: 'session-closed', session })
  }

  /** Runs the engine until it has nothing to do now. Its own deadlines, as for the deadlock search, are in real time. */
  #put(input: EngineInput): void {
    this.#turn(input)
    while ((this.#deadline() ?? Infinity) <= performance.now()) this.#turn({ kind: 'tick' })
    // Only a waiting call can be in a deadlock, and the test awaits its end.
    const isAwaited = [...this.#connections.values()].some(({ limits }) => limits.isWaiting)
    this.#alarm.set(undefined)
    if (this.#connections.size > 0) this.#alarm.set(this.#deadline(), isAwaited)
  }

  #deadline(): Instant | undefined {
    return earliestOf(this.#engine.deadline(), this.#reservations.deadline())
  }

  /** The engine does one chunk of long-running work per `drain`. */
  #turn(input: EngineInput): void {
    this.#reservations.sweep(performance.now())
    this.#engine.handle(input, performance.now())
    for (const output of this.#engine.drain()) {
      if (output.kind === 'event') this.#emit(output.session, output.event)
    }
  }

  /** No event may come during `send`. */
  #emit(session: number, event: SessionEvent): void {
    const outgoing = this.#connections.get(session)?.limits.end(this.#forPrograms(event))
    if (outgoing === undefined || this.#outbox.push([session, outgoing]) > 1) return
    if (this.#deliveries === 0) setImmediate(() => this.#onTurn())
    this.#deliveries += 1
    if (this.#deliveries <= DELIVERIES_MAX) queueMicrotask(() => this.#deliver())
  }

  #onTurn(): void {
    this.#deliveries = 0
    this.#deliver()
  }

  #deliver(): void {
    for (const [session, event] of this.#outbox.splice(0)) {
      this.#connections.get(session)?.events.onEvents([event])
    }
  }

  /** Lifts the tokens of the engine, and adds the names of programs. */
  #forPrograms(event: SessionEvent): SessionEvent {
    if (event.kind === 'completion') return this.#tokens.lift(event)
    if (event.kind !== 'report' || event.locks === undefined) return event
    const named = (lock: LockReport): LockReport => {
      const program = this.#programs.get(Number(lock.session))
      const taskHolds = this.#engine.taskHoldsOf(Number(lock.session), lock.lock)
      return this.#tokens.lift({
        ...lock,
        ...(program && { program }),
        ...(taskHolds && { taskHolds }),
      })
    }
    return { ...event, locks: event.locks.map(named) }
  }
}

function isForEngine(call: SessionCall): call is SessionCall & EngineCall {
  if (call.kind === 'query') return call.what === 'locks'
  return 'lock' in call || ['purge', 'open-space', 'leave-space'].includes(call.kind)
}
