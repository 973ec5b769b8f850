import type { Instant } from '@holdfast/primitives'
import type { DurableRecord } from '../model/durable-record.ts'

/**
 * Writes records to the disk. At most one write runs at a time. Records that are saved meanwhile share the
 * next write: only the newest of them is written.
 */
export interface RecordWriter {
  /** How many records were saved. */
  readonly saved: number
  /** How many of the saved records are on the disk, each itself or replaced by a newer one. */
  readonly stored: number
  /** The newest record that is certainly on the disk. */
  readonly onDisk: DurableRecord | undefined
  /** When the write in flight began. */
  readonly writingSince: Instant | undefined
  save(record: DurableRecord, now: Instant): void
  /** Notes that the disk has finished a write. */
  finish(write: number, now: Instant): void
}

interface Write {
  readonly number: number
  readonly record: DurableRecord
  readonly saved: number
  readonly since: Instant
}

/** `found` is the record that was on the disk at the start. */
export function createRecordWriter(
  found: DurableRecord | undefined,
  startWrite: (write: number, record: DurableRecord) => void,
): RecordWriter {
  let latest = found
  let onDisk = found
  let saved = 0
  let stored = 0
  let writes = 0
  let inFlight: Write | undefined

  const begin = (since: Instant): void => {
    if (inFlight !== undefined || latest === undefined || saved === stored) return
    writes += 1
    inFlight = { number: writes, record: latest, saved, since }
    startWrite(writes, latest)
  }

  return {
    get saved() {
      return saved
    },
    get stored() {
      return stored
    },
    get onDisk() {
      return onDisk
    },
    get writingSince() {
      return inFlight?.since
    },
    save(record, now) {
      latest = record
      saved += 1
      begin(now)
    },
    finish(write, now) {
      if (inFlight === undefined || inFlight.number !== write) return
      stored = inFlight.saved
      onDisk = inFlight.record
      inFlight = undefined
      begin(now)
    },
  }
}
