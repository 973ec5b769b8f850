/**
 * Holds the events of sessions back until the disk no longer has what ended before them (K6).
 *
 * Invariant (N2): the end of a session never waits for the disk, unless its program has asked for it. The events
 * that waited are dropped, as on a broken connection, so no grant arrives after the node's lease.
 */
import type { SessionNumber } from '../model/inputs.ts'
import type { NodeOutput } from '../model/outputs.ts'
import { type SavedRecord, WRITE_TO_SHRINK } from './saved-record.ts'

export class WriteAhead {
  readonly #record: SavedRecord
  #ready: NodeOutput[] = []
  /** The events that wait for the write that is under way, if there is one. */
  #ofThisWrite: NodeOutput[] | undefined
  #ofNextWrite: NodeOutput[] = []

  constructor(record: SavedRecord) {
    this.#record = record
  }

  get holdsEvents(): boolean {
    return this.#ofThisWrite !== undefined || this.#record.carried.hasShrunk
  }

  /** Call this at the end of each turn. */
  write(): void {
    if (!this.#record.carried.hasShrunk || this.#ofThisWrite !== undefined) return
    this.#record.carried.hasShrunk = false
    this.#ofThisWrite = this.#ofNextWrite.splice(0)
    this.#record.store(WRITE_TO_SHRINK)
  }

  onStored(): void {
    this.#ready = this.#ready.concat(this.#ofThisWrite ?? [])
    this.#ofThisWrite = undefined
  }

  /** Takes the outputs of a turn, and returns those that may leave the node now. */
  pass(outputs: readonly NodeOutput[], hasLease: boolean): readonly NodeOutput[] {
    if (!this.holdsEvents && this.#ready.length === 0) return outputs
    // Without a lease, such events are for sessions that their programs have closed.
    const passed = this.#ready.splice(0).filter((one) => hasLease || !isAboutLock(one))
    const held = this.#record.carried.hasShrunk ? this.#ofNextWrite : this.#ofThisWrite
    const ended = new Set<SessionNumber>()
    for (const output of outputs) {
      const isEnd = output.kind === 'session' && endsUnasked(output)
      if (isEnd) ended.add(output.session)
      if (output.kind === 'session' && held && !isEnd) held.push(output)
      else passed.push(output)
    }
    if (ended.size > 0) this.#drop(ended)
    return passed
  }

  #drop(ended: ReadonlySet<SessionNumber>): void {
    const stays = (output: NodeOutput): boolean =>
      output.kind !== 'session' || !ended.has(output.session)
    this.#ofThisWrite = this.#ofThisWrite?.filter(stays)
    this.#ofNextWrite = this.#ofNextWrite.filter(stays)
  }
}

function isAboutLock(output: NodeOutput): boolean {
  return output.kind === 'session' && 'lock' in output.event
}

function endsUnasked({ event }: Extract<NodeOutput, { kind: 'session' }>): boolean {
  return event.kind === 'closed' && event.reason !== 'asked'
}
