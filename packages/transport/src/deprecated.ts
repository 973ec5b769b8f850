/** What this package keeps for programs and adapters that were written against an earlier release. */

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
