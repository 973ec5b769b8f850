/** The primary's end of one log: it sends the batches to the voters, and learns how many a quorum has on disk. */
import type { View } from '@holdfast/membership'
import { type AttachedItem, isQuorum, type ViewVoter } from '@holdfast/membership/internal'
import type { Instant } from '@holdfast/primitives'
import {
  type Append,
  type Appended,
  BATCH_BYTES,
  type Batch,
  compareLogs,
  type LogChange,
  type LogId,
  pageOf,
  sizeOfChange,
} from './log.ts'

/** A log is compacted when its changes are longer than this, and than its snapshot. */
const COMPACTED_BYTES_MIN = 2 ** 20

/** One message at a time is on its way to a voter, so the changes of that time share a write. */
interface Cursor {
  readonly voter: ViewVoter
  length: number
  /** When the message that is on its way counts as lost. */
  resendAt: Instant
}

export class Writer {
  readonly #view: View
  readonly #id: LogId
  readonly #startedAt: Instant
  readonly #batches: Batch[] = []
  /** For each batch, the serial of the last change that it completes. */
  readonly #serials: number[] = []
  readonly #snapshot: { readonly length: number; readonly bytes: number }
  readonly #cursors: readonly Cursor[]
  #bytes = 0

  /** `items`: the reservations after the change `serial` of this view. */
  constructor(
    view: View,
    generation: number,
    { items, serial }: { readonly items: readonly AttachedItem[]; readonly serial: number },
    now: Instant,
  ) {
    this.#view = view
    this.#id = { cluster: view.clusterId, epoch: view.epoch, generation }
    this.#startedAt = now
    this.append(items, serial, now)
    this.#snapshot = { length: this.#batches.length, bytes: this.#bytes }
    this.#cursors = view.voters.map((voter) => ({ voter, length: 0, resendAt: now }))
  }

  get isLong(): boolean {
    const { bytes } = this.#snapshot
    return this.#bytes - bytes > Math.max(bytes, COMPACTED_BYTES_MIN)
  }

  /** Without changes, this only notes the time. */
  append(all: readonly LogChange[], serial: number, now: Instant): void {
    const atMs = Math.floor(now - this.#startedAt)
    let [start, bytes] = [0, 0]
    for (const [index, change] of all.entries()) {
      if (bytes >= BATCH_BYTES) {
        this.#push({ atMs, changes: all.slice(start, index) }, this.#serials.at(-1) ?? -1, bytes)
        ;[start, bytes] = [index, 0]
      }
      bytes += sizeOfChange(change)
    }
    this.#push({ atMs, changes: all.slice(start) }, serial, bytes)
  }

  #push(batch: Batch, serial: number, bytes: number): void {
    this.#batches.push(batch)
    this.#serials.push(serial)
    this.#bytes += bytes + 32
  }

  /** The serial of the last change that a quorum has on disk (X1). */
  stored(): number | undefined {
    const isOnQuorum = (length: number): boolean =>
      isQuorum(
        this.#view,
        this.#cursors.filter((one) => one.length >= length).map(({ voter }) => voter.node),
      )
    const most = Math.max(0, ...this.#cursors.map(({ length }) => length).filter(isOnQuorum))
    return most < this.#snapshot.length ? undefined : this.#serials[most - 1]
  }

  onAppended(reply: Appended, now: Instant): void {
    const cursor = this.#cursors.find(({ voter }) => voter.storageId === reply.disk)
    if (cursor === undefined || reply.cluster !== this.#id.cluster) return
    if (compareLogs(reply, this.#id) !== 0 || reply.length === cursor.length) return
    cursor.length = Math.min(reply.length, this.#batches.length)
    cursor.resendAt = now
  }

  flush(send: (to: ViewVoter, request: Omit<Append, 'replyTo'>) => void, now: Instant): void {
    for (const cursor of this.#cursors) {
      const { voter, length: from } = cursor
      if (from === this.#batches.length || now < cursor.resendAt) continue
      cursor.resendAt = now + this.#view.timing.heartbeatMs
      const [snapshot, batches] = [this.#snapshot.length, pageOf(this.#batches, from)]
      send(voter, {
        kind: 'log-append',
        ...this.#id,
        disk: voter.storageId,
        from,
        snapshot,
        batches,
      })
    }
  }

  deadline(): Instant | undefined {
    const behind = this.#cursors.filter(({ length }) => length < this.#batches.length)
    return behind.length > 0 ? Math.min(...behind.map(({ resendAt }) => resendAt)) : undefined
  }
}
