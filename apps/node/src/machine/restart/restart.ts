/** Joins the parts that let locks survive the restart of a node that is alone. `saved-record.ts` has the whole picture. */
import { earliestOf, type Instant } from '@holdfast/primitives'
import type { NodeInput } from '../inputs.ts'
import { limitsOf, type NodeMachineOptions } from '../options.ts'
import { LockWriter } from './lock-writer.ts'
import { Restoring } from './restoring.ts'
import { WRITE_TO_SAVE } from './saved-record.ts'
import { Saving } from './saving.ts'
import { SavingAhead, type SavingAheadParts } from './saving-ahead.ts'

export class Restart {
  readonly restoring: Restoring
  readonly ahead: SavingAhead
  readonly saving: Saving
  readonly #writer: LockWriter

  constructor(node: SavingAheadParts, options: NodeMachineOptions) {
    this.restoring = new Restoring(node, options)
    const { sessionLeaseMs } = limitsOf(options)
    this.#writer = new LockWriter(node)
    this.ahead = new SavingAhead(node, this.restoring, this.#writer, sessionLeaseMs)
    this.saving = new Saving(node, this.restoring, this.ahead, this.#writer)
  }

  /** Call this when any write of the record has ended. */
  onStored(input: Extract<NodeInput, { kind: 'stored' | 'store-failed' }>, now: Instant): void {
    if (input.kind === 'stored') this.#writer.noteTime(input.timeOfDay, now)
    this.ahead.onStored(input, now)
    if (input.write === WRITE_TO_SAVE) this.saving.end(input.kind === 'stored', now)
  }

  /** Call this after each input. */
  watch(now: Instant): void {
    this.restoring.watch(now)
    this.ahead.watch(now)
  }

  deadline(): Instant | undefined {
    return earliestOf(this.restoring.keptUntil, this.ahead.deadline())
  }
}
