import type { NodeName } from '@holdfast/primitives'
import { hasShape, isNodeName, isOneOf, isText } from '@holdfast/primitives/internal'
import type { Ballot } from './ballot.ts'
import { isAccepted, isBallot, isEpoch, isId, isView } from './check-view.ts'
import type { AcceptedView } from './messages.ts'
import { formatRefusal, migrate, RECORD_FORMAT } from './record-formats.ts'
import { checkTiming, type MembershipTiming, TIMING_DEFAULT } from './timing.ts'
import type { View } from './view.ts'

/**
 * A voter's persistent state, replaced atomically on each write. A message that depends on a record is sent
 * only once that record is on disk. Otherwise a restarted voter could contradict itself, and two views could
 * be decided for one epoch.
 */
export interface DurableRecord {
  /** `record-formats.ts` lists the formats. */
  readonly format: 1
  readonly cluster: string
  readonly node: NodeName
  /**
   * The identity of the disk, made with its first record. A replaced disk has another identity, and has no
   * vote until a view gives it one.
   */
  readonly storageId: string
  readonly promised?: Ballot
  readonly accepted?: AcceptedView
  /** The newest decided view. */
  readonly view?: View
  /**
   * The highest `founded + epoch` of the clusters that this node abandoned for another with the same name.
   * Kept until that one admits it.
   */
  readonly formerEra?: number
}

const isRecord = hasShape<DurableRecord>(
  {
    format: isOneOf([RECORD_FORMAT]),
    cluster: isText(Number.POSITIVE_INFINITY),
    node: isNodeName,
    storageId: isId,
  },
  { promised: isBallot, accepted: isAccepted, view: isView, formerEra: isEpoch },
)

export type LoadedRecord =
  | { readonly kind: 'none' }
  | { readonly kind: 'record'; readonly record: DurableRecord }
  | { readonly kind: 'refused'; readonly reason: string }

/** Migrates and checks the value that the disk returned. Never throws. */
export function loadRecord(
  stored: unknown,
  cluster: string,
  node: NodeName,
  timing: MembershipTiming = TIMING_DEFAULT,
): LoadedRecord {
  if (stored === undefined) return { kind: 'none' }
  const reason = formatRefusal(stored)
  if (reason !== undefined) return { kind: 'refused', reason }
  // An invalid timing is a configuration error, and must not make the record look corrupt.
  const value = migrate(stored, checkTiming(timing).length === 0 ? timing : TIMING_DEFAULT)
  if (!isRecord(value)) {
    return { kind: 'refused', reason: 'the record is damaged, so this node must not vote with it' }
  }
  const record = value as DurableRecord
  if (record.cluster !== cluster) {
    return { kind: 'refused', reason: `the record is of cluster ${record.cluster}, not ${cluster}` }
  }
  if (record.node !== node) {
    return { kind: 'refused', reason: `the record is of node ${record.node}, not ${node}` }
  }
  return { kind: 'record', record }
}
