/**
 * Simulates what a node knows of its own earlier incarnations: those that ended in its process, and those
 * whose socket marker is in its pod. The real proofs are in `packages/store`.
 */
import type { ProcessId, RegisterRequest } from '@holdfast/membership'
import { isRolledBack, nextSighting, type Sighting } from '@holdfast/membership/internal'
import type { Instant, NodeName } from '@holdfast/primitives'
import type { OnAnswer } from './sim-store.ts'

export class SimPods {
  readonly #dead = new Map<NodeName, readonly ProcessId[]>()
  /** The era in each process's own marker file, which a new container does not find. */
  readonly #eras = new Map<NodeName, number>()
  readonly #sightings = new Map<NodeName, Sighting>()
  readonly #keepsPods: boolean
  readonly #now: () => Instant

  constructor(keepsPods: boolean, now: () => Instant) {
    this.#now = now
    this.#keepsPods = keepsPods
  }

  noteEnd(ended: ProcessId, why: 'crash' | 'stop'): void {
    const { node } = ended
    const isProven = why === 'stop' || this.#keepsPods
    this.#dead.set(node, isProven ? [...(this.#dead.get(node) ?? []), ended] : [])
    if (!isProven) this.#sightings.delete(node)
    if (why === 'crash') this.#eras.delete(node)
  }

  /** Adds these proofs to those of the marker files that the node shares with others. */
  noteRequest(node: NodeName, request: RegisterRequest, files: OnAnswer | undefined): OnAnswer {
    const { seat, swap } = request
    const era = Math.max(this.#eras.get(node) ?? 0, seat?.era ?? 0)
    this.#eras.set(node, era)
    return (isSwapped, found) => {
      const nearby = files?.(isSwapped, found) ?? { dead: [], era }
      const own = (this.#dead.get(node) ?? []).map((one) => ({ ...one, hadClients: true }))
      const record = isSwapped ? swap?.next : found
      const seen = nextSighting(this.#sightings.get(node), request, record, this.#now())
      this.#sightings.set(node, seen)
      const watchedMs = seen.watch ? seen.watch.until - seen.watch.since : 0
      const isStale = seat === undefined && isRolledBack(seen, record)
      return { ...nearby, watchedMs, dead: [...nearby.dead, ...(isStale ? [] : own)] }
    }
  }
}
