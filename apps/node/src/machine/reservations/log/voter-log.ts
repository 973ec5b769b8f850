/** Makes the disks of the voters the store of reservations. The README has the rules X1 to X6. */
import type { Membership, View } from '@holdfast/membership'
import {
  type AttachedItem,
  type AttachmentChange,
  type AttachmentPort,
  type AttachmentSource,
  type AttachmentVersion,
  sendsOnlyDifferences,
} from '@holdfast/membership/internal'
import { earliestOf, type Instant, type Millis, type NodeName } from '@holdfast/primitives'
import { isAlone } from '../../model/engine-view.ts'
import type { Outbox } from '../../peers/outbox.ts'
import type { OwnRoom } from '../own-room.ts'
import type { Room } from '../quota.ts'
import type { Replica } from '../replica.ts'
import { type Disk, Follower } from './follower.ts'
import {
  type Append,
  type Base,
  type LogChange,
  type LogMessage,
  memoryOfLog,
  type Page,
  type Read,
  type Steps,
} from './log.ts'
import { Reader } from './reader.ts'
import { Writer } from './writer.ts'

/** An idle log notes the time so often. A crash prolongs a TTL by no more than that. */
const NOTE_TIME_MS: Millis = 60_000
/** The node warns when no voter has sent a page for this long. */
const WARN_AFTER_MS: Millis = 5_000
/** A log is compacted when it is this much longer than the list. */
const COMPACTED = { factor: 1.5, bytes: 2 ** 20 }

interface Peer {
  readonly node: NodeName
  readonly address: string
}

interface Context {
  readonly self: Peer
  readonly membership: Membership
  readonly outbox: Outbox
  readonly disk: Disk
  readonly room: OwnRoom
  /** Adds what a single node has saved in its record before 0.5.0. `logged`: absent without a log. */
  withSaved(logged: readonly AttachedItem[] | undefined): readonly AttachedItem[]
}

interface Loading {
  readonly epoch: number
  /** Present until enough voters have answered. */
  reader: Reader | undefined
  warnAt: Instant | undefined
  /** Present while they are written back. */
  items?: readonly AttachedItem[]
}

/** `changes`: those that the log does not have yet. */
interface Primary {
  readonly view: View
  readonly source: AttachmentSource & Pick<Replica, 'quota'>
  readonly changes: LogChange[]
}

export class VoterLog {
  readonly follower: Follower
  readonly #node: Context
  /** The messages of this node to itself. */
  readonly #loopback: LogMessage[] = []
  /** What each voter has last said of its memory. */
  readonly #rooms = new Map<NodeName, number>()
  #loading: Loading | undefined
  #writer: Writer | undefined
  #primary: Primary | undefined
  /** The long work on the newest log. It takes one step in each turn. */
  #steps: Steps | undefined
  #generation = 0
  #appendedAt: Instant = 0

  constructor(node: Context) {
    this.#node = node
    this.follower = new Follower(node.disk, (to, reply) => this.#send(to, reply), node.room)
  }

  /** The store of a view on voters. */
  portFor(view: View, isPrimary: boolean): AttachmentPort | undefined {
    if (view.store !== undefined) return undefined
    return {
      stored: () => this.#stored(),
      update: (source, now, changes = []) => {
        if (isPrimary) this.#update(view, source as Primary['source'], changes, now)
        else this.#primary = this.#writer = this.#steps = undefined
      },
      load: (_, now) => this.#load(now),
    }
  }

  /** The memory of the view's witnesses. Members speak for themselves, and one that is away limits nothing. */
  rooms({ voters, names }: View): readonly Omit<Room, 'capacity'>[] {
    if (this.#rooms.size === 0) return []
    const witnesses = voters.filter(({ node }) => names.every((one) => one.node !== node))
    return witnesses.map(({ node }) => ({ node, memory: this.#rooms.get(node) ?? Infinity }))
  }

  #stored(): AttachmentVersion | undefined {
    const [era, serial] = [this.#primary?.source.era, this.#writer?.stored()]
    return era === undefined || serial === undefined ? undefined : { era, serial }
  }

  // --- writing ----------------------------------------------------------------------------------

  #update(
    view: View,
    source: Primary['source'],
    changes: readonly AttachmentChange[],
    now: Instant,
  ): void {
    const last = this.#primary
    const primary = last?.view === view ? last : { view, source, changes: last?.changes ?? [] }
    for (const { id, item } of changes) primary.changes.push(item ?? id)
    if (primary === last) return
    this.#primary = primary
    this.#loading = undefined
    const base = this.#writer ?? this.follower.base
    // Only a primary's own complete log is known to have its list.
    const isCurrent = last !== undefined && this.#writer?.isSealed === true
    this.#run(this.#begin(primary, base, isCurrent, now), now)
  }

  *#begin(primary: Primary, base: Base | undefined, isCurrent: boolean, from: Instant): Steps {
    const { view, source, changes } = primary
    const writer = this.#createWriter(view, base, from)
    if (!isCurrent || writer.ancestors.length === 0) yield* writer.appendDifferences(source, from)
    const now = yield
    writer.seal(changes.splice(0), source.serial, now)
    this.#appendedAt = now
  }

  #createWriter(view: View, base: Base | undefined, now: Instant): Writer {
    const mayContinue = sendsOnlyDifferences(view) && base?.id.cluster === view.clusterId
    this.#generation += 1
    this.#writer = new Writer(view, this.#generation, mayContinue ? base : undefined, now)
    return this.#writer
  }

  #run(steps: Steps | undefined, now: Instant): void {
    this.#steps = steps
    if (steps?.next(now).done === true) this.#steps = undefined
  }

  #appendChanges(now: Instant): void {
    const [primary, writer] = [this.#primary, this.#writer]
    if (primary === undefined || writer?.isSealed !== true) return
    const { source, changes } = primary
    if (changes.length === 0 && now < (this.#noteTimeAt ?? Infinity)) return
    this.#appendedAt = now
    if (writer.bytes > COMPACTED.factor * source.quota.stored + COMPACTED.bytes) {
      // The snapshot has them.
      changes.length = 0
      this.#run(this.#begin(primary, undefined, false, now), now)
    } else writer.append(changes.splice(0), source.serial, now)
  }

  // --- reading ----------------------------------------------------------------------------------

  /** Uses the newest view, because the voters of an earlier one may have left. */
  #load(now: Instant): readonly AttachedItem[] | undefined {
    const { view } = this.#node.membership
    if (view === undefined) return undefined
    // Nothing precedes the first view of a new cluster.
    if (view.epoch === 1 && view.replaces.length === 0) return []
    if (this.#loading?.epoch !== view.epoch) {
      const reader = new Reader(view, now)
      this.#loading = { epoch: view.epoch, reader, warnAt: now + WARN_AFTER_MS }
      this.#writer = this.#steps = undefined
    }
    const loading = this.#loading
    const { reader } = loading
    if (reader !== undefined && reader.awaited() === undefined) {
      loading.reader = undefined
      this.#node.room.onProgress([], 1, now)
      this.#run(this.#writeBack(loading, reader), now)
    }
    return this.#writer?.stored() === undefined ? undefined : loading.items // X5
  }

  *#writeBack(loading: Loading, reader: Reader): Steps {
    const { self, withSaved } = this.#node
    const logged = yield* reader.items()
    // Another voter could have granted the saved locks since.
    const items = isAlone(reader.view, self.node) ? withSaved(logged) : (logged ?? [])
    const now = yield
    const writer = this.#createWriter(reader.view, reader.base(now), now)
    yield* writer.appendDifferences({ items: () => items }, now)
    writer.seal([], 0, yield)
    loading.items = items
  }

  #onPage(page: Page, now: Instant): void {
    const [{ room }, loading] = [this.#node, this.#loading]
    if (loading?.reader === undefined || !room.takes(memoryOfLog(loading.reader.bytes))) return
    loading.reader.onPage(page, now)
    loading.warnAt = now + WARN_AFTER_MS
    const { from, part } = loading.reader.progress()
    room.onProgress(from, part, now)
  }

  #warnOfSilence(now: Instant): void {
    const loading = this.#loading
    if (loading?.reader === undefined || now < (loading.warnAt ?? Infinity)) return
    loading.warnAt = undefined
    this.#node.outbox.observe({ kind: 'awaiting-voters', voters: loading.reader.awaited() ?? [] })
  }

  // --- turns ------------------------------------------------------------------------------------

  receive(from: NodeName, message: LogMessage, now: Instant): void {
    const { room } = this.#node
    if (message.kind === 'log-appended') {
      if (message.memory !== undefined) this.#rooms.set(from, message.memory)
      this.#writer?.onAppended(message, now)
    } else if (message.kind === 'log-page') this.#onPage(message, now)
    else if (message.kind === 'log-read' || room.takes(memoryOfLog(message.bytes ?? 0)))
      this.follower.receive(from, message, now)
  }

  /** Call this with each input, before the lock layer works. */
  work(now: Instant): void {
    this.follower.flush(now)
    if (this.#loopback.length === 0) return
    for (const message of this.#loopback.splice(0)) this.receive(this.#node.self.node, message, now)
  }

  /** Call this at the end of each turn, so that its changes share a batch. */
  flush(now: Instant): void {
    const send = (to: Peer, request: Omit<Append, 'replyTo'> | Omit<Read, 'replyTo'>): void => {
      const { self } = this.#node
      const message = { ...request, replyTo: self.address }
      if (to.node === self.node) this.follower.receive(self.node, message, now)
      else this.#send(to, message)
    }
    this.#run(this.#steps, now)
    this.#appendChanges(now)
    this.#writer?.flush(send, now)
    this.#loading?.reader?.flush(send, now)
    this.follower.flush(now)
    this.#warnOfSilence(now)
  }

  get #noteTimeAt(): Instant | undefined {
    return this.#primary?.source.isEmpty === false ? this.#appendedAt + NOTE_TIME_MS : undefined
  }

  #send({ node, address }: Peer, message: LogMessage): void {
    if (node === this.#node.self.node) this.#loopback.push(message)
    else this.#node.outbox.datagram({ node, address }, message)
  }

  deadline(now: Instant): Instant | undefined {
    if (this.#loopback.length > 0 || this.#steps !== undefined) return now
    const { reader, warnAt } = this.#loading ?? {}
    return earliestOf(
      this.follower.deadline(),
      this.#writer?.deadline(),
      reader?.deadline(),
      reader && warnAt,
      this.#noteTimeAt,
    )
  }
}
