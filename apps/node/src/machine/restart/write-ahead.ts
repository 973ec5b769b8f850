/** Holds the events of sessions back until the disk no longer has what ended before them (K6). */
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
  pass(outputs: readonly NodeOutput[]): readonly NodeOutput[] {
    if (!this.holdsEvents && this.#ready.length === 0) return outputs
    const passed = this.#ready.splice(0)
    const held = this.#record.carried.hasShrunk ? this.#ofNextWrite : this.#ofThisWrite
    for (const output of outputs) (output.kind === 'session' && held ? held : passed).push(output)
    return passed
  }
}
