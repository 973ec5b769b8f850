/**
 * The note `noExtensions` of a store's view, which spares a restart of all nodes the wait for the session timeout
 * (T8 in `packages/session/docs/failover.md`).
 *
 * Invariant: while the newest view has the note, no client relies on an extended session lease. Each member of such a
 * view has published `NO_EXTENSIONS`, and so promises to grant none until it has installed a view without the note.
 * A node of 0.5.0 makes no such promise, so the view that admits it has no note. Nor has any view that it writes.
 */
import type { View } from '../model/view.ts'
import { type StoreState, storeParametersOf } from './store-state.ts'

/** The data of a member that has not asked to grant an extension. */
export const NO_EXTENSIONS = 'no extensions'

/** The note of the view after `base`. */
export function nextNote({ life }: StoreState, base: View, next: View): { noExtensions?: true } {
  const isKept =
    base.store?.noExtensions && next.members.every(({ data }) => data === NO_EXTENSIONS)
  // This process was a member until now, so nobody has registered a session that it does not know of.
  const isRenewed = next.members.length === 0 && life.leavesNoExtensions
  return isKept || isRenewed ? { noExtensions: true } : {}
}

export function withoutNote(view: View): View {
  const { noExtensions: _, ...store } = storeParametersOf(view)
  return { ...view, store }
}
