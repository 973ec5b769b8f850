/**
 * Tells whether a silent program still runs, from samples of its process.
 *
 * Invariant (A5): the program has run after `ranAt`. That takes two samples of the very process that it has
 * named, between which the kernel has scheduled it:
 *
 *     stopped, or held by a debugger   a thread is in that state, whatever the others do
 *     frozen with its cgroup, or dead  it makes no progress
 *     its PID has a new process        that has another start time
 *
 * `ranAt` only delays the end of a session. No pong counts from it, so a wrong sample cannot make a second holder.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import type { ProcessId } from '../lines/types.ts'

/** What the system shows of a process at one moment. */
export interface ProcessSample {
  readonly startTime: number
  /** True if a signal or a tracer has stopped one of its threads. */
  readonly isStopped: boolean
  /** Changes whenever one of its threads has run. */
  readonly progress: number
}

const SAMPLE_EVERY_MS: Millis = 1_000
const NEVER: Instant = Number.NEGATIVE_INFINITY

export class ProcessWatch {
  ranAt: Instant = NEVER
  /** Set by the program's `watch`. */
  process: ProcessId | undefined
  /** The last sample, which was taken after `askedAt`. */
  #last: { readonly progress: number; readonly askedAt: Instant } | undefined
  #askedAt: Instant = NEVER
  #isAsking = false

  /** When the next sample is due. A program that pings needs none. */
  dueAt(lastLineAt: Instant): Instant | undefined {
    if (this.process === undefined || this.#isAsking) return undefined
    return Math.max(lastLineAt, this.#askedAt) + SAMPLE_EVERY_MS
  }

  /** Call this when a sample is due. Returns the output that asks for it. */
  ask(now: Instant): { readonly kind: 'sample'; readonly process: ProcessId } {
    this.#isAsking = true
    this.#askedAt = now
    return { kind: 'sample', process: this.process as ProcessId }
  }

  onSample(sample: ProcessSample | undefined): void {
    this.#isAsking = false
    if (sample === undefined || sample.startTime !== this.process?.startTime) return
    const { isStopped, progress } = sample
    if (this.#last !== undefined && !isStopped && progress !== this.#last.progress)
      this.ranAt = this.#last.askedAt
    this.#last = { progress, askedAt: this.#askedAt }
  }
}
