/** The options of calls on a granted lock. */
import type { LockCall } from '@holdfast/session/internal'
import type { RangeLike } from '../base/name.ts'

/** How to change the mode of a lock. */
export interface ConvertOptions {
  /** The value to write when the conversion leaves PW or EX. At most 1,024 bytes. */
  readonly value?: Uint8Array
  /** The part of the resource. Default: the same as before. */
  readonly range?: RangeLike
  /** Rejects with `LockDeniedError` instead of waiting. The lock keeps its mode. Default false. */
  readonly noQueue?: boolean
  /** Waits behind other conversions instead of passing them. Default false. */
  readonly queueFair?: boolean
  /**
   * How long the conversion may wait, in ms. Then it rejects with `LockTimeoutError`, and the lock keeps its
   * mode. While the node does not answer, that comes 250 ms later, and the client undoes a late grant. It cannot undo
   * a conversion that gives something up (PR to CW), writes a value, or overlaps another one. Such a call rejects with `LockInDoubtError`.
   */
  readonly timeoutMs?: number
  /** Hides this wait from the deadlock search. Default false. */
  readonly noDeadlockWait?: boolean
  /**
   * Ends the wait as `timeoutMs` does. The call rejects with the signal's reason or with `LockInDoubtError`, unless the
   * conversion was granted before.
   */
  readonly signal?: AbortSignal
}

/** How to give a lock back. */
export interface UnlockOptions {
  /** The value to write if the lock is in PW or EX. At most 1,024 bytes. */
  readonly value?: Uint8Array
  /** Marks the value block as not valid instead of writing it. */
  readonly invalidate?: boolean
  /**
   * Also unlocks all locks below this one. Without it, `unlock` rejects with `LockHasChildrenError` when there
   * are any.
   */
  readonly subtree?: boolean
}

type CallOf<Kind extends LockCall['kind']> = Extract<LockCall, { readonly kind: Kind }>
/** The flags of a call, as `dlm_lock` has them. `@holdfast/lock-engine/messages` describes each one. */
export type Flags<Kind extends LockCall['kind']> = Omit<
  Partial<CallOf<Kind>>,
  'kind' | 'call' | 'lock' | 'resource' | 'mode' | 'parent' | 'range' | 'redeem'
>

/** All flags of a conversion. */
export interface ConvertFlags extends Flags<'convert'> {
  readonly range?: RangeLike
}
/** All flags of an unlock. */
export interface UnlockFlags extends Flags<'unlock'> {}
/** All flags of a cancellation. */
export interface CancelFlags extends Flags<'cancel'> {}
