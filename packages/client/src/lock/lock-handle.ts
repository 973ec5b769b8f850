/** The low-level lock interface, which exposes every call and flag of the protocol. */
import { defined } from '@holdfast/primitives/internal'
import type {
  CompletionEvent,
  LockCall,
  LockMode,
  LockRange,
  ResourceName,
  ValueBlock,
} from '@holdfast/session/internal'
import type { CancelFlags, ConvertFlags, UnlockFlags } from './granted-lock-options.ts'

/** The completion of a call on a lock, and the kind of that call. */
export type Completion = Omit<CompletionEvent, 'kind'> & { readonly of: LockCall['kind'] }

/**
 * A low-level handle to a lock, available from the request on, with every call and flag of the protocol.
 * Outcomes are data: each call resolves with its completion, and never rejects.
 */
export interface LockHandle {
  /** The number of the lock in its session, as in reports. */
  readonly number: number
  /** The session of the lock, as in reports. */
  readonly session: string
  readonly resource: ResourceName
  /** The human-readable name of the resource. */
  readonly name: string
  /** The completion of the request. */
  readonly completion: Promise<Completion>
  /**
   * The mode that the program can rely on now: that of the last grant. While a conversion is pending, only the
   * common part of the old mode and of every mode that may be granted. `undefined` before the first grant.
   */
  readonly mode: LockMode | undefined
  /**
   * The fencing token. It rises from grant to grant of the resource, whatever happens to the cluster.
   * `undefined` in NL, CR and PR, which do not allow writing.
   */
  readonly token: bigint | undefined
  /**
   * The part of the resource that the program can rely on now, as with `mode`. `undefined` for the whole
   * resource.
   */
  readonly range: LockRange | undefined
  /** The value block at the last grant. Present only with `useValue`. */
  readonly value: ValueBlock | undefined
  /** True while the lock is granted and the session lease is valid. Each read checks the clock. */
  readonly held: boolean
  /**
   * Aborts before the lock can pass on: with `LockLostError` when it is lost, and with `LockUnlockedError` when its
   * unlock begins. `close` may abort it earlier, with `SessionClosedError`. A conversion does not abort it.
   */
  readonly signal: AbortSignal
  /** Changes the mode or the range. */
  convert(mode: LockMode, flags?: ConvertFlags): Promise<Completion>
  /** Unlocks the lock, or withdraws a waiting request, which then ends as `unlocked`. */
  unlock(flags?: UnlockFlags): Promise<Completion>
  /** Cancels a waiting request or conversion. It then ends as `cancelled`, unless it was granted before. */
  cancel(flags?: CancelFlags): Promise<Completion>
  /**
   * Sets a callback that gets the wanted mode when this lock blocks another session, and the wanted range unless
   * that is the whole resource. If the lock blocks one already, the
   * callback runs in the next turn of the event loop. It never overtakes an earlier grant: the code that awaits
   * that grant runs first. Returns a function that removes the callback.
   */
  onBlocking(callback: (wanted: LockMode, range?: LockRange) => unknown): () => void
}

export function completionOf({ kind: of }: LockCall, event: CompletionEvent): Completion {
  return { ...event, of }
}

/** Builds the completion of a grant from the lock's current state. */
export function grantOf(handle: LockHandle, mode: LockMode, token: bigint | undefined): Completion {
  const { number: lock, value, range } = handle
  const grant = { call: 0, lock, outcome: 'granted', of: 'request', mode } as const
  return defined<Completion>({ ...grant, token, value, range })
}
