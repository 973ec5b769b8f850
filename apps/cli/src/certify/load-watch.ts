import { cpus } from 'node:os'

const POLL_INTERVAL_MS = 100
/** A client pings every 250 ms, so a process delayed by this much starts to miss deadlines. */
const LATE_MS = 200
const WINDOW_MS = 1_000
const IDLE_SHARE_MIN = 0.05

/** Detects an overloaded host: this process wakes late, or the CPUs are almost never idle for a second. */
export class LoadWatch {
  /** When overload was last detected, by `performance.now`. */
  #busyAt = Number.NEGATIVE_INFINITY
  #sampledAt = performance.now()
  #window = { at: performance.now(), ...cpuTimes() }
  readonly #timer = setInterval(() => this.#sample(), POLL_INTERVAL_MS).unref()

  wasBusySince(start: number): boolean {
    this.#sample()
    return this.#busyAt >= start
  }

  close(): void {
    clearInterval(this.#timer)
  }

  #sample(): void {
    const now = performance.now()
    if (now - this.#sampledAt > POLL_INTERVAL_MS + LATE_MS) this.#busyAt = now
    this.#sampledAt = now
    if (now - this.#window.at < WINDOW_MS) return
    const [before, times] = [this.#window, cpuTimes()]
    if (times.idle - before.idle < (times.all - before.all) * IDLE_SHARE_MIN) this.#busyAt = now
    this.#window = { at: now, ...times }
  }
}

function cpuTimes(): { readonly idle: number; readonly all: number } {
  const sum = { idle: 0, all: 0 }
  for (const { times } of cpus()) {
    sum.idle += times.idle
    sum.all += times.idle + times.user + times.nice + times.sys + times.irq
  }
  return sum
}
