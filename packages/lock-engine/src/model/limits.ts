import type { Millis } from '@holdfast/primitives'

/** Limits of one engine. Reaching a limit is a refusal or an observation, never a crash. */
export interface EngineLimits {
  /** Locks of one session, in all states. Default 1,000,000. */
  readonly locksPerSessionMax: number
  /** Locks of all sessions of this node. Default 2,000,000. */
  readonly locksMax: number
  /** Names without locks whose masters this node remembers. Default 65,536. */
  readonly knownMastersMax: number
  /** How long a resource without locks stays with its master, ms, unless they are too many for `locksMax`. Default 10,000. */
  readonly idleMs: Millis
  /** Lookups without a pause for a name that keeps moving. Default 3. */
  readonly lookupsAtOnce: number
  /** How long the pause after them is, ms. Default 50. */
  readonly lookupPauseMs: Millis
  /**
   * When a call is queued, the master looks at this many holders for a lock of the same session. The deadlock
   * search finds the rest later. Default 1,000.
   */
  readonly selfWaitLookMax: number
  /**
   * How many pieces of long work the engine does in one turn. A piece takes a few microseconds. For example, it
   * frees one lock of a session that has ended. Default 1,000.
   */
  readonly portion: number
  /**
   * Resources and locks that queries look at from one tick to the next; the rest waits. A lock in an answer counts
   * by its size, forty times at least. Default 10,000.
   */
  readonly queryLookMax: number
  /**
   * Scans that this node keeps for queries that go on page by page. One more scan replaces the one that was
   * unused for the longest time. Default 64.
   */
  readonly scansMax: number
  /** Queries over the cluster by sessions of this node at a time. Default 64. */
  readonly queriesMax: number
  /** Purges over the cluster by sessions of this node at a time. Default 64. */
  readonly purgesMax: number
  /**
   * When a tree has used this many fencing tokens in one view, the engine asks for a new view. There the counter
   * begins again. Default 2^27, half of all tokens.
   */
  readonly tokensPerView: number
}

/** The default of each limit. */
export const defaultLimits: EngineLimits = {
  locksPerSessionMax: 1_000_000,
  locksMax: 2_000_000,
  knownMastersMax: 65_536,
  idleMs: 10_000,
  lookupsAtOnce: 3,
  lookupPauseMs: 50,
  selfWaitLookMax: 1_000,
  portion: 1_000,
  queryLookMax: 10_000,
  scansMax: 64,
  queriesMax: 64,
  purgesMax: 64,
  tokensPerView: 2 ** 27,
}

/** A lockspace name and each name of a resource, in bytes. */
export const nameBytesMax = 255
/** Levels of a resource tree, its root included. */
export const levelsMax = 16
/** A lockspace name and all names of a path together, in bytes. */
export const pathBytesMax = 1_024
/** The value block of a resource, in bytes. */
export const valueBytesMax = 1_024
/** The name of an owner, in characters. */
export const ownerLengthMax = 64
/** The label of a lock, in characters. */
export const labelLengthMax = 64
export const priorityMax = 255
export const priorityDefault = 128
/** How long a call waits before the deadlock search looks at it, unless its lockspace says otherwise. */
export const deadlockMsDefault: Millis = 1_000
