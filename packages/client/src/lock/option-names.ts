/** The options of the calls on locks. The nodes check their values. */
import { type OptionNames, optionNames, plainOptions } from '@holdfast/primitives/internal'

const TERMS = `range noQueue tellHolders atHead anyOrder alternatePR alternateCW noDeadlockWait
  noDeadlockBlock persistent priority timeoutMs useValue signal`
const REQUEST = `${TERMS} mode notify expedite parent owner alone keep masterHere label maxHoldMs`

export const OF_ACQUIRE: OptionNames = optionNames(REQUEST)
const ADOPTION = 'mode useValue notify parent owner persistent signal timeoutMs maxHoldMs'
export const OF_ORPHAN: OptionNames = optionNames(ADOPTION)
export const OF_ENQUEUE: OptionNames = optionNames(`${REQUEST} name onCompletion onBlocking`)
export const OF_CONVERT: OptionNames = optionNames(`${TERMS} queueFair demote value invalidate`)
/** A `Lock` decides by itself whether a conversion uses the value. */
export const OF_LOCK_CONVERT: OptionNames = new Map(
  [...OF_CONVERT].filter(([name]) => name !== 'useValue'),
)
export const OF_UNLOCK: OptionNames = optionNames('value invalidate subtree force orphan')
export const OF_CANCEL: OptionNames = optionNames('subtree')
export const OF_PURGE: OptionNames = optionNames('node')

/** As `plainOptions`. These calls are frequent, so an object literal is not copied. */
export function lockOptions<Options>(given: Options, names: OptionNames): Options {
  if (typeof given !== 'object' || given === null) return given
  const isLiteral =
    Object.getPrototypeOf(given) === Object.prototype &&
    Object.getOwnPropertyNames(given).length === Object.keys(given).length
  return isLiteral ? given : plainOptions(given, names)
}
