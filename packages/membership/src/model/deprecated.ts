/** What this package keeps for programs that were written against an earlier release. */
import type { Epoch } from '@holdfast/primitives'
import type { Unchecked } from '@holdfast/primitives/internal'

/** The outdated members of `View`. */
export interface DeprecatedView {
  /** @deprecated Use `lastActive`. Only the views that a machine hands out have this name, and their copies do not. */
  readonly settled?: Unchecked<Epoch>
}

/** The outdated members of `MembershipStatus`. */
export interface DeprecatedStatus {
  /** @deprecated Use `lateness`. */
  readonly health: number
}

/** The outdated members of `Membership`. */
export interface DeprecatedMembership {
  /**
   * One line on this process, and one on each member.
   * @deprecated Use `status`.
   */
  describe(now: number): string
}

/** Gives a view its `settled`. The member is not enumerable, so it is neither sent nor stored. */
export function withSettled<View extends DeprecatedView & { readonly lastActive: Epoch }>(
  view: View,
): View {
  if (view.settled !== undefined) return view
  const extensible = Object.isExtensible(view) ? view : { ...view }
  return Object.defineProperty(extensible, 'settled', { value: view.lastActive })
}
