/** An in-process network that connects in-memory transports, with optional fault injection. */
import type { Wait } from '../adapter/wait.ts'
import { setImmediate } from '../timers.ts'
import type { PeerIdentity, Transport, TransportLimits } from '../transport.ts'
import {
  createMemoryTransport,
  type MemoryListeners,
  type MemoryTransport,
} from './memory-transport.ts'
import type { MemoryRule, MemoryWires } from './memory-wires.ts'

/** The options of `createMemoryNetwork`. */
export interface MemoryNetworkOptions {
  /** The faults of the network. Default: every frame arrives once, in order. */
  readonly rule?: MemoryRule
  /** Runs a task later, never during the call. Default: `setImmediate`. */
  readonly defer?: (task: () => void) => void
  /** The timer for handshake timeouts. Default: that of the process. */
  readonly wait?: Wait
}

/** Transports that reach one another inside one process. Transports of two networks do not. */
export interface MemoryNetwork {
  /** Creates the transport of one more process. Without `limits` it has the defaults. */
  transport(identity: PeerIdentity, limits?: Partial<TransportLimits>): Transport
  /** Changes the rule for all frames from now on. */
  setRule(rule: MemoryRule): void
}

interface Callback {
  readonly turn: number
  readonly run: () => void
}

/** Creates a network without any process. Default: it loses nothing. */
export function createMemoryNetwork(options: MemoryNetworkOptions = {}): MemoryNetwork {
  const defer = options.defer ?? ((callback) => void setImmediate(callback))
  const listeners = new Map<string, MemoryTransport>()
  let rule: MemoryRule = options.rule ?? (() => [0])
  let addresses = 0
  let turn = 0
  let callbacks: Callback[] = []

  /** A turn runs the callbacks that are due when it begins, in the order in which they were posted. */
  const runTurn = (): void => {
    turn += 1
    const due = callbacks.filter((callback) => callback.turn <= turn)
    callbacks = callbacks.filter((callback) => callback.turn > turn)
    if (callbacks.length > 0) defer(runTurn)
    for (const callback of due) callback.run()
  }
  const post = (delay: number, run: () => void): void => {
    if (callbacks.length === 0) defer(runTurn)
    callbacks.push({ turn: turn + 1 + delay, run })
  }

  const wires: MemoryWires = {
    wait: options.wait,
    next: (callback) => post(0, callback),
    carry(frame, arrive) {
      for (const delay of rule(frame)) post(delay, arrive)
    },
  }
  const names: MemoryListeners = {
    register(transport) {
      addresses += 1
      const address = `memory:${addresses}`
      listeners.set(address, transport)
      return address
    },
    unregister: (address) => void listeners.delete(address),
    at: (address) => listeners.get(address),
  }
  return {
    transport: (identity, limits) =>
      createMemoryTransport({ wires, listeners: names }, identity, limits),
    setRule(next) {
      rule = next
    },
  }
}
