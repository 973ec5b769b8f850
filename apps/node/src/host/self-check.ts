/**
 * Tries what a node must be able to do, also while nobody asks for it. An idle voter writes nothing and accepts no
 * connection, so it would otherwise find its fault only when the cluster needs it.
 */
import type { Millis } from '@holdfast/primitives'
import { clearInterval, performance, setInterval } from '@holdfast/transport/timers'
import type { NodeImpairment } from '../machine/index.ts'
import { messageOf } from '../options/errors.ts'
import type { NodeEvent } from '../options/events.ts'

const CHECK_MS: Millis = 2_000
/** A probe must fail or hang in so many rounds in a row. */
const MISSES_MAX = 2

const PROBES = {
  disk: {
    fault: 'cannot write to its disk',
    help: 'free or repair the disk of its data folder; until then stop no other voter',
  },
  listener: {
    fault: 'cannot accept a connection',
    help: 'raise its limit of open files, or restart it; until then restart no other node',
  },
  store: { fault: 'cannot use the store', help: 'repair the store, or its connection to it' },
  capacity: {
    fault: 'is full',
    help: 'look for a leak with holdfast sessions, or add memory or nodes',
  },
} as const

/** What a node checks. */
export const PROBED = Object.keys(PROBES) as readonly (keyof typeof PROBES)[]

export interface SelfCheck {
  /** Each resolves with what is wrong, or rejects with it. */
  readonly probes: Readonly<Record<keyof typeof PROBES, () => Promise<unknown>>>
  /** Gets the result of each round. */
  onChecked(impairments: readonly NodeImpairment[]): void
  notify(event: NodeEvent): void
}

/** Returns a function that stops the checks. */
export function checkSelf({ probes, onChecked, notify }: SelfCheck): () => void {
  const all = PROBED.map((what) => new Probe(what, probes[what], notify))
  let checkedAt = performance.now()
  const timer = setInterval(() => {
    const hasStalled = performance.now() - checkedAt > 1.25 * CHECK_MS
    checkedAt = performance.now()
    onChecked(all.flatMap((probe) => probe.round(hasStalled) ?? []))
  }, CHECK_MS).unref()
  return () => clearInterval(timer)
}

class Probe {
  readonly #what: keyof typeof PROBES
  readonly #run: () => Promise<unknown>
  readonly #notify: SelfCheck['notify']
  /** A hung attempt gets no successor, because each would take a thread of the pool. */
  #isRunning = false
  #failure: string | undefined
  #misses = 0

  constructor(what: keyof typeof PROBES, run: () => Promise<unknown>, notify: SelfCheck['notify']) {
    this.#what = what
    this.#run = run
    this.#notify = notify
  }

  /** Judges the last attempt, and begins the next. An attempt cannot end while the event loop stalls. */
  round(hasStalled: boolean): NodeImpairment | undefined {
    const what = this.#what
    const failure = this.#isRunning ? 'the attempt hangs' : this.#failure
    const wasImpaired = this.#misses >= MISSES_MAX
    if (failure === undefined) this.#misses = 0
    else if (!this.#isRunning || !hasStalled) this.#misses += 1
    if (!this.#isRunning) void this.#attempt()
    const { fault, help } = PROBES[what]
    const impairment =
      this.#misses < MISSES_MAX ? undefined : { what, why: `${fault}: ${failure}`, help }
    // The membership has events of its own for the store.
    if (what !== 'store' && wasImpaired !== (impairment !== undefined))
      this.#notify(impairment ? { kind: 'impaired', ...impairment } : { kind: 'repaired', what })
    return impairment
  }

  async #attempt(): Promise<void> {
    this.#isRunning = true
    const failure = await this.#run().catch(messageOf)
    this.#failure = typeof failure === 'string' ? failure.slice(0, 500) : undefined
    this.#isRunning = false
  }
}
