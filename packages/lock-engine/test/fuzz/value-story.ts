/**
 * The values that a read of one value block may return. A write lasts from its call to its completion. Of two
 * overlapping writes either may be the last one. A write that ended before another one began is not the last.
 */

import { mayShare } from '../harness/specification.ts'
import type { Claim } from './claims.ts'

export interface Write {
  /** `undefined`: the value was spoilt. */
  readonly text: string | undefined
  readonly begun: number
  /** `undefined`: it may still be under way. */
  ended: number | undefined
  /** The write took place for certain, so earlier writes cannot be the last one. */
  certain: boolean
}

export class ValueStory {
  readonly #writes: Write[] = [{ text: '', begun: 0, ended: 0, certain: true }]
  /** `alone`: nobody can write, or read strongly, before it has taken place. */
  begin(
    text: string | undefined,
    at: number,
    { certain, alone }: { readonly certain: boolean; readonly alone: boolean },
  ): Write {
    const write: Write = { text, begun: at, ended: alone ? at : undefined, certain }
    this.#writes.push(write)
    return write
  }

  /** Perhaps no lock is left. Then the value may have ended with the last lock. */
  mayEnd(at: number): void {
    this.#writes.push({ text: '', begun: at, ended: at, certain: false })
  }

  /** Why that cannot be the value that the reader, who called at that time, was given as valid. */
  faultOf(text: string, reader: Claim, called: number): string | undefined {
    const found = this.#writes.filter((write) => write.text === text)
    if (found.length === 0) return 'was never written'
    // A writer may be at work beside it.
    if (mayShare('PW', reader.mode)) return undefined
    const hasWholeResource = reader.range === undefined && reader.owner === undefined
    // Beside it nobody writes: all that began has ended.
    const before = hasWholeResource ? undefined : called
    if (found.some((write) => !this.#isOutdated(write, before))) return undefined
    const last = this.#writes.filter((write) => write.certain && !this.#isOutdated(write, before))
    return `is reported as valid after ${last.map((one) => one.text ?? 'it was spoilt').join(' or ')}`
  }

  #isOutdated(write: Write, before: number | undefined): boolean {
    const { ended } = write
    if (ended === undefined) return false
    return this.#writes.some((other) => {
      if (!other.certain || other.begun <= ended) return false
      return before === undefined || (other.ended !== undefined && other.ended < before)
    })
  }
}
