/**
 * Wires the components that preserve locks across the restart of a single-node cluster. See `saved-record.ts`
 * for the design.
 */
import { earliestOf, type Instant } from '@holdfast/primitives'
import type { NodeInput } from '../model/inputs.ts'
import type { NodeMachineOptions } from '../model/options.ts'
import { isUnfinished, type Route } from '../routes/route-table.ts'
import { type RestartParts, Restoring } from './restoring.ts'
import { WRITE_THE_LIST, WRITE_TO_SAVE } from './saved-record.ts'
import { SavedSessions } from './saved-sessions.ts'
import { Saving } from './saving.ts'

export class Restart {
  readonly restoring: Restoring
  readonly list: SavedSessions
  readonly saving: Saving
  readonly #node: RestartParts
  readonly #isQuick: boolean

  constructor(node: RestartParts, options: NodeMachineOptions) {
    this.#node = node
    this.#isQuick = options.quickStart === true
    this.restoring = new Restoring(node, options)
    this.list = new SavedSessions(node, this.restoring)
    this.saving = new Saving(node, this.restoring, this.list)
  }

  /** Call this when any write of the record has ended. */
  onStored(input: Extract<NodeInput, { kind: 'stored' | 'store-failed' }>, now: Instant): void {
    const isStored = input.kind === 'stored'
    if (isStored) this.#node.record.noteTime(input.timeOfDay, now)
    if (isStored) this.#node.record.isClean = false
    if (input.write === WRITE_THE_LIST) this.list.onStored(isStored, now)
    if (input.write === WRITE_TO_SAVE) this.saving.end(isStored, now)
  }

  /** Notes a clean shutdown, unless a client may rely on an extension of this or an earlier incarnation (T8). */
  lastRecord(now: Instant): unknown {
    const { routes, engine, record } = this.#node
    if (!this.#isQuick || !routes.registry.isClean) return undefined
    const isRelied = (route: Route): boolean =>
      route.extendedUntil > now &&
      !route.isGivenUp &&
      (isUnfinished(route) || engine.sizeOf(route.session) > 0)
    return [...routes.table.all()].some(isRelied) ? undefined : record.asClean
  }

  deadline(): Instant | undefined {
    return earliestOf(this.restoring.deadline(), this.list.deadline())
  }
}
