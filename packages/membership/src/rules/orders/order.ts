import type { View } from '../../model/view.ts'

/**
 * A change that an operator orders, read from words such as `remove n3`. Each order judges a view by the
 * view alone. So all nodes come to the same result, and a repeated order changes nothing more.
 */
export interface Order {
  /** True for an order that has no meaning where a store decides the views. */
  readonly isAboutVoters?: true
  /** Why the order makes no sense in the view in which it is given, although that view fulfils it. */
  mistakeIn?(view: View): string | undefined
  /** True when the view fulfils the order. */
  isDone(view: View): boolean
  /**
   * Why this view does not allow the order, and what the operator should do. `undefined` when the view
   * allows it.
   */
  faultOf(view: View): string | undefined
  /**
   * The view with the ordered change. The leader proposes it if live voters make a quorum of it. When the
   * result is the same view, the order has to wait.
   */
  carryOut(view: View): View
}

/** Reads an order from the words after its name; `undefined` when the words are wrong. */
export type OrderReader = (words: readonly string[]) => Order | undefined
