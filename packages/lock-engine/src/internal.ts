/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */

export type { LockPlace } from './inspect/places.ts'
export { commonMode } from './model/conversion.ts'
export { type HandOverTerms, handOverMsMax, isHandOverTerms } from './model/hand-over.ts'
export { leaveFault } from './model/leave-fault.ts'
export { lockModes } from './model/lock-mode.ts'
export { textOfUtf8, utf8Of } from './model/names.ts'
export { isPlainLabel, isPlainLimit } from './model/plain-calls.ts'
export { endOf, startOf } from './model/range.ts'
export { candidatesOf, directoryNode } from './model/rendezvous.ts'
export { keyOf, keyOfPath, showKey } from './model/resource-key.ts'
