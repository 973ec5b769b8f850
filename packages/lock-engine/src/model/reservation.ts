/**
 * A reservation is a claim on a resource that belongs to no session and no node. Every member has a copy, so
 * whichever node masters the resource enforces it. Hand-over tickets and the markers of `runOnce` are
 * reservations, and one backs each persistent lock.
 */
import type { Millis } from '@holdfast/primitives'
import { type Check, hasShape, isText, isUint } from '@holdfast/primitives/internal'
import { nameOf, type ResourceKey } from './resource-key.ts'

export const markerSuffix = '/ran'

/** True for a marker of `runOnce`, be it a reservation or an orphan: a range on the name `JOB/ran`. No purge takes it. */
export function isMarker(key: ResourceKey, range: unknown): boolean {
  return range !== undefined && nameOf(key).name.endsWith(markerSuffix)
}

/** What a ticket says of its reservation. */
export interface HandOverParams {
  readonly id: string
  /** Its TTL. */
  readonly forMs: Millis
}

/** The maximum TTL of a ticket. */
export const handOverMsMax: Millis = 30 * 24 * 3_600_000

export const isHandOverId: Check<string> = isText(64)

/** Checks the terms of a hand-over that a peer has sent. */
export const isHandOverParams: Check<HandOverParams> = hasShape<HandOverParams>(
  { id: isHandOverId, forMs: isUint(handOverMsMax) },
  {},
)

/** Begins the ids that a client chooses. A client of 0.5.0 redeems no reservation without it. */
export const reservationPrefix = 'r.'

/** A client appends this to the id in `redeem`, to say that it will end the reservation itself. */
export const endedByClient = '!'

/** What a node needs to back a lock of one of its sessions. Only a granted lock has the optional fields. */
export interface LockBacking {
  /** The name by which its reservations refer to the lock. */
  readonly name: string
  /** True if the lock is persistent, or above a persistent one. */
  readonly stays?: boolean
  /** The session's number of the lock above it. */
  readonly parent?: number | undefined
  /** The text of a reservation for the granted mode and range. */
  readonly claim?: string
  /** The names of the locks whose orphan it has adopted. */
  readonly inherits?: readonly string[] | undefined
}
