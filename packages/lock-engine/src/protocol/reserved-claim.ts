/** What a reservation claims. Nodes and stores pass it around as JSON, so a new field must be optional. */
import { hasShape, isText } from '@holdfast/primitives/internal'
import { nameBytesMax, valueBytesMax } from '../model/limits.ts'
import type { LockMode } from '../model/lock-mode.ts'
import type { LockRange } from '../model/messages.ts'
import { isLabel, isMode, isOwner, isPriority } from './lock-messages.ts'

export interface ReservedClaim {
  readonly space: string
  readonly name: string
  readonly mode: LockMode
  /** As in `0-9`. */
  readonly range?: string
  readonly owner?: string
  readonly label?: string
  readonly priority?: number
  /** The value block, one character per byte, if the claim keeps all writers out. */
  readonly value?: string
}

const isClaim = hasShape<ReservedClaim>(
  { space: isText(nameBytesMax), name: isText(nameBytesMax), mode: isMode },
  {
    range: (text) => typeof text === 'string' && /^\d{1,20}-\d{1,20}$/.test(text),
    owner: isOwner,
    label: isLabel,
    priority: isPriority,
    value: isText(valueBytesMax),
  },
)

/** `undefined` for malformed text. */
export function parseClaim(text: string): ReservedClaim | undefined {
  try {
    const claim: unknown = JSON.parse(text)
    return isClaim(claim) ? (claim as ReservedClaim) : undefined
  } catch {
    return undefined
  }
}

export function rangeOf({ range }: ReservedClaim): LockRange | undefined {
  if (range === undefined) return undefined
  const [start = 0n, end = 0n] = range.split('-').map(BigInt)
  return { start, end }
}

export function bytesOf({ value }: ReservedClaim): Uint8Array | undefined {
  return value === undefined ? undefined : Uint8Array.from(value, (one) => one.charCodeAt(0))
}
