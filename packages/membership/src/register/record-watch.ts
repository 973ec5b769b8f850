/**
 * Measures for how long a former member's host has found one state of the store. Its processes share the
 * measurement in a file, so that a crash loop does not start it anew.
 *
 * Only `watchedMs` shows that nobody has written. While the host was not reading, the members may have written,
 * and a restore may have brought that very state back.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { parseObject } from '../model/json.ts'
import type { Directory } from './io.ts'

interface Watch {
  readonly key: string
  readonly knownSince: Instant
  readonly watchedSince: Instant
  readonly until: Instant
}

export class RecordWatch {
  readonly #directories: readonly Directory[]
  readonly #name: () => string
  /** For a host without writable directories. */
  #own: Partial<Watch> = {}

  constructor(directories: readonly Directory[], name: () => string) {
    this.#name = name
    this.#directories = directories
  }

  /** `key` names the state and the clock. Two reads that are more than `gapMs` apart interrupt the watch. */
  see(key: string, now: Instant, gapMs: Millis): { knownMs: Millis; watchedMs: Millis } {
    const stored = this.#directories.map(
      (one): Partial<Watch> => parseObject(one.read(this.#name())),
    )
    const known = [this.#own, ...stored].filter(
      (last): last is Watch => last.key === key && last.until !== undefined && last.until <= now,
    )
    const watched = known.filter(({ until }) => now - until <= gapMs)
    const knownSince = Math.min(now, ...known.map((one) => one.knownSince))
    const watchedSince = Math.min(now, ...watched.map((one) => one.watchedSince))
    this.#own = { key, knownSince, watchedSince, until: now }
    for (const one of this.#directories) one.write(this.#name(), JSON.stringify(this.#own))
    return { knownMs: now - knownSince, watchedMs: now - watchedSince }
  }
}
