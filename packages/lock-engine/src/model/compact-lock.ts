import type { Epoch, Instant, NodeId } from '@holdfast/primitives'
import { eraOf, tokenOf } from './fencing-tokens.ts'
import { flag, has } from './flags.ts'
import { canWrite, canWriteValue, type LockMode, lockModes, rankOf } from './lock-mode.ts'
import type { ValueBlock } from './messages.ts'
import { keyOf, type ResourceKey } from './resource-key.ts'
import { emptyValue } from './value-block.ts'
import type { EngineView } from './view.ts'

/**
 * A compact lock: the only lock on its resource. This one object replaces
 * the holder's lock, the master copy, the resource and the directory entry. Session 0 marks an idle name
 * without a lock.
 *
 * Avoid adding fields: each costs 8 bytes, and a node may have millions of these objects.
 */
export interface CompactLock {
  readonly name: string
  common: SharedFields
  session: number
  lock: number
  /** Bits of `traits` and of `mark`. The three lowest bits are the rank of the mode. */
  terms: number
  /** The counter of the newest token of this name. */
  counter: number
  /** When the lock was granted or freed, in whole milliseconds. Fractions would take 16 bytes more. */
  since: Instant
}

/** The fields that many compact locks have in common. They share one such object. */
export interface SharedFields {
  readonly space: string
  /** The era in which the latest token was issued. */
  readonly era: number
  readonly takenOver: Epoch
  /** The directory node that knows the master of the name. */
  readonly entryAt: NodeId
  /** The label of the current or last lock. */
  readonly label: string | undefined
}

/** The number of the attempt at which the request of a compact lock counts as granted. */
export const onlyAttempt = 1

const rankBits = 7

type Mark = 'claimed' | 'rebuilt' | 'processCopy' | 'masterCopy' | 'handedOver' | 'intact'

/** The bits of `terms` that a session failover or a takeover sets. See `../reclaim/README.md`. */
export const mark: Readonly<Record<Mark, number>> = {
  /** The client has listed the lock, and no master has confirmed it. Only its session has the object. */
  claimed: 1 << 24,
  /** The name came by a takeover, without its token counter. Its value block is lost unless it is `intact`. */
  rebuilt: 1 << 25,
  /** Another node masters the name. Only the session has the object. */
  processCopy: 1 << 26,
  /** No session of this node has the lock. Only the table of names has the object. */
  masterCopy: 1 << 27,
  /** The old master has reported that this was the only lock on the name. */
  handedOver: 1 << 28,
  /** The value block of a rebuilt name is still empty and valid. */
  intact: 1 << 29,
}

/** The bits of `terms` that are no marks. */
export const plainTerms: number = rankBits | flag.notify | flag.alone
/** The marks that a living old master gives a name. */
export const handoverMarks: number = mark.handedOver | mark.intact
export const transferredTerms: number = plainTerms | handoverMarks

/** A compact lock that another node knows, or knew. */
export interface NumberedLock extends CompactLock {
  /** The holder's number, which names the lock between nodes. */
  readonly number: number
}

/** A lock keeps its number when its holder takes the name over, because the old master's handover uses it. */
export function reportedNumberOf(compact: CompactLock): number | undefined {
  return has(compact.terms, mark.rebuilt) ? (compact as Partial<NumberedLock>).number : undefined
}

/** A lost value is what `survivingValue` decides for one lock that has never used the value block. */
export function valueOfCompact(compact: CompactLock): ValueBlock {
  if (!has(compact.terms, mark.rebuilt) || has(compact.terms, mark.intact)) return emptyValue
  return { ...emptyValue, sequence: canWriteValue(modeOf(compact)) ? 0 : 1, valid: false }
}

/** The marks of a lock that is not in the table of names. */
export const unmastered: number = mark.claimed | mark.processCopy

/** The fields of a compact lock, in the order that gives all such objects one hidden class. */
export function compactWith(compact: CompactLock, terms: number): CompactLock {
  const { name, common, session, lock, counter, since } = compact
  return { name, common, session, lock, terms, counter, since }
}

export function keyOfCompact({ name, common }: CompactLock): ResourceKey {
  return keyOf({ space: common.space, name })
}

export function packModeAndFlags(mode: LockMode, notify: boolean, alone: boolean): number {
  return rankOf(mode) | (notify ? flag.notify : 0) | (alone ? flag.alone : 0)
}

/** Tokens of a newer view are above all others, so the counter begins again in each view. */
export function counterOf(view: EngineView, { counter, common }: CompactLock): number {
  return common.era === eraOf(view) ? counter : 0
}

export function modeOf({ terms }: CompactLock): LockMode {
  return lockModes[terms & rankBits] ?? 'NL'
}

export function isNotified({ terms }: CompactLock): boolean {
  return has(terms, flag.notify)
}

export function isAlone({ terms }: CompactLock): boolean {
  return has(terms, flag.alone)
}

/** The token of the current grant; `undefined` in a mode that cannot write. */
export function tokenOfCompact(compact: CompactLock): bigint | undefined {
  return canWrite(modeOf(compact)) ? tokenOf(compact.common.era, compact.counter) : undefined
}
