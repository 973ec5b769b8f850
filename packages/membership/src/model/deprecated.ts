/** What this package keeps for programs that were written against an earlier release. */
import type { Epoch } from '@holdfast/primitives'
import type { Unchecked } from '@holdfast/primitives/internal'

/** The deprecated properties of `View`. */
export interface DeprecatedView {
  /**
   * @deprecated Use `lastActive`. Only views returned by the state machine have this property; their copies
   * do not.
   */
  readonly settled?: Unchecked<Epoch>
}

/** The deprecated properties of `MembershipStatus`. */
export interface DeprecatedStatus {
  /** @deprecated Use `lateness`. */
  readonly health: number
}

/** The deprecated methods of `Membership`. */
export interface DeprecatedMembership {
  /**
   * One line on this process, and one on each member.
   * @deprecated Use `status`.
   */
  describe(now: number): string
}

/** Adds `settled` to a view. The property is not enumerable, so it is neither sent nor stored. */
export function withSettled<View extends DeprecatedView & { readonly lastActive: Epoch }>(
  view: View,
): View {
  if (view.settled !== undefined) return view
  const extensible = Object.isExtensible(view) ? view : { ...view }
  return Object.defineProperty(extensible, 'settled', { value: view.lastActive })
}
