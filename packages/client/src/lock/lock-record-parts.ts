/** The types and helpers of `LockRecord`. */
import { isUint8Array } from '@holdfast/primitives/internal'
import type {
  LockCall,
  LockEnd,
  LockListener,
  LockMode,
  LockRange,
  ResourceName,
  ValueBlock,
} from '@holdfast/session/internal'
import type { LockLostError } from '../base/errors.ts'
import { rangeOf } from '../base/name.ts'
import type { Task } from '../session/running-tasks.ts'
import type { BlockingNotices, Notice } from './blocking-notices.ts'
import type { ConvertFlags } from './granted-lock-options.ts'
import type { Completion } from './lock-handle.ts'
import type { LockTreeNode } from './lock-tree-node.ts'
import { lockOptions, OF_CONVERT } from './option-names.ts'

/** The callbacks that a program gives to `enqueue`. */
export interface HandleCallbacks {
  readonly onCompletion?: ((completion: Completion) => unknown) | undefined
  readonly onBlocking?: ((wanted: LockMode, range?: LockRange) => unknown) | undefined
}

/** The call that asks for a lock. */
export type FirstCall = Extract<LockCall, { readonly kind: 'request' | 'adopt' }>

/** Fields that few locks need. They have an object of their own, because a program may have a million locks. */
export interface Extras {
  owner?: string | undefined
  /** Absent while the lock has no parent and never had a child. */
  treeNode?: LockTreeNode
  range?: LockRange | undefined
  value?: ValueBlock | undefined
  completion?: Promise<Completion>
  onCompletion?: ((completion: Completion) => unknown) | undefined
  notices?: BlockingNotices
  /** What another session waits for because of this lock. */
  blocked?: Notice | undefined
  /** The conversions that have no answer yet. */
  conversions?: Extract<LockCall, { readonly kind: 'convert' }>[]
  onEnd?: () => void
  /** Frees a lock that has outlasted its `maxHoldMs`. */
  onUnused?: (() => void) | undefined
  controller?: AbortController | undefined
  /** Why the work under the lock is asked to stop. */
  stop?: Error
  onStop?: (reason: Error) => void
  caller?: Task
}

/** The kept lock, as seen by the record of one use. It forwards the lock's events to the current use. */
export interface KeptLockLink extends LockListener {
  readonly resource: ResourceName
  /** Ends the current use. Returns false if the lock is not kept, so the caller has to unlock it. */
  endUse(): boolean
  /** Stops keeping the lock. After the current use the program unlocks it like any other. */
  leave(): void
}

/** The state of a lock. `lostError` turns a `LockEnd` into an error. */
export type Phase = 'requested' | 'granted' | 'unlocked' | LockEnd | LockLostError

/** The token of a lock after an answer. The node knows only the first token of a kept lock, and a later use has a higher one. */
export function newerToken(
  own: bigint | undefined,
  ofNode: bigint | undefined,
): bigint | undefined {
  return own !== undefined && ofNode !== undefined && own > ofNode ? own : ofNode
}

type Terms = Omit<
  Extract<LockCall, { readonly kind: 'convert' }>,
  'kind' | 'call' | 'lock' | 'mode'
>

/** The flags of a conversion as the session needs them. */
export function termsOf(given: ConvertFlags): Terms {
  const { range, ...flags } = lockOptions(given, OF_CONVERT)
  const { noQueue = false, queueFair = false, useValue = false } = flags
  const terms = { ...flags, noQueue, queueFair, useValue }
  return range === undefined ? terms : { ...terms, range: rangeOf(range) }
}

/**
 * Copies the value: a call may be queued in the client or resent after a failover, and the program may reuse
 * its buffer meanwhile.
 */
export function withOwnValue(call: LockCall): LockCall {
  const isWrite = 'value' in call && isUint8Array(call.value)
  return isWrite ? { ...call, value: Uint8Array.from(call.value ?? []) } : call
}
