/**
 * Recognises values of any realm. Jest, jsdom and `node:vm` give a program classes of its own, so that `instanceof`
 * fails for what Node.js makes.
 */

const ERROR_TAGS = ['[object Error]', '[object DOMException]']

/** True for a `Uint8Array`, and so for a `Buffer`. */
export function isUint8Array(value: unknown): value is Uint8Array {
  if (value instanceof Uint8Array) return true
  return ArrayBuffer.isView(value) && tagOf(value) === '[object Uint8Array]'
}

/** True for an `Error` of any class. */
export function isError(value: unknown): value is Error {
  return value instanceof Error || ERROR_TAGS.includes(tagOf(value))
}

/** The message of an error, or the text of anything else that was thrown. */
export function messageOf(thrown: unknown): string {
  return isError(thrown) ? thrown.message : String(thrown)
}

function tagOf(value: unknown): string {
  return Object.prototype.toString.call(value)
}
