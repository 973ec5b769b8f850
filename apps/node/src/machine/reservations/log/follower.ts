/** A voter's copy of the log. It needs no view, so it also serves on a witness, and before the node has joined. */
import type { Instant, Millis, NodeName } from '@holdfast/primitives'
import type { OwnRoom } from '../own-room.ts'
import {
  type Append,
  type Base,
  type Batch,
  compareLogs,
  type LogId,
  type LogMessage,
  pagesOf,
  type Read,
  type StoredLog,
  type Term,
} from './log.ts'

/** How long a failed write waits before the next attempt. */
const RETRY_MS: Millis = 1_000
/** The log takes under half of the memory that a member needs, and a witness has nothing else. */
const MEMBER_FACTOR = 2

export interface Disk {
  /** The log in the last write that has begun. */
  readonly log: StoredLog | undefined
  /** True if the disk has this storage id, and belongs to this cluster. */
  is(storageId: string, cluster: string): boolean
  writeLog(log: StoredLog): void
}

type Send = (to: { readonly node: NodeName; readonly address: string }, reply: LogMessage) => void
type Asked = { readonly node: NodeName; readonly request: Append | Read }

/** A log of which batches are still coming. */
interface Incoming extends Base {
  readonly batches: Batch[]
}

export class Follower {
  readonly #disk: Disk
  readonly #send: Send
  readonly #room: Pick<OwnRoom, 'memory'>
  /** What the disk will have after the next write. */
  #log: StoredLog | undefined
  /** The newest log that a primary has sent to this incarnation. */
  #incoming: Incoming | undefined
  /** The last request. Only the primary of the newest view needs an answer. */
  #asked: Asked | undefined
  #isWriting = false
  /** True from a write's success until the next `flush`. */
  #hasWritten = false
  #retryAt: Instant | undefined

  constructor(disk: Disk, send: Send, room: Pick<OwnRoom, 'memory'>) {
    this.#disk = disk
    this.#send = send
    this.#room = room
    this.#log = disk.log
  }

  /** What this node continues if it becomes the primary. A primary of 0.5.0 does not tell the time of its log. */
  get base(): Base | undefined {
    return Number.isFinite(this.#incoming?.startedAt) ? this.#incoming : undefined
  }

  receive(node: NodeName, request: Append | Read, now: Instant): void {
    if (!this.#disk.is(request.disk, request.cluster)) return
    if (request.epoch < epochIn(request.cluster, this.#log?.header.fence)) return // X3
    if (request.epoch < epochIn(request.cluster, this.#incoming?.id)) return
    if (request.kind === 'log-append') this.#append(request, now)
    else this.#fence(request)
    this.#asked = { node, request }
  }

  #append(request: Append, now: Instant): void {
    const { cluster, epoch, generation, from, snapshot, ancestors = [], atMs = -Infinity } = request
    const id = { cluster, epoch, generation }
    if (this.#incoming?.id.cluster !== cluster || compareLogs(this.#incoming.id, id) < 0)
      this.#incoming = { id, ancestors, batches: this.#shared(request), startedAt: now - atMs }
    const { batches } = this.#incoming
    if (compareLogs(this.#incoming.id, id) > 0) return
    if (from <= batches.length) batches.push(...request.batches.slice(batches.length - from))
    const { length } = batches
    if (length < snapshot || (this.#log !== undefined && covers(this.#log, id, length))) return // X2
    const isContinued = this.#incoming.ancestors.length > 0 && { isContinued: true }
    this.#log = { header: { ...id, fence: { cluster, epoch } }, batches, length, ...isContinued }
  }

  /** The first batches of a new log, as far as this voter has them (X6). After a restart, its disk may have that very log. */
  #shared({ cluster, epoch, generation, ancestors = [] }: Append): Batch[] {
    const [stored, incoming] = [this.#log, this.#incoming]
    const lineage = [{ epoch, generation, length: Infinity }, ...ancestors]
    const sharedBy = (id: LogId | undefined, batches: readonly Batch[] = []): Batch[] => {
      const ancestor = lineage.find((one) => id?.cluster === cluster && compareLogs(one, id) === 0)
      return batches.slice(0, ancestor?.length ?? 0)
    }
    const onDisk = sharedBy(stored?.header, stored?.batches.slice(0, stored.length))
    const inMemory = sharedBy(incoming?.id, incoming?.batches)
    return onDisk.length > inMemory.length ? onDisk : inMemory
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
    this.#hasWritten = isStored
    if (!isStored) this.#retryAt = now + RETRY_MS
  }

  /** Writes what has changed. Answers only what the disk has (X1, X3). */
  flush(now: Instant): void {
    if (this.#isWriting || now < (this.#retryAt ?? now)) return
    const log = this.#log
    if (log !== undefined && (log !== this.#disk.log || this.#retryAt !== undefined)) {
      // More may come during each write, which must not postpone the answer of a slow disk again and again.
      if (this.#hasWritten) this.#acknowledgeWrite()
      this.#isWriting = true
      this.#retryAt = undefined
      this.#disk.writeLog(log)
    } else if (this.#asked !== undefined) {
      const asked = this.#asked
      this.#asked = undefined
      if (asked.request.kind === 'log-read') this.#sendPages(asked, asked.request)
      else this.#acknowledge(asked, this.#incoming?.batches.length ?? 0)
    }
    this.#hasWritten = false
  }

  #acknowledgeWrite(): void {
    const [asked, written] = [this.#asked, this.#disk.log]
    if (asked?.request.kind === 'log-append' && written?.batches === this.#incoming?.batches)
      this.#acknowledge(asked, written?.length ?? 0)
  }

  #acknowledge({ node, request: { disk, replyTo: address } }: Asked, length: number): void {
    const memory = Math.min(MEMBER_FACTOR * this.#room.memory, Number.MAX_SAFE_INTEGER)
    const id = this.#incoming?.id
    if (id) this.#send({ node, address }, { kind: 'log-appended', ...id, disk, length, memory })
  }

  #sendPages({ node }: Asked, { cluster, epoch, disk, replyTo, from, pages = 1 }: Read): void {
    if (this.#log === undefined) return
    const { header, batches, length } = this.#log
    const { fence: _, ...log } = header
    const all = pagesOf(batches.slice(0, length), from, pages)
    for (const page of all) {
      const head = { cluster, epoch, disk, log, length, hasMore: page !== all.at(-1) }
      this.#send({ node, address: replyTo }, { kind: 'log-page', ...head, ...page })
    }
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
