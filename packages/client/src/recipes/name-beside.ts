import { createHash } from 'node:crypto'
import type { Name } from '../base/name.ts'

const NAME_BYTES_MAX = 255

/** The name of a further lock that a recipe needs: `nightly/ran`. A digest stands for a name that leaves no room. */
export function nameBeside(name: Name, ending: string): Name {
  const whole = Buffer.concat([Buffer.from(name), Buffer.from(`/${ending}`)])
  if (whole.length <= NAME_BYTES_MAX) return whole
  return `${createHash('sha256').update(name).digest('hex')}/${ending}`
}
