import { cpus } from 'node:os'

const LOOK_EVERY_MS = 100
/** A client pings every 250 ms, so a process that is late by this much begins to miss its times. */
const LATE_MS = 200
const WINDOW_MS = 1_000
const IDLE_SHARE_MIN = 0.05

/** Notices when the machine keeps processes from running: this one wakes late, or no processor is idle for a second. */
export class LoadWatch {
  /** When the watch last noticed that, by `performance.now`. */
  #busyAt = Number.NEGATIVE_INFINITY
  #lookedAt = performance.now()
  #window = { at: performance.now(), ...processorTimes() }
  readonly #timer = setInterval(() => this.#look(), LOOK_EVERY_MS).unref()

  wasBusySince(start: number): boolean {
    this.#look()
    return this.#busyAt >= start
  }

  close(): void {
    clearInterval(this.#timer)
  }

  #look(): void {
    const now = performance.now()
    if (now - this.#lookedAt > LOOK_EVERY_MS + LATE_MS) this.#busyAt = now
    this.#lookedAt = now
    if (now - this.#window.at < WINDOW_MS) return
    const [before, times] = [this.#window, processorTimes()]
    if (times.idle - before.idle < (times.all - before.all) * IDLE_SHARE_MIN) this.#busyAt = now
    this.#window = { at: now, ...times }
  }
}

function processorTimes(): { readonly idle: number; readonly all: number } {
  const sum = { idle: 0, all: 0 }
  for (const { times } of cpus()) {
    sum.idle += times.idle
    sum.all += times.idle + times.user + times.nice + times.sys + times.irq
  }
  return sum
}
