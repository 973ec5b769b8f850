import type { View } from '../../model/view.ts'

/**
 * An admin command, parsed from a string such as `remove n3`. Its methods depend only on the view, so all
 * nodes reach the same result, and commands are idempotent.
 */
export interface AdminCommand {
  /** True for a command that does not apply when a store decides the views. */
  readonly isAboutVoters?: true
  /** Why the command makes no sense in the view in which it is issued, even though that view satisfies it. */
  usageErrorIn?(view: View): string | undefined
  /** True when the view satisfies the command. */
  isDone(view: View): boolean
  /** Why this view does not allow the command, and what the operator should do; `undefined` if it does. */
  errorOf(view: View): string | undefined
  /**
   * The view with the command applied. The leader proposes it if its live voters form a quorum. Returns the
   * same view when the command has to wait.
   */
  execute(view: View): View
}

/** Parses a command's arguments; `undefined` when they are invalid. */
export type CommandParser = (tokens: readonly string[]) => AdminCommand | undefined
