/** A hand-over is an orphan that only an adoption with its id takes, and that its holder frees after a time. */
import type { Instant, Millis } from '@holdfast/primitives'
import { type Check, hasShape, isText, isUint } from '@holdfast/primitives/internal'

/** A hand-over in a call, a message or a record. */
export interface HandOverTerms {
  /** 1 to 64 characters that no other hand-over of the resource has. */
  readonly id: string
  /** How long the orphan stays from now on. */
  readonly forMs: Millis
}

/** A hand-over in the tables of a node. */
export interface HandOver {
  readonly id: string
  readonly endsAt: Instant
}

/** The longest time of a hand-over. */
export const handOverMsMax: Millis = 30 * 24 * 3_600_000

export const isHandOverId: Check<string> = isText(64)
/** Checks the terms of a hand-over that come from outside. */
export const isHandOverTerms: Check<HandOverTerms> = hasShape<HandOverTerms>(
  { id: isHandOverId, forMs: isUint(handOverMsMax) },
  {},
)

export function handOverFrom({ id, forMs }: HandOverTerms, now: Instant): HandOver {
  return { id, endsAt: now + forMs }
}

/** The time that is left is rounded up, so a hand-over never ends early because it has moved. */
export function termsAt({ id, endsAt }: HandOver, now: Instant): HandOverTerms {
  return { id, forMs: Math.min(handOverMsMax, Math.max(0, Math.ceil(endsAt - now))) }
}
