/**
 * Wires the components that preserve locks across the restart of a single-node cluster. See `saved-record.ts`
 * for the design.
 */
import { earliestOf, type Instant } from '@holdfast/primitives'
import { isUnfinished, type Route } from '@holdfast/recovery/internal'
import type { NodeInput } from '../model/inputs.ts'
import type { NodeMachineOptions } from '../model/options.ts'
import { type RestartParts, Restoring } from './restoring.ts'
import { WRITE_THE_LIST, WRITE_TO_ERASE, WRITE_TO_SAVE, WRITE_TO_SHRINK } from './saved-record.ts'
import { SavedSessions } from './saved-sessions.ts'
import { Saving } from './saving.ts'
import { WriteAhead } from './write-ahead.ts'

export class Restart {
  readonly restoring: Restoring
  readonly list: SavedSessions
  readonly saving: Saving
  readonly writeAhead: WriteAhead
  readonly #node: RestartParts
  #expectsPeers: boolean

  constructor(node: RestartParts, options: NodeMachineOptions) {
    this.#node = node
    this.restoring = new Restoring(node, options)
    this.list = new SavedSessions(node, this.restoring)
    this.saving = new Saving(node, this.restoring, this.list)
    this.writeAhead = new WriteAhead(node.record)
    this.#expectsPeers = options.membership.seeds.length > 0
    const { carried } = node.record
    node.engine.watchOrphans?.((session) => carried.dropProgram(session))
  }

  onPacket(now: Instant): void {
    this.#expectsPeers = true
    this.list.onPacket(now)
  }

  /** Removes from the disk what this turn has outdated (K6). */
  endTurn(): void {
    const { record, reservations, sessionManager } = this.#node
    const { carried } = record
    if (!carried.isEmpty && !this.restoring.holdsCalls && reservations.isSynced) {
      carried.dropReservations()
      const { isOver } = this.restoring
      const hasOnlyValues = carried.programs.size === 0
      if (sessionManager.count > 0 || (isOver && hasOnlyValues)) carried.dropValues()
      if (isOver && (this.#expectsPeers || carried.isBurden)) carried.dropAll() // K4
    }
    this.writeAhead.write()
    this.#node.note.watch(this.#node.routes.registry)
  }

  /** Call this when any write of the record has ended. Returns true if the membership must learn of it. */
  onStored(input: Extract<NodeInput, { kind: 'stored' | 'store-failed' }>, now: Instant): boolean {
    const isStored = input.kind === 'stored'
    if (isStored) this.#node.record.noteTime(input.timeOfDay, now)
    if (input.write === WRITE_TO_ERASE) this.#onErased(isStored)
    if (input.write === WRITE_THE_LIST) this.list.onStored(isStored, now)
    if (input.write === WRITE_TO_SHRINK && isStored) this.writeAhead.onStored()
    if (input.write === WRITE_TO_SAVE) this.saving.end(isStored, now)
    // The membership halts the node, which may tell no session of an end that is not on disk.
    return input.write > WRITE_TO_SAVE || (input.write === WRITE_TO_SHRINK && !isStored)
  }

  #onErased(isStored: boolean): void {
    this.#node.note.onErased(isStored)
    if (isStored) this.#node.routes.onNoteErased()
  }

  /** Notes a clean shutdown, unless a client may rely on an extension of this or an earlier incarnation (T8). */
  lastRecord(now: Instant): unknown {
    const { routes, engine, record } = this.#node
    if (!routes.registry.isClean) return undefined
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
