/** The messages that replicate reservations. Each counts only in the view in which it was sent. */
import { type AttachedItem, isAttachedItem } from '@holdfast/membership/internal'
import {
  hasShape,
  isListOf,
  isOneOf,
  isOpenUnion,
  isText,
  isUint,
} from '@holdfast/primitives/internal'
import { BUCKETS } from './buckets.ts'

/** The `nonce` of an end by expiry or purge. */
export const ABANDONED = 'abandoned'

export type Outcome = 'done' | 'gone' | 'retry' | 'full'

/** From a member to the primary. */
export type Request =
  | { readonly kind: 'reservation-ask-put'; readonly ask: number; readonly item: AttachedItem }
  | {
      readonly kind: 'reservation-ask-end'
      readonly ask: number
      readonly id: string
      readonly nonce: string
    }

/** From the primary to all members. Links keep the order, so each member counts the serial itself. */
export type Change =
  | { readonly kind: 'reservation-put'; readonly item: AttachedItem }
  | { readonly kind: 'reservation-end'; readonly id: string; readonly nonce: string }
  | { readonly kind: 'reservation-drop'; readonly id: string }

/** One entry of the primary's list. `nonce` is present while the reservation ends. */
export interface Row {
  readonly item: AttachedItem
  readonly nonce?: string
}

/** A part of the state transfer. A whole list, as for a member of 0.5.0, has only `rows`. */
export interface Rows {
  readonly kind: 'reservation-rows'
  readonly rows: readonly Row[]
  /** The buckets that are complete with this message, and how many are not. */
  readonly buckets?: readonly number[]
  readonly left?: number
  /** What the whole list takes. */
  readonly memory?: number
}

/** The serials up to which a member has applied the changes, and has written them to the store. */
export interface Ack {
  readonly kind: 'reservation-ack'
  readonly applied: number
  readonly stored: number
  /** How many bytes the store takes from this member, if that is limited. */
  readonly capacity?: number
}

export type ReservationMessage =
  | Request
  | Change
  | { readonly kind: 'reservation-digests'; readonly digests: readonly number[] }
  | Rows
  | { readonly kind: 'reservation-room'; readonly memory: number; readonly node: string }
  | Ack
  | { readonly kind: 'reservation-answer'; readonly ask: number; readonly outcome: Outcome }

const [ask, id, nonce, item] = [isUint(), isText(64), isText(64), isAttachedItem]

const isMessage = isOpenUnion<ReservationMessage>({
  'reservation-ask-put': [{ ask, item }, {}],
  'reservation-ask-end': [{ ask, id, nonce }, {}],
  'reservation-put': [{ item }, {}],
  'reservation-end': [{ id, nonce }, {}],
  'reservation-drop': [{ id }, {}],
  'reservation-digests': [{ digests: isListOf(isUint(), BUCKETS) }, {}],
  'reservation-rows': [
    { rows: isListOf(hasShape<Row>({ item }, { nonce }), 1_024) },
    { buckets: isListOf(isUint(BUCKETS), BUCKETS), left: isUint(BUCKETS), memory: isUint() },
  ],
  'reservation-room': [{ memory: isUint(), node: isText(64) }, {}],
  'reservation-ack': [{ applied: isUint(), stored: isUint() }, { capacity: isUint() }],
  'reservation-answer': [{ ask, outcome: isOneOf(['done', 'gone', 'retry', 'full']) }, {}],
})

export function isReservationMessage(message: unknown): message is ReservationMessage {
  return isMessage(message)
}
