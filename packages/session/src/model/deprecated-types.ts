/** What this package keeps for programs that were written against an earlier release. */

/** @deprecated No node reports these states. A node that has left or was evicted ends its sessions instead. */
export type DeprecatedState = 'left' | 'evicted'

interface OneByOne<Event> {
  /** @deprecated Use `onEvents`. A session gives its port both, so a port may call either. */
  onEvent(event: Event): void
}

/**
 * A receiver has `onEvents`, `onEvent` or both, and a port may call either without a check. An optional member
 * would ask for that check. An index signature that matches the name does not.
 */
export type OrOneByOne<Receiver extends { onEvents: unknown }, Event> =
  | (Receiver & OneByOne<Event>)
  | (Receiver & Readonly<Record<`${string}onEvent`, OneByOne<Event>['onEvent']>>)
  | (Omit<Receiver, 'onEvents'> &
      OneByOne<Event> &
      Readonly<Record<`${string}onEvents`, Receiver['onEvents']>>)
