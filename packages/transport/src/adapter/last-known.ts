/** A value that a dial needs, from a source that may be slow: a resolver, a file, or a function of the program. */
import type { Millis } from '@holdfast/primitives'
import { isLate } from './thread-pool.ts'

/** A source that takes longer may be queued behind the program's work in libuv's pool, which has no time limit. */
const PROMPT_MS: Millis = 50

/** Reads a value anew, and falls back on the last one if its source is slow. */
export class LastKnown<Value> {
  value: Value | undefined
  /** Set while a read is under way. It resolves when that ends or is late, so a late read delays no further call. */
  #prompt: Promise<unknown> | undefined

  /** Returns what a prompt read gives, or else the last value. A late answer serves the next call. Without a value it waits, and may reject. */
  async get(read: () => Promise<Value>): Promise<Value> {
    if (this.value !== undefined) {
      this.#prompt ??= this.#readPromptly(read)
      await this.#prompt
    }
    return this.value ?? (await this.renew(read))
  }

  /** Waits for a new value. */
  async renew(read: () => Promise<Value>): Promise<Value> {
    this.value = await read()
    return this.value
  }

  #readPromptly(read: () => Promise<Value>): Promise<unknown> {
    const reading = this.renew(read).finally(() => {
      this.#prompt = undefined
    })
    return isLate(reading, PROMPT_MS)
  }
}
