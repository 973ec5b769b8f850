/**
 * Backward compatibility: a caller that passes `settled` instead of `lastActive` does not expect chunked
 * recovery, so each step runs to completion.
 */
import type { Instant } from '@holdfast/primitives'
import type { GivenView } from '../model/view.ts'
import type { Transfer } from '../protocol/transfer.ts'
import type { Portion, Rest } from './lock-engine.ts'
import { TakeoverSteps } from './takeover-steps.ts'

type Job = ReturnType<TakeoverSteps['install']>

export class UnchunkedSteps extends TakeoverSteps {
  #isUnchunked = false

  override install(view: GivenView): Job {
    this.#isUnchunked = view.lastActive === undefined
    return super.install({ ...view, lastActive: view.lastActive ?? view.settled })
  }

  override begin(job: Job, now: Instant): Rest {
    const rest = super.begin(job, now)
    if (!this.#isUnchunked) return rest
    while (rest?.next(now).done === false);
    return undefined
  }

  override transfers(): Portion & readonly Transfer[] {
    const chunks = [super.transfers()]
    if (!this.#isUnchunked) return chunks[0] as Portion & readonly Transfer[]
    while (chunks.at(-1)?.isOver === false) chunks.push(super.transfers())
    const transfers = chunks.flatMap((chunk) => chunk.transfers)
    return Object.assign([...transfers], { transfers, hasMoreLocks: false, isOver: true })
  }
}
