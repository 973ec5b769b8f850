import { createHash } from 'node:crypto'
import type { Name } from '../base/name.ts'

const NAME_BYTES_MAX = 255

/**
 * The name of a recipe's auxiliary lock, such as `nightly/ran`. If that would be too long, a digest replaces
 * the base name.
 */
export function derivedName(name: Name, suffix: string): Name {
  const whole =
    typeof name === 'string'
      ? `${name}/${suffix}`
      : Buffer.concat([name, Buffer.from(`/${suffix}`)])
  if (Buffer.byteLength(whole) <= NAME_BYTES_MAX) return whole
  return `${createHash('sha256').update(name).digest('hex')}/${suffix}`
}
