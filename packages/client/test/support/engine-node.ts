/**
 * A node with the real lock engine, for any number of clients in one test. What clients and node say to
 * each other stays in order and is under way for a random time, so each seed is another interleaving.
 */
import { once } from 'node:events'
import { createLockEngine, type EngineOutput } from '@holdfast/lock-engine'
import type { EngineCall } from '@holdfast/lock-engine/internal'
import { createRandom, earliestOf } from '@holdfast/primitives'
import type { SessionCall, SessionEvent } from '@holdfast/session'
import type { SessionPort, SessionPortEvents } from '@holdfast/session/internal'
import { ConnectError } from '../../src/base/errors.ts'
import { type Cluster, createCluster } from '../../src/cluster/cluster.ts'
import { TestReservations } from '../../src/testing/test-reservations.ts'
import { HEALTHY } from './fake-node.ts'

export interface EngineNode {
  /** A program of its own. */
  connect(): Promise<Cluster>
  /** Ends the connections of all programs. Their locks are free at once. */
  cut(): void
  /** False: a program that connects hears nothing. */
  isReachable: boolean
  /** While this is above 0, an attempt to connect fails as it does when no node is up, and counts it down. */
  refusals: number
  /** The calls and events that the engine has had. */
  messages: number
  /** Locks of all programs, granted or not. */
  readonly lockCount: number
  /** Locks that are in somebody's way: in another mode than NL, and not kept for the next use. */
  readonly busyCount: number
}

interface Line {
  readonly calls: SessionCall[]
  readonly events: SessionEvent[]
  readonly client: SessionPortEvents
}

export function createEngineNode(seed = 1): EngineNode {
  const random = createRandom(seed)
  const lines = new Map<number, Line>()
  let sessions = 0
  let timer: NodeJS.Timeout | undefined
  let isRunning = false

  const engine = createLockEngine()
  const reservations = new TestReservations(engine)
  const self = { id: 1, joined: 1, eligible: true, weight: 1 }
  engine.install({ epoch: 1, lastActive: 0, self: self.id, members: [self], notes: [] }, 0)
  engine.resume()
  engine.activate(0)
  engine.open(0)

  const take = (output: EngineOutput): void => {
    if (output.kind !== 'event') return
    node.messages += 1
    lines.get(output.session)?.events.push(output.event)
  }
  const carryOut = (session: number, call: SessionCall): void => {
    const line = lines.get(session)
    if (call.kind === 'ping') line?.events.push({ ...call, kind: 'pong', authorityMs: 60_000 })
    else if (call.kind === 'close') end(session)
    else if (call.kind === 'query' && call.what === 'status')
      line?.events.push({ kind: 'report', call: call.call, status: HEALTHY })
    else if (call.kind === 'reserve' || call.kind === 'unreserve') {
      const outcome = reservations.answer(session, call, now())
      line?.events.push({ kind: 'reserved', call: call.call, outcome })
    } else if (isForEngine(call)) {
      node.messages += 1
      engine.handle({ kind: 'call', session, call }, now())
    }
  }
  const end = (session: number): void => {
    lines.delete(session)
    engine.handle({ kind: 'session-closed', session }, now())
  }
  /** Moves something on each line, or nothing. */
  const step = (): void => {
    for (const [session, { calls, events, client }] of lines) {
      for (const call of calls.splice(0, random.below(3))) carryOut(session, call)
      client.onEvents(events.splice(0, random.below(3)))
    }
    reservations.sweep(now())
    engine.handle({ kind: 'tick' }, now())
    for (const output of engine.drain()) take(output)
  }
  const run = (): void => {
    clearTimeout(timer)
    isRunning = true
    step()
    isRunning = [...lines.values()].some(({ calls, events }) => calls.length + events.length > 0)
    const deadline = earliestOf(engine.deadline(), reservations.deadline())
    if (isRunning) setImmediate(run)
    else if (deadline !== undefined) timer = setTimeout(run, Math.max(1, deadline - now())).unref()
  }
  const wake = (): void => {
    if (!isRunning) setImmediate(run)
    isRunning = true
  }

  const openPort = async (signal: AbortSignal | undefined): Promise<SessionPort> => {
    if (!node.isReachable && signal !== undefined) {
      await once(signal, 'abort')
      throw signal.reason
    }
    if (node.refusals > 0) {
      node.refusals -= 1
      throw new ConnectError([{ address: '', code: 'unreachable', detail: 'away', mayPass: true }])
    }
    sessions += 1
    const session = sessions
    engine.handle({ kind: 'session-opened', session, label: `program ${session}` }, now())
    return {
      receive(client) {
        const opened = {
          kind: 'opened',
          session: `node 1/${session}`,
          leaseMs: 60_000,
          node: 'node 1',
        }
        lines.set(session, { calls: [], events: [opened as SessionEvent], client })
        wake()
      },
      send(call) {
        lines.get(session)?.calls.push(call)
        wake()
      },
      close: () => end(session),
    }
  }
  const node: EngineNode = {
    isReachable: true,
    refusals: 0,
    messages: 0,
    connect: () => createCluster({ openPort, clock: { now, jumps: () => 0 } }),
    cut() {
      for (const [session, { client }] of [...lines]) {
        end(session)
        client.onClose('the cable was cut')
      }
    },
    get lockCount(): number {
      return engine.lockCount
    },
    get busyCount(): number {
      const locks = engine.locks(1_000)
      return locks.filter(({ granted, kept }) => granted !== 'NL' && kept !== true).length
    },
  }
  return node
}

function now(): number {
  return performance.now()
}

function isForEngine(call: SessionCall): call is SessionCall & EngineCall {
  return !['order', 'introduce', 'revoke', 'give-up', 'ticket'].includes(call.kind)
}
