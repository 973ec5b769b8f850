/** What this package keeps for programs and adapters that were written against an earlier release. */

/**
 * The type of a member that an adapter may leave out. Programs were promised that they can use such a member
 * without a check. Only `any` lets both compile.
 */
// biome-ignore lint/suspicious/noExplicitAny: see above
export type Unchecked<_Type> = any

/** The outdated members of `ChannelEvents`. */
export interface DeprecatedChannelEvents {
  /** @deprecated Use `onWritable`. A channel calls one of the two, so a receiver may set both. */
  onDrain?(): void
}

/** The outdated members of `Mailbox`. */
export interface DeprecatedMailbox {
  /** @deprecated Use `writable`. */
  drain(): void
}
