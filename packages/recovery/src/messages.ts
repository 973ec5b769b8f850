import type { Epoch } from '@holdfast/primitives'
import { type Check, isOpenUnion, isUint } from '@holdfast/primitives/internal'

/** The messages between the recoveries of two nodes. A link carries them in order and exactly once. */
export type RecoveryMessage =
  /** Records of the sender's tables that the receiver needs in that view. */
  | { readonly kind: 'transfer'; readonly epoch: Epoch; readonly records: readonly unknown[] }
  /** The sender has installed the view, and all its transfers to the receiver came before this message. */
  | { readonly kind: 'transfers-done'; readonly epoch: Epoch }
  /** The sender has opened what it took over in that view. Only members that hand over get this message. */
  | { readonly kind: 'opened'; readonly epoch: Epoch }

/**
 * Maximum records per message. A lock engine record can reach 6.5 KiB, and a frame holds 64 KiB. An oversized
 * message would block its link permanently.
 */
export const transferRecordsMax = 8

const isEpoch = isUint()
const isRecords: Check<unknown[]> = (value) =>
  Array.isArray(value) && value.length >= 1 && value.length <= transferRecordsMax

const isMessage = isOpenUnion<RecoveryMessage>({
  transfer: [{ epoch: isEpoch, records: isRecords }, {}],
  'transfers-done': [{ epoch: isEpoch }, {}],
  opened: [{ epoch: isEpoch }, {}],
})

const kinds: ReadonlySet<unknown> = new Set(['transfer', 'transfers-done', 'opened'])

/** True when a link message is for the recovery, well-formed or not. */
export function isForRecovery(message: unknown): boolean {
  return kinds.has((message as { kind?: unknown } | undefined | null)?.kind)
}

/** The checked message; `undefined` when it is not a well-formed one. */
export function decodeRecoveryMessage(message: unknown): RecoveryMessage | undefined {
  return isMessage(message) ? (message as RecoveryMessage) : undefined
}
