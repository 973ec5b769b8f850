/**
 * A reservation is a claim on a resource that belongs to no session and no node. Every member has a copy, so
 * whichever node masters the resource enforces it. Hand-over tickets and the markers of `runOnce` are
 * reservations.
 */
import { nameOf, type ResourceKey } from './resource-key.ts'

/** True for a marker of `runOnce`, be it a reservation or an orphan: a range on the name `JOB/ran`. No purge takes it. */
export function isMarker(key: ResourceKey, range: unknown): boolean {
  return range !== undefined && nameOf(key).name.endsWith('/ran')
}

/** No id of a hand-over by orphan has this prefix. */
export const reservationPrefix = 'r.'

/** A client appends this to the id in `redeem`, to say that it will end the reservation itself. */
export const endedByClient = '!'
