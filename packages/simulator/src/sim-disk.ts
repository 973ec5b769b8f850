/** A simulated disk that holds one record, with write latency, failures and writes lost in a crash. */
import type { Instant, Millis } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import { drawLatency, type Latency } from './latency.ts'

/** The latency and failure rate of a disk. */
export interface DiskBehaviour {
  /** How long a write takes until it is durable. */
  readonly latency: Latency
  /** How many of a thousand writes fail. The old record then stays. */
  readonly failurePerMille: number
}

/**
 * The record of one node. A write replaces the whole record at once. (A torn record has a wrong checksum and
 * counts as missing.) When the process dies, each unfinished write reaches the disk or is lost.
 */
export interface SimDisk {
  /**
   * The record that the next start of the process reads. `undefined` on an empty, lost or torn disk. A test may
   * replace it.
   */
  record: unknown
  /** Changes the latency and failure rate of later writes. */
  setBehaviour(behaviour: DiskBehaviour): void
}

export interface DiskWrite {
  readonly write: number
  readonly record: unknown
}

export interface DiskPort extends SimDisk {
  /** Begins a write. Returns when it ends, and whether it succeeds. */
  begin(write: DiskWrite, now: Instant): { readonly at: Instant; readonly ok: boolean }
  /** Ends a write. Returns false when the process that began it has died. */
  finish(write: DiskWrite, ok: boolean): boolean
  /** The process has died: each unfinished write reaches the disk or is lost. The newest on the disk counts. */
  cut(): void
}

/** A disk that takes 0.5 to 4 ms for a write, and never fails. */
export const defaultDisk: DiskBehaviour = {
  latency: { kind: 'uniform', minMs: 0.5, maxMs: 4 },
  failurePerMille: 0,
}

export function createDisk(random: Random): DiskPort {
  let inFlight: DiskWrite[] = []
  let behaviour = defaultDisk
  let record: unknown
  let busyUntil: Instant = 0

  return {
    get record(): unknown {
      return record
    },
    set record(next: unknown) {
      record = next
    },
    setBehaviour(next) {
      behaviour = next
    },
    begin(write, now) {
      const length: Millis = drawLatency(behaviour.latency, random)
      const ok = !random.chance(behaviour.failurePerMille, 1_000)
      // A disk writes one record after the other, as a journal does.
      busyUntil = Math.max(busyUntil, now) + length
      inFlight.push(write)
      return { at: busyUntil, ok }
    },
    finish(write, ok) {
      if (!inFlight.includes(write)) return false
      inFlight = inFlight.filter((other) => other !== write)
      if (ok) record = write.record
      return true
    },
    cut() {
      for (const write of inFlight) {
        if (random.chance(1, 2)) record = write.record
      }
      inFlight = []
      busyUntil = 0
    },
  }
}
