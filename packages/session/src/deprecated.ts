/** What this package keeps for programs that were written against an earlier release. */
import type { Unchecked } from '@holdfast/primitives'

/** @deprecated No node reports these states. A node that has left or was evicted ends its sessions instead. */
export type DeprecatedState = 'left' | 'evicted'

/** The outdated members of `SessionPortEvents`. */
export interface DeprecatedPortEvents<Event> {
  /** @deprecated Use `onEvents`. A session gives its port both, so a port may call either. */
  onEvent?: Unchecked<(event: Event) => void>
}
