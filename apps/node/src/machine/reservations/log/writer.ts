/** The primary's end of one log: it sends the batches to the voters, and learns how many a quorum has on disk. */
import type { View } from '@holdfast/membership'
import { type AttachmentSource, isQuorum, type ViewVoter } from '@holdfast/membership/internal'
import type { Instant } from '@holdfast/primitives'
import {
  ANCESTORS_MAX,
  type Ancestor,
  type Append,
  type Appended,
  BATCH_BYTES,
  type Base,
  type Batch,
  compareLogs,
  type LogChange,
  type LogId,
  pagesOf,
  replay,
  STEP_CHANGES,
  type Steps,
  sizeOfBatches,
  sizeOfChange,
} from './log.ts'
import { Window } from './window.ts'

/** One window at a time is on its way to a voter, so the changes of that time share a write. */
interface Cursor {
  readonly voter: ViewVoter
  readonly window: Window
  /** What the voter has. Until it answers, the writer assumes that it has the base, which never covers the snapshot. */
  length: number
  sent: number
}

export class Writer implements Base {
  readonly id: LogId
  readonly ancestors: readonly Ancestor[]
  readonly batches: Batch[]
  readonly startedAt: Instant
  bytes: number
  readonly #view: View
  /** By the number of batches, the serial of the last change that they complete. */
  readonly #serials: number[] = []
  /** Absent until `seal`. */
  #snapshot: number | undefined
  readonly #cursors: readonly Cursor[]

  constructor(view: View, generation: number, base: Base | undefined, now: Instant) {
    const { length } = base?.batches ?? []
    this.#view = view
    this.id = { cluster: view.clusterId, epoch: view.epoch, generation }
    this.batches = [...(base?.batches ?? [])]
    this.ancestors = base ? ancestorsOf(base) : []
    this.startedAt = base?.startedAt ?? now
    this.bytes = base instanceof Writer ? base.bytes : sizeOfBatches(this.batches)
    this.#cursors = view.voters.map((voter) => {
      const window = new Window(view.timing.heartbeatMs, now)
      return { voter, window, length, sent: length }
    })
  }

  get isSealed(): boolean {
    return this.#snapshot !== undefined
  }

  /** Appends what the base lacks of these items, and ends its others. The caller appends the changes of that time afterwards. */
  *appendDifferences(source: Pick<AttachmentSource, 'items'>, from: Instant): Steps {
    const known = yield* replay([...this.batches])
    let [now, visits] = [this.batches.length > 0 ? yield : from, 0]
    const changes: LogChange[] = []
    const endStep = (): void => this.#push(changes.splice(0), now)
    for (const item of source.items(() => now)) {
      if (!known.delete(item.id)) changes.push(item)
      if (++visits % STEP_CHANGES === 0) now = yield endStep()
    }
    for (const id of known.keys()) if (changes.push(id) === STEP_CHANGES) now = yield endStep()
    endStep()
  }

  /** With these last changes the log has the list as of `serial`. From now on it goes to the voters. */
  seal(changes: readonly LogChange[], serial: number, now: Instant): void {
    this.append(changes, serial, now)
    this.#snapshot = this.batches.length
  }

  /** Without changes, this only notes the time. */
  append(changes: readonly LogChange[], serial: number, now: Instant): void {
    if (changes.length === 0) this.#pushBatch([], now)
    else this.#push(changes, now)
    this.#serials[this.batches.length] = serial
  }

  #push(all: readonly LogChange[], now: Instant): void {
    let [start, bytes] = [0, 0]
    for (const [index, change] of all.entries()) {
      bytes += sizeOfChange(change)
      if (bytes < BATCH_BYTES && index < all.length - 1) continue
      this.#pushBatch(all.slice(start, index + 1), now)
      ;[start, bytes] = [index + 1, 0]
    }
  }

  #pushBatch(changes: readonly LogChange[], now: Instant): void {
    const batch = { atMs: this.#timeAt(now), changes }
    this.#serials[this.batches.length + 1] = this.#serials[this.batches.length] ?? -1
    this.batches.push(batch)
    this.bytes += sizeOfBatches([batch])
  }

  /** The base may have come late, which makes its start seem later. */
  #timeAt(now: Instant): number {
    return Math.max(Math.floor(now - this.startedAt), this.batches.at(-1)?.atMs ?? 0)
  }

  /** The serial of the last change that a quorum has on disk (X1). */
  stored(): number | undefined {
    const isOnQuorum = (length: number): boolean =>
      isQuorum(
        this.#view,
        this.#cursors.filter((one) => one.length >= length).map(({ voter }) => voter.node),
      )
    const most = Math.max(0, ...this.#cursors.map(({ length }) => length).filter(isOnQuorum))
    return most < (this.#snapshot ?? Infinity) ? undefined : this.#serials[most]
  }

  onAppended(reply: Appended, now: Instant): void {
    const cursor = this.#cursors.find(({ voter }) => voter.storageId === reply.disk)
    if (cursor === undefined || reply.cluster !== this.id.cluster) return
    if (compareLogs(reply, this.id) !== 0 || reply.length === cursor.length) return
    cursor.window.onAnswer(reply.length < cursor.length || reply.length >= cursor.sent, now)
    cursor.length = Math.min(reply.length, this.batches.length)
  }

  flush(send: (to: ViewVoter, request: Omit<Append, 'replyTo'>) => void, now: Instant): void {
    const [snapshot, { ancestors, bytes }] = [this.#snapshot, this]
    if (snapshot === undefined) return
    for (const cursor of this.#cursors) {
      const { voter, window, length } = cursor
      if (length === this.batches.length || now < window.dueAt) continue
      const head = { ...this.id, disk: voter.storageId, snapshot, atMs: this.#timeAt(now), bytes }
      const lineage = length < snapshot && { ancestors }
      for (const page of pagesOf(this.batches, length, window.open(now))) {
        cursor.sent = page.from + page.batches.length
        send(voter, { kind: 'log-append', ...head, ...lineage, ...page })
      }
    }
  }

  deadline(): Instant | undefined {
    const behind = this.#cursors.filter(({ length }) => length < this.batches.length)
    if (!this.isSealed || behind.length === 0) return undefined
    return Math.min(...behind.map(({ window }) => window.dueAt))
  }
}

/** The newest come first. */
function ancestorsOf({ id: { epoch, generation }, ancestors, batches }: Base): readonly Ancestor[] {
  return [{ epoch, generation, length: Infinity }, ...ancestors]
    .slice(0, ANCESTORS_MAX)
    .map((one) => ({ ...one, length: Math.min(one.length, batches.length) }))
}
