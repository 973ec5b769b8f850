/**
 * An orphan with an id and a TTL: only an adoption with that id can take it, and its holder node frees it on
 * expiry. A ticket is normally a reservation (`reservation.ts`). This form serves the tickets in saved locks,
 * and programs that ask for such an orphan themselves.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { type Check, hasShape, isText, isUint } from '@holdfast/primitives/internal'

/** A hand-over in a call, a message or a record. */
export interface HandOverParams {
  /** 1 to 64 characters that no other hand-over of the resource has. */
  readonly id: string
  /** The orphan's remaining TTL. */
  readonly forMs: Millis
}

/** A hand-over in the tables of a node. */
export interface HandOver {
  readonly id: string
  readonly endsAt: Instant
}

/** The maximum TTL of a hand-over. */
export const handOverMsMax: Millis = 30 * 24 * 3_600_000

export const isHandOverId: Check<string> = isText(64)
/** Validates untrusted hand-over parameters. */
export const isHandOverParams: Check<HandOverParams> = hasShape<HandOverParams>(
  { id: isHandOverId, forMs: isUint(handOverMsMax) },
  {},
)

export function handOverFrom({ id, forMs }: HandOverParams, now: Instant): HandOver {
  return { id, endsAt: now + forMs }
}

/** Rounds the remaining TTL up, so that moving a hand-over never makes it expire early. */
export function handOverParamsAt({ id, endsAt }: HandOver, now: Instant): HandOverParams {
  return { id, forMs: Math.min(handOverMsMax, Math.max(0, Math.ceil(endsAt - now))) }
}
