/** The rules of modes, ranges and conversions that the client needs too, without the engine. */
export {
  type Claim,
  forgetsWhatItBlocks,
  givesUp,
  isDown,
  waitingTerms,
} from './model/conversion.ts'
export { usesFrom } from './model/fencing-tokens.ts'
export { canWrite, isCompatible } from './model/lock-mode.ts'
export { orphanNotReady } from './model/orphan-not-ready.ts'
export { isPlainCall } from './model/plain-calls.ts'
export { isSame as isSameRange, overlaps } from './model/range.ts'
export { hasInName } from './model/resource-key.ts'
export { valueMove } from './model/value-block.ts'
export { type Conversion, whileConverting } from './model/while-converting.ts'
