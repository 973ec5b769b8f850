import type { NodeId } from '@holdfast/primitives'

export interface Member {
  readonly id: NodeId
  /** Epoch of the view that admitted this start of the node. */
  readonly joined: number
  readonly eligible: boolean
  readonly weight: number
  /** Which start of the node it is, in the harness. */
  readonly serial: number
}

export interface View {
  readonly epoch: number
  readonly founded: number
  readonly lastActive: number
  readonly members: readonly Member[]
  /** The notes of the views after `lastActive`, with the epoch of the view that brought each. */
  readonly notes: readonly { readonly epoch: number; readonly text: string }[]
  /** As in the engine's view. */
  readonly evicted?: readonly NodeId[]
}

/** A process for the next view, and whether it is handing over. */
export interface Candidate {
  readonly id: NodeId
  readonly serial: number
  readonly leaving?: boolean
  /** Default 1. */
  readonly weight?: number
}

/**
 * The agreed sequence of views. `lastActive` is a chain: the view before when its proposer knew that
 * one to be active, otherwise what the view before had. Notes stay until `lastActive` reaches them.
 */
export class ViewChain {
  readonly views: View[] = []
  readonly #joined = new Map<number, number>()
  readonly #founded: number

  constructor(founded = 0) {
    this.#founded = founded
  }

  /** `left`: the processes that have left in order. With it, the view names the other missing members as evicted. */
  next(
    candidates: readonly Candidate[],
    knowsLastActive: boolean,
    brings: readonly string[] = [],
    left?: ReadonlySet<number>,
  ): View {
    const last = this.views.at(-1)
    const epoch = (last?.epoch ?? 0) + 1
    const members = candidates
      .map(({ id, serial, leaving = false, weight = 1 }): Member => {
        const joined = this.#joined.get(serial) ?? epoch
        this.#joined.set(serial, joined)
        return { id, joined, eligible: !leaving, weight, serial }
      })
      .sort((a, b) => a.id - b.id)
    const lastActive = (knowsLastActive ? last?.epoch : last?.lastActive) ?? 0
    const kept = (last?.notes ?? []).filter((note) => note.epoch > lastActive)
    const notes = [...kept, ...brings.map((text) => ({ epoch, text }))]
    const isEvicted = ({ serial }: Member): boolean =>
      left?.has(serial) === false && !members.some((one) => one.serial === serial)
    const earlier = this.views.filter((one) => one.epoch >= lastActive)
    const evicted = earlier.flatMap((one) => one.members.filter(isEvicted).map(({ id }) => id))
    const view = { epoch, founded: this.#founded, lastActive, members, notes, evicted }
    this.views.push(view)
    return view
  }
}
