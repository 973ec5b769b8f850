import type { Epoch } from '@holdfast/primitives'
import { type ResourceKey, rootOf } from '../model/resource-key.ts'
import type { ViewChange } from './rule.ts'

/**
 * Tracks which takeovers a newer view has superseded, and for which this node still accepts transfers.
 *
 * Invariant: transfers are accepted only for a takeover that is neither superseded nor already open.
 * Otherwise a delayed record could recreate a tree here after its holders have reported to another node,
 * giving it two masters.
 */
export class CurrentTakeovers {
  #change: ViewChange | undefined
  /** The view in which this node last opened what it took over. */
  #opened: Epoch = 0
  /**
   * The views that this node has installed since `#opened`, without superseded ones. A skipped view is not here,
   * because it was not active before this node installed a newer one.
   */
  readonly #views = new Set<Epoch>()
  /** Trees that notes have moved away from this node since `#opened`, each with the last view that did so. */
  readonly #takenAway = new Map<ResourceKey, Epoch>()

  install(change: ViewChange): void {
    const { epoch, lastActive } = change.view
    this.#change = change
    // The new view supersedes each takeover after `lastActive`, even one that this node has opened.
    this.#opened = Math.min(this.#opened, lastActive)
    for (const view of this.#views) {
      if (view > lastActive || view <= this.#opened) this.#views.delete(view)
    }
    this.#views.add(epoch)
    for (const root of change.takenAway) this.#takenAway.set(root, epoch)
  }

  open(): void {
    this.#opened = this.#change?.view.epoch ?? 0
    this.#takenAway.clear()
  }

  get isOpen(): boolean {
    return this.#opened === (this.#change?.view.epoch ?? 0)
  }

  hasOpened(takenOver: Epoch): boolean {
    return takenOver <= this.#opened
  }

  /** True when a newer view was installed before the view of that takeover was active. */
  isSuperseded(takenOver: Epoch): boolean {
    return takenOver > this.#opened && !this.#views.has(takenOver)
  }

  /**
   * True when this node accepts transfers of that takeover: it is not superseded, not open, and no note has moved the
   * tree on.
   */
  isAwaited(key: ResourceKey, takenOver: Epoch): boolean {
    if (this.#change === undefined || takenOver < (this.#takenAway.get(rootOf(key)) ?? 0)) {
      return false
    }
    if (takenOver <= this.#opened || !this.#views.has(takenOver)) return false
    const { self, epoch, members } = this.#change.view
    return takenOver === epoch || members.some(({ id, eligible }) => id === self && eligible)
  }
}
