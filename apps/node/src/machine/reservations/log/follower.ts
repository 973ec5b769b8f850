/** A voter's copy of the log. It needs no view, so it also serves on a witness, and before the node has joined. */
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import {
  type Append,
  type Batch,
  compareLogs,
  type LogId,
  type LogMessage,
  pageOf,
  type Read,
  type StoredLog,
  type Term,
} from './log.ts'

/** How long a failed write waits before the next attempt. */
const RETRY_MS: Millis = 1_000

export interface Disk {
  /** The log in the last write that has begun. */
  readonly log: StoredLog | undefined
  /** True if the disk has this storage id, and belongs to this cluster. */
  is(storageId: string, cluster: string): boolean
  writeLog(log: StoredLog): void
}

type Send = (to: { readonly node: NodeName; readonly address: string }, reply: LogMessage) => void
type Asked = { readonly node: NodeName; readonly request: Append | Read }

export class Follower {
  readonly #disk: Disk
  readonly #send: Send
  /** What the disk will have after the next write. */
  #log: StoredLog | undefined
  /** The newest log that a primary has sent to this incarnation. */
  #incoming: { readonly id: LogId; readonly batches: Batch[] } | undefined
  /** The last request. Only the primary of the newest view needs an answer. */
  #asked: Asked | undefined
  #isWriting = false
  #retryAt: Instant | undefined

  constructor(disk: Disk, send: Send) {
    this.#disk = disk
    this.#send = send
    this.#log = disk.log
  }

  receive(node: NodeName, request: Append | Read): void {
    if (!this.#disk.is(request.disk, request.cluster)) return
    if (request.epoch < epochIn(request.cluster, this.#log?.header.fence)) return // X3
    if (request.epoch < epochIn(request.cluster, this.#incoming?.id)) return
    if (request.kind === 'log-append') this.#append(request)
    else this.#fence(request)
    this.#asked = { node, request }
  }

  #append({ cluster, epoch, generation, from, snapshot, batches: sent }: Append): void {
    const id = { cluster, epoch, generation }
    if (this.#incoming?.id.cluster !== cluster || compareLogs(this.#incoming.id, id) < 0)
      this.#incoming = { id, batches: [] }
    const { batches } = this.#incoming
    if (compareLogs(this.#incoming.id, id) > 0 || from > batches.length) return
    // A repeated message may bring more, which must not postpone the answer of a slow disk again and again.
    if (this.#isWriting && this.#disk.log?.batches === batches) return
    batches.push(...sent.slice(batches.length - from))
    const { length } = batches
    // After a restart, the voter gets the log again from its beginning (X2).
    if (length < snapshot || (this.#log !== undefined && covers(this.#log, id, length))) return
    this.#log = { header: { ...id, fence: { cluster, epoch } }, batches, length }
  }

  #fence({ cluster, epoch }: Read): void {
    const { header, batches = [], length = 0 } = this.#log ?? {}
    if (epochIn(cluster, header?.fence) === epoch) return
    this.#log = {
      header: { cluster, epoch: 0, generation: 0, ...header, fence: { cluster, epoch } },
      batches: batches.slice(0, length),
      length,
    }
  }

  onStored(isStored: boolean, now: Instant): void {
    this.#isWriting = false
    if (!isStored) this.#retryAt = now + RETRY_MS
  }

  /** Writes what has changed. Answers only what the disk has (X1, X3). */
  flush(now: Instant): void {
    if (this.#isWriting || now < (this.#retryAt ?? now)) return
    const log = this.#log
    if (log !== undefined && (log !== this.#disk.log || this.#retryAt !== undefined)) {
      this.#isWriting = true
      this.#retryAt = undefined
      this.#disk.writeLog(log)
    } else if (this.#asked !== undefined) {
      const { node, request } = this.#asked
      this.#asked = undefined
      const reply = this.#replyTo(request)
      if (reply !== undefined) this.#send({ node, address: request.replyTo }, reply)
    }
  }

  #replyTo({ kind, cluster, epoch, disk, from }: Append | Read): LogMessage | undefined {
    const [incoming, stored] = [this.#incoming, this.#log]
    if (kind === 'log-append')
      return (
        incoming && { kind: 'log-appended', ...incoming.id, disk, length: incoming.batches.length }
      )
    if (stored === undefined) return undefined
    const { fence: _, ...log } = stored.header
    const { length } = stored
    const batches = pageOf(stored.batches, from).slice(0, Math.max(0, length - from))
    return { kind: 'log-page', cluster, epoch, disk, log, length, from, batches }
  }

  deadline(): Instant | undefined {
    return this.#retryAt
  }
}

/** The term's epoch, or 0 if it is of another cluster. */
function epochIn(cluster: string, term: Term | undefined): number {
  return term?.cluster === cluster ? term.epoch : 0
}

/** True if the stored log has all changes in the first `length` batches of that log. */
function covers(stored: StoredLog, id: LogId, length: number): boolean {
  const { header } = stored
  return header.cluster === id.cluster && (compareLogs(header, id) || stored.length - length) >= 0
}
