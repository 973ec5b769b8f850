import type { Epoch } from '@holdfast/primitives'
import { hasShape, isListOf, isOneOf, isUint } from '@holdfast/primitives/internal'
import { type Attachment, attachmentRefusal } from './attachment.ts'
import { isEpoch, isId, isView } from './check-view.ts'
import type { View } from './view.ts'

/**
 * A new optional field keeps the number, and any other change takes the next. Format 2 has the same fields, and
 * marks a vacant record with a session timeout, or with items in a table. 0.3.0 ignores the protocol version of a vacant record, and would
 * grant at once, while extended session leases or tickets still run. Format 3 has the members' public keys in place of
 * their shared secret. The register adds those, and that number (`../register/public-keys.ts`).
 */
const FORMATS: readonly SharedRecord['format'][] = [1, 2, 3]

/** The one record that a cluster keeps in a store. It is plain JSON. */
export interface SharedRecord {
  readonly format: 1 | 2 | 3
  /**
   * The version that a compare-and-swap compares, new with each write: 32 random characters, then the write's
   * sequence number.
   */
  readonly stamp: string
  /** The newest epoch that the writer knew to be active. */
  readonly active: Epoch
  readonly view: View
  /** Absent until the layer above has used it. An older writer may drop it. */
  readonly attachment?: Attachment
  /** The last records of the clusters that this one succeeds, newest first. An older writer may drop it. */
  readonly predecessors?: readonly RecordVersion[]
}

/** The position of a record in the write history. */
export interface RecordVersion {
  readonly clusterId: string
  /** `founded + epoch` of its view. */
  readonly era: number
  /** The sequence number of the write. */
  readonly serial: number
}

const PREDECESSORS_MAX = 8

/** A missing record precedes all others. */
export function versionOf(record: SharedRecord | undefined): RecordVersion {
  const { clusterId = '', founded = 0, epoch = 0 } = record?.view ?? {}
  return { clusterId, era: founded + epoch, serial: (record && serialOf(record)) ?? 0 }
}

export function precedes(a: Omit<RecordVersion, 'clusterId'>, b: typeof a): boolean {
  return (a.era - b.era || a.serial - b.serial) < 0
}

/** The predecessors for a write of this view over `before`. */
export function predecessorsOf(
  view: View,
  before: SharedRecord | undefined,
): readonly RecordVersion[] {
  const { predecessors = [] } = before ?? {}
  if (before === undefined || before.view.clusterId === view.clusterId) return predecessors
  return [versionOf(before), ...predecessors].slice(0, PREDECESSORS_MAX)
}

/** The write's sequence number in its cluster. `undefined` for a stamp without one, from before 0.2.0. */
export function serialOf({ stamp }: SharedRecord): number | undefined {
  return /^\w{32}\d{1,15}$/.test(stamp) ? Number(stamp.slice(32)) : undefined
}

const isShared = hasShape<Omit<SharedRecord, 'attachment'>>(
  { format: isOneOf(FORMATS), stamp: isId, active: isEpoch, view: isView },
  {
    predecessors: isListOf(
      hasShape<RecordVersion>({ clusterId: isId, era: isUint(), serial: isUint() }, {}),
      1_024,
    ),
  },
)

/**
 * An error message for the operator if this release cannot use what the store returned; otherwise
 * `undefined`.
 */
export function sharedRecordRefusal(value: unknown): string | undefined {
  if (value === undefined) return undefined
  if (isShared(value) && (value as SharedRecord).view.store !== undefined)
    return attachmentRefusal((value as SharedRecord).attachment)
  const { format } = Object(value) as { readonly format?: unknown }
  if (typeof format === 'number' && !FORMATS.some((known) => known === format)) {
    return (
      `the record in the store has format ${format}, and this release reads up to format ${FORMATS.at(-1)}: ` +
      'run the release that wrote it, or give this cluster another name'
    )
  }
  return (
    'the record in the store is damaged, or is not of Holdfast: ' +
    'give this cluster another name, or stop all its nodes and delete the record'
  )
}
