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

export class WholeSteps extends TakeoverSteps {
  #isWhole = false

  override install(view: GivenView): Job {
    this.#isWhole = view.lastActive === undefined
    return super.install({ ...view, lastActive: view.lastActive ?? view.settled })
  }

  override begin(job: Job, now: Instant): Rest {
    const rest = super.begin(job, now)
    if (!this.#isWhole) return rest
    while (rest?.next(now).done === false);
    return undefined
  }

  override transfers(): Portion & readonly Transfer[] {
    const portions = [super.transfers()]
    if (!this.#isWhole) return portions[0] as Portion & readonly Transfer[]
    while (portions.at(-1)?.isOver === false) portions.push(super.transfers())
    const transfers = portions.flatMap((portion) => portion.transfers)
    return Object.assign([...transfers], { transfers, hasMoreLocks: false, isOver: true })
  }
}
