/**
 * The timers, random numbers and sockets of the programs in a world. `replace-system.ts` gives this module to the client
 * library in place of `@holdfast/transport/timers`, `node:crypto` and `@holdfast/transport-ws`.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import type { Channel, PeerIdentity } from '@holdfast/transport'
import type { MachineClocks } from '../base/machine-clocks.ts'
import { currentProcess, type Process } from './process.ts'

export { createHash } from 'node:crypto'

/** The world in which the programs currently run. */
export interface System {
  readonly random: Random
  now(): Instant
  dial(address: string, client: PeerIdentity, signal: AbortSignal | undefined): Promise<Channel>
}

let system: System
const timers = new Set<Timer>()
/** The clocks of each program's machine, by the name of the program. */
export const machines: Map<string, MachineClocks> = new Map()

/** Begins a new world. The timers of the last one never fire. */
export function useSystem(next: System): void {
  system = next
  timers.clear()
  machines.clear()
}

/** A timer that would keep a process from ending. */
export function findKeepingTimer(counts: (process: Process) => boolean): Timer | undefined {
  return [...timers].find(
    ({ keepsProcess, process }) => keepsProcess && !process.isKilled && counts(process),
  )
}

class Timer {
  keepsProcess = true
  readonly delayMs: Millis
  readonly process: Process = currentProcess()

  constructor(action: () => void, delayMs: Millis, isRepeated = false) {
    this.delayMs = delayMs
    const fire = (): void => {
      if (!timers.has(this)) return
      if (isRepeated) this.process.after(delayMs, fire)
      else timers.delete(this)
      action()
    }
    timers.add(this)
    this.process.after(delayMs, fire)
  }

  ref(): this {
    this.keepsProcess = true
    return this
  }

  unref(): this {
    this.keepsProcess = false
    return this
  }
}

export const setTimeout = (action: () => void, ms: Millis): Timer =>
  new Timer(action, Math.max(1, ms))
export const setInterval = (action: () => void, ms: Millis): Timer => new Timer(action, ms, true)
export const setImmediate = (action: () => void): Timer => new Timer(action, 0)
export const clearTimeout = (timer: Timer): void => void timers.delete(timer)
export const clearInterval = (timer: Timer): void => void timers.delete(timer)
export const queueMicrotask = globalThis.queueMicrotask
export const nextTick = globalThis.queueMicrotask
export const performance = { now: (): Instant => system.now() }
export const sharedNow = (): Instant => system.now()
export const timeOfDay = (): Instant =>
  machines.get(currentProcess()?.program)?.wall() ?? system.now()

export function delay<Value = void>(
  ms: Millis,
  value?: Value,
  { signal, ref = true }: { readonly signal?: AbortSignal; readonly ref?: boolean } = {},
): Promise<Value> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted()
    const abort = (): void => {
      clearTimeout(timer)
      reject(signal?.reason)
    }
    const timer = setTimeout(() => {
      signal?.removeEventListener('abort', abort)
      resolve(value as Value)
    }, ms)
    timer.keepsProcess = ref
    signal?.addEventListener('abort', abort, { once: true })
  })
}

export function randomInt(from: number, to?: number): number {
  return to === undefined ? system.random.below(from) : from + system.random.below(to - from)
}

export function randomBytes(length: number): Buffer {
  return Buffer.from(Array.from({ length }, () => system.random.below(256)))
}

/** `isDirect` of a socket tells whether its node is on the same machine. */
export const isLoopback = (): boolean => true
export const resolveAhead = async (): Promise<undefined> => undefined
export const readLoopbackToken = async (): Promise<undefined> => undefined

interface Dialer {
  dial(to: { readonly address: string }, how: { readonly signal?: AbortSignal }): Promise<Channel>
  close(): Promise<void>
}

export function webSocketTransport({ identity }: { readonly identity: PeerIdentity }): Dialer {
  return {
    dial: ({ address }, { signal }) => system.dial(address, identity, signal),
    close: async () => undefined,
  }
}

/** A simulated program gets no stop signals. */
export function flushAtSignal(): () => void {
  return () => undefined
}

const turns = new WeakMap<Process, Float64Array>()

/** Each simulated program has its own event loop. */
export function lastTurn(): Float64Array {
  return turns.getOrInsertComputed(currentProcess().main, () => new Float64Array(1))
}
