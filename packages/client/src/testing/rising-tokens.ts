/**
 * Offsets a test node's fencing tokens above those of all earlier test nodes. Each engine counts from 1, so a
 * database fenced by one test would reject the next.
 *
 * As in a real cluster, the first token derives from the real wall clock, so tokens also rise across test
 * files and runs. But tests start many clusters within one era, so each millisecond gets its own token range.
 */
import { counterMax, usesFrom } from '@holdfast/lock-engine/internal'
import { timeOfDay } from '@holdfast/transport/timers'

/** The eras of real clusters begin with the year 2026, and last an eighth of a second. */
const FIRST_ERA_AT = 1_767_225_600_000
const ERA_MS = 125
const TOKENS_PER_ERA = BigInt(counterMax + 1)
/** No test draws so many. The upper half of an era stays free, because a kept lock gets few uses there. */
const TOKENS_PER_MS = 2 ** 20

/** The first ms whose tokens no node of this process has given out. */
let freeFromMs = 0

export class RisingTokens {
  readonly #firstMs = Math.max(Math.floor(timeOfDay()) - FIRST_ERA_AT, freeFromMs)
  readonly #lift =
    BigInt(Math.floor(this.#firstMs / ERA_MS)) * TOKENS_PER_ERA +
    BigInt((this.#firstMs % ERA_MS) * TOKENS_PER_MS)

  /** A completion or a report of the engine, with the token that programs get. */
  lift<Fact extends { readonly token?: bigint | undefined }>(fact: Fact): Fact {
    const { token } = fact
    if (token === undefined) return fact
    const drawn = Number(token % TOKENS_PER_ERA) + usesFrom(token)
    freeFromMs = Math.max(freeFromMs, this.#firstMs + Math.ceil(drawn / TOKENS_PER_MS))
    return { ...fact, token: token + this.#lift }
  }
}
