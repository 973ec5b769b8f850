/**
 * The process of a virtual client: its clock, and whether it runs. While the process hangs, its clock keeps
 * running. While its machine is suspended, the clock stops. The driver detects such a clock jump at the next
 * input, unless it is within `guardMs`.
 */
import { createClockGuard } from '@holdfast/driver'
import type { ClockGuard } from '@holdfast/driver/internal'
import type { Instant, Millis } from '@holdfast/primitives'
import { createSimClock } from '@holdfast/simulator'
import type { SimClock } from '@holdfast/simulator/internal'
import { MachineClocks } from '../base/machine-clocks.ts'

export interface ProcessSetup {
  readonly clockRate: number
  readonly clockOffsetMs: Millis
  /** Clock jumps up to this length go undetected. */
  readonly guardMs: Millis
  readonly now: () => Instant
  readonly at: (time: Instant, action: () => void) => void
}

export class ClientProcess {
  readonly #setup: ProcessSetup
  readonly #clock: SimClock
  #stopsUntil: Instant = 0
  /** Until when the other threads of the process are stalled, too. */
  #allStopUntil: Instant = 0
  /** Actions that came while the process did not run, in order. */
  #waiting: (() => void)[] = []
  /** The same for the connection thread. */
  #waitingInThread: (() => void)[] = []
  readonly #clocks = new MachineClocks(() => this.now())
  readonly #guard: ClockGuard
  /** The sum of all clock jumps that the clock guard has reported. */
  lostMs: Millis = 0
  /** Changes with each restart. */
  pid = 1

  constructor(setup: ProcessSetup) {
    this.#setup = setup
    this.#clock = createSimClock({ rate: setup.clockRate, offsetMs: setup.clockOffsetMs })
    this.#guard = createClockGuard(this.#clocks, setup.guardMs)
  }

  /** The time on the process's own clock. */
  now(): Instant {
    return this.#clock.local(this.#setup.now())
  }

  /** The virtual time at which the process's own clock shows this time. */
  virtual(local: Instant): Instant {
    return this.#clock.virtual(local)
  }

  /** Since when the process runs, if it runs. */
  get ranSince(): Instant {
    return this.#stopsUntil
  }

  get runs(): boolean {
    return this.#stopsUntil <= this.#setup.now() && this.#waiting.length === 0
  }

  /** True when only the program's main thread is stalled. */
  get isBlocked(): boolean {
    const now = this.#setup.now()
    return this.#allStopUntil <= now && now < this.#stopsUntil
  }

  block(lengthMs: Millis): void {
    this.#stopsUntil = Math.max(this.#stopsUntil, this.#setup.now() + lengthMs)
  }

  hang(lengthMs: Millis): void {
    this.block(lengthMs)
    this.#allStopUntil = this.#stopsUntil
  }

  /** Call this only while the process runs. */
  suspend(lengthMs: Millis): void {
    this.hang(lengthMs)
    this.#clocks.sleptMs += lengthMs * this.#setup.clockRate
    this.lostMs += this.#guard.check() ?? 0
    // No code reads this clock before the process runs again.
    this.#clock.stoodStill(lengthMs)
  }

  stepClock(byMs: Millis): void {
    // To the process this is a stall that has just ended.
    this.block(0)
    this.#clocks.steppedMs += byMs
    this.lostMs += this.#guard.check() ?? 0
  }

  /** The process dies, and a new one starts on the same machine. */
  restart(): void {
    this.pid += 1
    this.#stopsUntil = 0
    this.#allStopUntil = 0
    this.#waiting = []
    this.#waitingInThread = []
  }

  /** Runs the action now, or as soon as the process runs again. */
  whenRunning(action: () => void): void {
    if (this.runs) {
      action()
      return
    }
    this.#waiting.push(action)
    if (this.#waiting.length === 1) this.#setup.at(this.#stopsUntil, () => this.#wake())
  }

  /** The same for an action of the thread, which runs also while the program blocks. */
  whenThreadRuns(action: () => void): void {
    if (this.#allStopUntil <= this.#setup.now() && this.#waitingInThread.length === 0) action()
    else if (this.#waitingInThread.push(action) === 1)
      this.#setup.at(this.#allStopUntil, () => this.#wakeThread())
  }

  #wakeThread(): void {
    if (this.#allStopUntil > this.#setup.now())
      this.#setup.at(this.#allStopUntil, () => this.#wakeThread())
    else for (const action of this.#waitingInThread.splice(0)) action()
  }

  #wake(): void {
    if (this.#stopsUntil > this.#setup.now()) {
      this.#setup.at(this.#stopsUntil, () => this.#wake())
      return
    }
    const waiting = this.#waiting
    this.#waiting = []
    for (const action of waiting) action()
  }
}

/** A timer fires this much after its deadline, because clock readings are rounded. */
export const ROUNDING_MS = 1e-6

/**
 * Returns a function that arms a timer on the process's clock. A later deadline does not re-arm it, so it may
 * fire early.
 */
export function createAlarm(
  { process, at }: Pick<ProcessSetup, 'at'> & { readonly process: ClientProcess },
  fire: () => void,
): (deadline: Instant | undefined) => void {
  let armedAt = Number.POSITIVE_INFINITY
  return (deadline) => {
    if (deadline === undefined || deadline >= armedAt) return
    armedAt = deadline
    at(process.virtual(Math.max(deadline, process.now())) + ROUNDING_MS, () => {
      // A newer alarm has replaced this one.
      if (armedAt !== deadline) return
      armedAt = Number.POSITIVE_INFINITY
      fire()
    })
  }
}
