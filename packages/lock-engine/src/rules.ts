/** The rules of modes, ranges and conversions that the client needs too, without the engine. */
export { type Claim, forgetsWhatItBlocks, givesUp, isDown, waitingTerms } from './conversion.ts'
export { usesFrom } from './fencing-tokens.ts'
export { canWrite, isCompatible } from './lock-mode.ts'
export { isPlainCall } from './lone/plain-calls.ts'
export { orphanNotReady } from './orphan-not-ready.ts'
export { isSame as isSameRange, overlaps } from './ranges/range.ts'
export { whileConverting } from './while-converting.ts'
