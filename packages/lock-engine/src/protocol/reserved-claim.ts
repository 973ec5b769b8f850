/** What a reservation claims. Nodes and stores pass it around as JSON, so a new field must be optional. */
import type { NodeId } from '@holdfast/primitives'
import { hasShape, isListOf, isText } from '@holdfast/primitives/internal'
import { levelsMax, nameBytesMax, valueBytesMax } from '../model/limits.ts'
import { canWriteValue, type LockMode } from '../model/lock-mode.ts'
import type { LockRange } from '../model/messages.ts'
import { markerSuffix } from '../model/reservation.ts'
import type { Route } from '../model/route.ts'
import type { EngineView } from '../model/view.ts'
import { isLabel, isLockName, isMode, isOwner, isPriority } from './lock-messages.ts'

export interface ReservedClaim {
  readonly space: string
  readonly name: string
  /** The names above it. Only the backing of a persistent lock has them. */
  readonly path?: readonly string[]
  readonly mode: LockMode
  /** As in `0-9`. */
  readonly range?: string
  readonly owner?: string
  readonly label?: string
  readonly priority?: number
  /** The value block, one character per byte, if the claim keeps all writers out. */
  readonly value?: string
  /** The persistent lock that this reservation backs: see `lockName`. */
  readonly backs?: string
}

const isClaim = hasShape<ReservedClaim>(
  { space: isText(nameBytesMax), name: isText(nameBytesMax), mode: isMode },
  {
    range: (text) => typeof text === 'string' && /^\d{1,20}-\d{1,20}$/.test(text),
    path: isListOf(isText(nameBytesMax), levelsMax),
    owner: isOwner,
    label: isLabel,
    priority: isPriority,
    value: isText(valueBytesMax),
    backs: isLockName,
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

/**
 * False if the reservation needs no resource at a master while nobody uses the name: a marker, or a ticket that keeps all
 * writers out and has no value to show to readers.
 */
export function needsResource({ name, mode, range, owner, value, backs }: ReservedClaim): boolean {
  if (backs !== undefined) return true
  if (range !== undefined) return !name.endsWith(markerSuffix)
  return !canWriteValue(mode) || owner !== undefined || Boolean(value)
}

export function rangeOf({ range }: ReservedClaim): LockRange | undefined {
  if (range === undefined) return undefined
  const [start = 0n, end = 0n] = range.split('-').map(BigInt)
  return { start, end }
}

export function textOfRange(range: LockRange | undefined): string | undefined {
  return range && `${range.start}-${range.end}`
}

/** Names a lock for all time. A session that cannot fail over ends with the process of its node. */
export function lockName(
  { founded = 0, members }: EngineView,
  { holder, session, route }: { holder: NodeId; session: number; route: Route | undefined },
  lock: number,
): string {
  if (route !== undefined) return `${route.id}#${lock}`
  const joined = members.find(({ id }) => id === holder)?.joined
  return `${founded}.${joined}.${holder}.${session}#${lock}`
}

export function bytesOf({ value }: ReservedClaim): Uint8Array | undefined {
  return value === undefined ? undefined : Uint8Array.from(value, (one) => one.charCodeAt(0))
}
