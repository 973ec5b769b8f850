/**
 * The transfer of compact locks to their new master. It abbreviates the records `lock` and `value` of
 * `transfer.ts`.
 */
import type { Epoch, NodeId } from '@holdfast/primitives'
import { isFlag, isListOf, isOpenUnion, isText, isUint } from '@holdfast/primitives/internal'
import { transferredTerms } from '../model/compact-lock.ts'
import { counterMax, eraMax } from '../model/fencing-tokens.ts'
import { nameBytesMax } from '../model/limits.ts'
import { nameError } from '../model/resource-key.ts'
import type { Route } from '../model/route.ts'
import { isLabel } from './lock-messages.ts'
import { isRoute } from './transfer.ts'

/** A batch ends at so many locks, or once its names have so many characters. Then it is no larger than other records. */
export const compactBatchMax = { locks: 32, characters: 1_200 } as const

/** Plain granted locks of one session. Each list has one item for each lock. */
export interface CompactTransfer {
  /** On the wire, compact locks are called `lone`. */
  readonly kind: 'lone'
  readonly takenOver: Epoch
  readonly holder: NodeId
  readonly session: number
  readonly route?: Route
  /** True if the sender reports the locks as their holder. As their old master it sets `mark.handedOver`. */
  readonly isReport: boolean
  /** The sender's last batch for this receiver and view. The answer is `lone-taken`. */
  isLast: boolean
  readonly space: string
  readonly label?: string
  /** The era of the tokens. */
  readonly era: number
  readonly names: string[]
  /** The holder's numbers of the locks. */
  readonly numbers: number[]
  readonly sessionLocks: number[]
  /** As in `CompactLock`. */
  readonly terms: number[]
  readonly counters: number[]
  readonly heldMs: number[]
}

const number = isUint()
const name = isText(nameBytesMax)
const numbers = isListOf(number, compactBatchMax.locks)

const hasFields = isOpenUnion<CompactTransfer>({
  lone: [
    {
      takenOver: number,
      holder: number,
      session: number,
      isReport: isFlag,
      isLast: isFlag,
      space: name,
      era: isUint(eraMax),
      names: isListOf(name, compactBatchMax.locks),
      numbers,
      sessionLocks: numbers,
      terms: numbers,
      counters: isListOf(isUint(counterMax), compactBatchMax.locks),
      heldMs: numbers,
    },
    { route: isRoute, label: isLabel },
  ],
})

export function isCompactTransfer(value: unknown): value is CompactTransfer {
  if (!hasFields(value)) return false
  const batch = value as CompactTransfer
  const { session, space, names, terms } = batch
  const lists = [batch.numbers, batch.sessionLocks, terms, batch.counters, batch.heldMs]
  return (
    session > 0 &&
    lists.every(({ length }) => length === names.length) &&
    terms.every((bits) => (bits & transferredTerms) === bits) &&
    names.every((one) => nameError({ space, name: one }) === undefined)
  )
}
