/** Facts that a master needs only because it took a resource over. `finishRebuild` drops most of them. */
import type { LockId } from '../lock-id.ts'
import type { ValueBlock } from '../messages.ts'
import type { ConversionInFlight, UnlockInFlight, WriterRecord } from './transfer.ts'

export interface RebuiltLock {
  /**
   * A conversion that the former master may have carried out. Until it ends, the holder may not know what
   * its lock has. Only a lock with such a conversion keeps this object after the resource was opened.
   */
  readonly conversion: ConversionInFlight | undefined
  /**
   * Whether that conversion must still write the value block. `maybe`: the former master may have written
   * it, and others may have written since.
   */
  readonly write: 'due' | 'maybe' | 'done'
  /** The value block as the holder last read or wrote it. */
  readonly value: ValueBlock | undefined
  /** The newest sequence number of the value block that the holder knows. */
  readonly known: number
  readonly unlock: UnlockInFlight | undefined
  /** The lock of which this one is a backup. */
  readonly partner: LockId | undefined
}

export interface RebuiltResource {
  /** The newest sequence number of the value block that any holder knows. */
  known: number
  /** From a former master that is alive. */
  fromFormerMaster: ValueOfFormerMaster | undefined
}

/** The value block, and every lock that could write it. */
export interface ValueOfFormerMaster {
  readonly value: ValueBlock
  readonly writers: WriterRecord[]
}
