/**
 * Simulates what a node knows of its own earlier incarnations: those that ended in its process, and those
 * whose socket marker is in its pod. The real proofs are in `packages/store`.
 */
import type { ProcessId, RegisterRequest } from '@holdfast/membership'
import type { NodeName } from '@holdfast/primitives'
import type { OnAnswer } from './sim-store.ts'

export class SimPods {
  readonly #dead = new Map<NodeName, readonly ProcessId[]>()
  /** The era in each process's own marker file, which a new container does not find. */
  readonly #eras = new Map<NodeName, number>()
  readonly #keepsPods: boolean

  constructor(keepsPods: boolean) {
    this.#keepsPods = keepsPods
  }

  noteEnd(ended: ProcessId, why: 'crash' | 'stop'): void {
    const { node } = ended
    const isProven = why === 'stop' || this.#keepsPods
    this.#dead.set(node, isProven ? [...(this.#dead.get(node) ?? []), ended] : [])
    if (why === 'crash') this.#eras.delete(node)
  }

  /** Adds these proofs to those of the marker files that the node shares with others. */
  noteRequest(node: NodeName, { seat }: RegisterRequest, files: OnAnswer | undefined): OnAnswer {
    const era = Math.max(this.#eras.get(node) ?? 0, seat?.era ?? 0)
    this.#eras.set(node, era)
    return (isSwapped, found) => {
      const nearby = files?.(isSwapped, found) ?? { dead: [], era }
      const own = (this.#dead.get(node) ?? []).map((one) => ({ ...one, hadClients: true }))
      return { ...nearby, dead: [...nearby.dead, ...own] }
    }
  }
}
