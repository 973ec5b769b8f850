/** The calls that were open in a former session. The heir ends each of them, or makes it again. */
import type { Instant } from '@holdfast/primitives'
import { isOfLock } from './call-ends.ts'
import type { ContinuationServices } from './continuation-services.ts'
import type { Resumed } from './lost-answers.ts'
import type { Asked, MovedLock } from './session-words.ts'

type Services = Pick<ContinuationServices, 'put' | 'call'>

export class InheritedCalls {
  readonly #services: Services

  constructor(services: Services) {
    this.#services = services
  }

  /** For a lock that has arrived. Its state has shown which calls the former node carried out. */
  resume(steps: readonly Resumed[], now: Instant): void {
    for (const next of steps) {
      if (next.kind === 'completed') this.#services.put(next)
      else this.#services.call(next, now)
    }
  }

  /** For locks that do not arrive. The heir makes all their calls again. */
  takeAll(locks: readonly MovedLock[], now: Instant): void {
    for (const { calls } of locks) for (const asked of calls) this.take(asked, now)
  }

  take(asked: Asked, now: Instant): void {
    if (isOfLock(asked)) {
      const { call, listener } = asked
      this.#services.put({ kind: 'moved', lock: call.lock, listener })
    }
    this.#services.call(asked, now)
  }
}
