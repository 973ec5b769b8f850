/**
 * The durable note that no client has an extended lease (T8 in `failover.md`). With it, a restart of all nodes need not
 * wait for the session timeout. A store has it in the view, and a voter on its own disk.
 *
 * Invariant: a node does not complete its own `register` round while its note stands. So the note is durably gone before any client
 * relies on an extension. Otherwise all nodes could crash, trust the note, and grant that client's locks again.
 */
import type { Membership } from '@holdfast/membership'
import type { Instant } from '@holdfast/primitives'
import type { SessionRegistry } from './session-registry.ts'

/** The part of a voter's record that has the note. */
interface NotedRecord {
  /** Absent on a node without a disk. */
  readonly membership: unknown
  readonly hasNote: boolean
  setNote(hasNote: boolean): void
}

/** Published in place of `NO_EXTENSIONS`, so that the next view has no note. */
const EXTENSIONS = 'extensions'

/** Keeps and erases the note that no client has an extension. */
export class ExtensionNote {
  readonly #membership: Membership
  readonly #record: NotedRecord
  /** True until a write without the note has ended. */
  #mayBeOnDisk: boolean
  #isErasing = false
  /** The note then returns only with a clean shutdown, so it costs each incarnation at most two writes. */
  #wasNeeded = false

  constructor(membership: Membership, record: NotedRecord) {
    this.#membership = membership
    this.#record = record
    this.#mayBeOnDisk = record.hasNote
  }

  /** True while a restart of all nodes could find the note. */
  get stands(): boolean {
    return this.#mayBeOnDisk || this.#membership.view?.store?.noExtensions === true
  }

  /** Call this with each offer of an extension. So a failed write is repeated. */
  erase(now: Instant): void {
    if (this.#membership.view?.store?.noExtensions)
      this.#membership.handle({ kind: 'publish', data: EXTENSIONS }, now)
    this.eraseOnDisk()
  }

  /** A session that registers at another member may fail over to this one, and must then get an offer at once. */
  eraseOnDisk(): void {
    this.#wasNeeded = true
    if (!this.#mayBeOnDisk || this.#isErasing) return
    this.#isErasing = true
    this.#record.setNote(false)
  }

  onErased(isStored: boolean): void {
    this.#isErasing = false
    if (isStored) this.#mayBeOnDisk = false
  }

  /** A voter writes the note once no extension of its earlier incarnations is valid, so a crash leaves it, too. */
  watch(registry: SessionRegistry): void {
    if (this.#wasNeeded || this.#mayBeOnDisk || this.#record.membership === undefined) return
    if (!registry.isClean) return
    this.#mayBeOnDisk = true
    this.#record.setNote(true)
  }
}
