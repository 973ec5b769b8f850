/** Makes the disks of the voters the store of reservations. The README has the rules X1 to X5. */
import type { Membership, View } from '@holdfast/membership'
import type {
  AttachedItem,
  AttachmentChange,
  AttachmentPort,
  AttachmentSource,
  AttachmentVersion,
} from '@holdfast/membership/internal'
import { earliestOf, type Instant, type Millis, type NodeName } from '@holdfast/primitives'
import { isAlone } from '../../model/engine-view.ts'
import type { Outbox } from '../../peers/outbox.ts'
import { type Disk, Follower } from './follower.ts'
import type { Append, LogChange, LogMessage, Read } from './log.ts'
import { Reader } from './reader.ts'
import { Writer } from './writer.ts'

/** An idle log notes the time so often. A crash prolongs a TTL by no more than that. */
const NOTE_TIME_MS: Millis = 60_000
const WARN_AFTER_MS: Millis = 5_000

interface Peer {
  readonly node: NodeName
  readonly address: string
}

interface Context {
  readonly self: Peer
  readonly membership: Membership
  readonly outbox: Outbox
  readonly disk: Disk
  /** Adds what a single node has saved in its record before 0.5.0. `logged`: absent without a log. */
  withSaved(logged: readonly AttachedItem[] | undefined): readonly AttachedItem[]
}

interface Loading {
  readonly reader: Reader
  warnAt: Instant | undefined
  /** Present while they are written back. */
  items?: readonly AttachedItem[]
}

export class VoterLog {
  readonly follower: Follower
  readonly #node: Context
  /** The messages of this node to itself. */
  readonly #loopback: LogMessage[] = []
  #loading: Loading | undefined
  #writer: Writer | undefined
  /** Present on the primary. `changes` are those of this turn. */
  #primary:
    | { readonly view: View; readonly source: AttachmentSource; readonly changes: LogChange[] }
    | undefined
  #generation = 0
  #appendedAt: Instant = 0

  constructor(node: Context) {
    this.#node = node
    this.follower = new Follower(node.disk, (to, reply) => this.#send(to, reply))
  }

  /** The store of a view on voters. */
  portFor(view: View, isPrimary: boolean): AttachmentPort | undefined {
    if (view.store !== undefined) return undefined
    return {
      stored: () => this.#stored(),
      update: (source, now, changes) => {
        if (isPrimary) this.#update(view, source, changes, now)
        else this.#primary = this.#writer = undefined
      },
      load: (_, now) => this.#load(now),
    }
  }

  #stored(): AttachmentVersion | undefined {
    const [era, serial] = [this.#primary?.source.era, this.#writer?.stored()]
    return era === undefined || serial === undefined ? undefined : { era, serial }
  }

  #update(
    view: View,
    source: AttachmentSource,
    changes: readonly AttachmentChange[] | undefined,
    now: Instant,
  ): void {
    if (changes !== undefined) {
      for (const { id, item } of changes) this.#primary?.changes.push(item ?? id)
      return
    }
    this.#loading = undefined
    this.#primary = { view, source, changes: [] }
    this.#begin(view, source.items(now), source.serial, now)
  }

  #begin(view: View, items: readonly AttachedItem[], serial: number, now: Instant): void {
    this.#generation += 1
    this.#writer = new Writer(view, this.#generation, { items, serial }, now)
    this.#appendedAt = now
  }

  /** Uses the newest view, because the voters of an earlier one may have left. */
  #load(now: Instant): readonly AttachedItem[] | undefined {
    const { membership, self, withSaved } = this.#node
    const { view } = membership
    if (view === undefined) return undefined
    // Nothing precedes the first view of a new cluster.
    if (view.epoch === 1 && view.replaces.length === 0) return []
    if (this.#loading?.reader.view.epoch !== view.epoch) {
      this.#loading = { reader: new Reader(view, now), warnAt: now + WARN_AFTER_MS }
      this.#writer = undefined
    }
    const loading = this.#loading
    if (loading.items === undefined && loading.reader.awaited() === undefined) {
      const logged = loading.reader.items()
      // Another voter could have granted the saved locks since.
      loading.items = isAlone(view, self.node) ? withSaved(logged) : (logged ?? [])
      this.#begin(view, loading.items, 0, now)
    }
    return this.#writer?.stored() === undefined ? undefined : loading.items // X5
  }

  receive(from: NodeName, message: LogMessage, now: Instant): void {
    if (message.kind === 'log-appended') this.#writer?.onAppended(message, now)
    else if (message.kind === 'log-page') this.#loading?.reader.onPage(message, now)
    else this.follower.receive(from, message)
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
      if (to.node === self.node) this.follower.receive(self.node, message)
      else this.#send(to, message)
    }
    this.#appendChanges(now)
    this.#writer?.flush(send, now)
    this.#reading?.reader.flush(send, now)
    this.follower.flush(now)
    this.#warnOfWait(now)
  }

  #appendChanges(now: Instant): void {
    if (this.#primary === undefined) return
    const { view, source, changes } = this.#primary
    if (changes.length === 0 && now < (this.#noteTimeAt ?? Number.POSITIVE_INFINITY)) return
    const taken = changes.splice(0)
    this.#appendedAt = now
    if (this.#writer?.isLong) this.#begin(view, source.items(now), source.serial, now)
    else this.#writer?.append(taken, source.serial, now)
  }

  #warnOfWait(now: Instant): void {
    const reading = this.#reading
    if (reading?.warnAt === undefined || now < reading.warnAt) return
    reading.warnAt = undefined
    const voters = reading.reader.awaited() ?? []
    this.#node.outbox.observe({ kind: 'awaiting-voters', voters })
  }

  get #reading(): Loading | undefined {
    return this.#loading?.items === undefined ? this.#loading : undefined
  }

  get #noteTimeAt(): Instant | undefined {
    return this.#primary?.source.isEmpty === false ? this.#appendedAt + NOTE_TIME_MS : undefined
  }

  #send({ node, address }: Peer, message: LogMessage): void {
    if (node === this.#node.self.node) this.#loopback.push(message)
    else this.#node.outbox.datagram({ node, address }, message)
  }

  deadline(now: Instant): Instant | undefined {
    if (this.#loopback.length > 0) return now
    return earliestOf(
      this.follower.deadline(),
      this.#writer?.deadline(),
      this.#reading?.reader.deadline(),
      this.#reading?.warnAt,
      this.#noteTimeAt,
    )
  }
}
