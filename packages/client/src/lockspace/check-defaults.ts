import { isPlainLabel } from '@holdfast/lock-engine/internal'
import { defined, isShape, worded } from '@holdfast/primitives/internal'
import { checkedOptions, isTimeLeft } from '../base/check-options.ts'
import type { LockspaceDefaults } from '../lock/defaults.ts'
import { isHoldLimit } from '../lock/hold-limit.ts'

/** Options such as `mode` or `range` are refused: they would change whom a lock excludes, far from the call. */
const isDefaults = isShape<LockspaceDefaults>(
  {},
  {
    timeoutMs: isTimeLeft,
    maxHoldMs: isHoldLimit,
    label: worded('a text of 1 to 64 characters', isPlainLabel),
  },
)

/** Throws `TypeError` for any other option, and for a wrong value. */
export function checkedDefaults(given?: LockspaceDefaults): LockspaceDefaults | undefined {
  if (given === undefined) return undefined
  return defined(checkedOptions(isDefaults, given, "a lockspace's defaults"))
}
