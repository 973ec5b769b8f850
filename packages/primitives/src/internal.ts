/**
 * What only the sibling packages need. It may change with any release.
 * @module
 */
export { PlainError } from './plain-error.ts'
export { isError, isUint8Array, messageOf } from './realms.ts'
export { visible, visibleJson } from './visible.ts'
