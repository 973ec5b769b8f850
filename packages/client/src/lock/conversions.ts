/**
 * The conversions of one lock that have no answer yet.
 *
 * A node refuses a conversion while another one has no answer, and a down-conversion may need one from the master. So the
 * next conversion waits here for the answer to a down-conversion, and so do all calls behind it.
 */
import { type Claim, isDown, whileConverting } from '@holdfast/lock-engine/internal'
import type { CompletionEvent, LockCall } from '@holdfast/session'

type Settle = (completion: CompletionEvent) => void
type Send = (call: LockCall, settle: Settle) => void
type Convert = Extract<LockCall, { readonly kind: 'convert' }>

/** The lock that is converted. */
export interface ConvertedLock {
  /** The mode and the range by the last answer. */
  readonly claim: Claim
}

export class Conversions {
  readonly #lock: ConvertedLock
  readonly #send: Send
  readonly #open = new Set<Convert>()
  /** The calls behind a down-conversion without an answer. `undefined` while there is no such conversion. */
  #behind: [LockCall, Settle][] | undefined

  constructor(lock: ConvertedLock, send: Send) {
    this.#lock = lock
    this.#send = send
  }

  get size(): number {
    return this.#open.size
  }

  /** The mode and range that the lock holds whatever the outcome of its conversions. */
  certainClaim(): Claim {
    let certain = this.#lock.claim
    for (const conversion of this.#open) certain = whileConverting(certain, conversion)
    return certain
  }

  /** Makes a call on the lock, now or in its turn. */
  put(call: LockCall, settle: Settle): void {
    const behind = this.#behind
    if (call.kind === 'convert') this.#open.add(call)
    if (behind !== undefined && (behind.length > 0 || call.kind === 'convert')) {
      behind.push([call, settle])
    } else if (call.kind === 'convert') this.#convert(call, settle)
    else this.#send(call, settle)
  }

  #convert(call: Convert, settle: Settle): void {
    const { claim: from } = this.#lock
    const to = { mode: call.mode, range: call.range ?? from.range }
    const behind: [LockCall, Settle][] | undefined = isDown(from, to) ? [] : undefined
    this.#behind = behind
    this.#send(call, (completion) => {
      this.#open.delete(call)
      settle(completion)
      if (behind === undefined) return
      this.#behind = undefined
      for (const waiting of behind) this.put(...waiting)
    })
  }
}
