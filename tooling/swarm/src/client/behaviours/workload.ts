import type { Millis } from '@holdfast/primitives'
import type { Random } from '@holdfast/primitives/internal'
import type { LockMode } from '@holdfast/session/internal'
import type { Client, ClientBehaviour } from '../contract.ts'
import type { WaitCycles } from './wait-cycles.ts'

/** The kinds of clients. A client stays of one kind. */
export const kinds = ['worker', 'keeper', 'gardener', 'ringer', 'testator', 'greedy'] as const
export type Kind = (typeof kinds)[number]

/** What the clients of one world do, drawn from the seed. Shares are in percent. */
export interface WorkloadOptions {
  readonly spaces: readonly string[]
  readonly hotNames: number
  readonly coldNames: number
  readonly hotShare: number
  readonly thinkMs: Millis
  readonly holdMs: Millis
  readonly locksMax: number
  /** The modes of new locks. A mode that is listed twice is drawn twice as often. */
  readonly modes: readonly LockMode[]
  readonly noQueueShare: number
  readonly useValueShare: number
  readonly notifyShare: number
  /** How often a client ends its use of a lock with a conversion instead of an unlock. */
  readonly convertShare: number
  readonly queueFairShare: number
  readonly cancelShare: number
  readonly unlockPendingShare: number
  readonly writeShare: number
  readonly invalidateShare: number
  /** How often a holder downgrades or unlocks after a blocking notice. */
  readonly giveWayShare: number
  readonly closeShare: number
  /** How often a lock covers only a part of its resource. */
  readonly rangeShare: number
  readonly ownerShare: number
  readonly aloneShare: number
  /** How often each of the rarer options of a call is drawn. */
  readonly terms: Readonly<Record<OptionName, number>>
  /** The depth of the trees of `TreeBuilder` clients. */
  readonly levels: number
  /** The number of parties in a wait cycle. */
  readonly ringSize: number
  readonly ringMs: Millis
  /** How often a party of a wait cycle cancels its second request. */
  readonly ringBreakShare: number
  /** How often a party of a wait cycle sends its second request through another node, with the same owner. */
  readonly ringOwnerShare: number
  /**
   * The attributes with which the clients open the lockspaces. Without them the clients use the lockspaces
   * without opening them.
   */
  readonly opened:
    | { readonly deadlockMs: Millis; readonly mastering: 'directory' | 'hash' }
    | undefined
  /** How often a client leaves a lockspace. */
  readonly leaveShare: number
  /** `OrphanMaker` clients take only EX, without an owner, so a wrong adoption always causes a conflict. */
  readonly soleHeirs?: boolean
}

export const optionNames = [
  'timeoutMs',
  'alternatePR',
  'alternateCW',
  'demote',
  'atHead',
  'anyOrder',
  'expedite',
  'tellHolders',
  'noDeadlockWait',
  'noDeadlockBlock',
  'priority',
  'persistent',
  'masterHere',
  'keep',
] as const
export type OptionName = (typeof optionNames)[number]

export interface Workload extends ClientBehaviour {
  /** Makes no new requests, and unlocks all locks: those held now and those granted later. */
  settle(): void
  /** From now on no client connects again. */
  stop(): void
}

export interface WorkloadSetup {
  readonly options: WorkloadOptions
  readonly random: Random
  readonly kind: Kind
  /** The client's index among the clients of its kind. */
  readonly place: number
  readonly waitCycles: WaitCycles
  /** Connects the client again after this delay. */
  readonly reconnect: (client: Client, delayMs: Millis) => void
  readonly nextValue: () => Uint8Array
}
