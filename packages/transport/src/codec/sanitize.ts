/**
 * Sanitizes values before encoding. The MessagePack library writes some that the receiver's scan would
 * refuse, closing the channel, or that would decode differently.
 */

const BYTE_ORDER_MARK = 0xfeff
const [BIGINT_MIN, BIGINT_MAX] = [-(2n ** 63n), 2n ** 64n - 1n]

/**
 * The value itself, or a copy with U+FFFD in place of each lone surrogate and leading byte order mark. A
 * message gets those by quoting a name or being truncated. Throws `RangeError` for a bigint beyond 64 bits.
 */
export function sanitize(value: unknown, depthLeft: number): unknown {
  if (typeof value === 'string') return sanitizeString(value)
  if (typeof value === 'bigint' && (value < BIGINT_MIN || value > BIGINT_MAX)) {
    throw new RangeError(`${value} does not fit into 64 bits`)
  }
  // The library refuses what is too deep.
  if (typeof value !== 'object' || value === null || depthLeft === 0) return value
  if (Array.isArray(value)) return sanitizeList(value, depthLeft - 1)
  return ArrayBuffer.isView(value) ? value : sanitizeFields(value, depthLeft - 1)
}

function sanitizeString(text: string): string {
  const whole = text.isWellFormed() ? text : text.toWellFormed()
  return whole.charCodeAt(0) === BYTE_ORDER_MARK ? `\ufffd${whole.slice(1)}` : whole
}

function sanitizeList(list: readonly unknown[], depthLeft: number): readonly unknown[] {
  let result = list
  for (let at = 0; at < list.length; at += 1) {
    const item = sanitize(list[at], depthLeft)
    if (item !== list[at]) result = result.with(at, item)
  }
  return result
}

function sanitizeFields(fields: object, depthLeft: number): object {
  let result = fields
  for (const key in fields) {
    const given: unknown = fields[key as keyof object]
    const field = sanitize(given, depthLeft)
    if (field !== given) result = { ...result, [key]: field }
  }
  return result
}
