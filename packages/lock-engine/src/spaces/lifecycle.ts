import type { EngineEvent } from '../model/messages.ts'

type RecoveryEvent = Extract<EngineEvent, { readonly kind: 'recovery' }>
/** A `recovery` event without its lockspace. */
export type LifecycleEvent = Pick<RecoveryEvent, 'phase' | 'epoch' | 'members' | 'lost'>
/** The fields of a view that `recovery` events report. */
export type SpaceView = Omit<LifecycleEvent, 'phase'>

/**
 * Generates one node's `recovery` events, which let file systems and similar programs follow each view change
 * until all resources grant again. Overlapping changes are merged: each failed node appears in one `stopped`
 * and one `lost`, and all of them in a single `resumed`.
 */
export class Lifecycle {
  #view: Pick<SpaceView, 'epoch' | 'members'> = { epoch: 0, members: [] }
  #isRunning = false
  /** Nodes that were lost since the last `resumed`: those with a `lost` event, and those without. */
  #gone: readonly number[] = []
  #going: readonly number[] = []

  get isRunning(): boolean {
    return this.#isRunning
  }

  installed({ epoch, members, lost }: SpaceView): LifecycleEvent {
    this.#view = { epoch, members }
    this.#isRunning = true
    this.#going = union(this.#going, lost)
    return this.#event('stopped', lost)
  }

  activated(): LifecycleEvent | undefined {
    const lost = this.#going
    if (lost.length === 0) return undefined
    this.#gone = union(this.#gone, lost)
    this.#going = []
    return this.#event('lost', lost)
  }

  opened(): LifecycleEvent | undefined {
    if (!this.#isRunning) return undefined
    const lost = this.#gone
    this.#isRunning = false
    this.#gone = []
    return this.#event('resumed', lost)
  }

  /** The events that a new listener has missed. */
  soFar(): readonly LifecycleEvent[] {
    if (!this.#isRunning) return []
    const stopped = this.#event('stopped', union(this.#gone, this.#going))
    return this.#gone.length === 0 ? [stopped] : [stopped, this.#event('lost', this.#gone)]
  }

  #event(phase: LifecycleEvent['phase'], lost: readonly number[]): LifecycleEvent {
    return { phase, ...this.#view, lost }
  }
}

function union(some: readonly number[], others: readonly number[]): readonly number[] {
  return [...new Set([...some, ...others])]
}
