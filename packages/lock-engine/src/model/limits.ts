import type { Millis } from '@holdfast/primitives'

/** The limits of one engine. Reaching one causes a refusal or an `observed` output, never a crash. */
export interface EngineLimits {
  /** Locks of one session, in all states. Default 1,000,000. */
  readonly locksPerSessionMax: number
  /** Locks of all sessions of this node. Those that fail over to it may exceed this. Default 2,000,000. */
  readonly locksMax: number
  /** How many locks fit into memory as full records. It sizes the room for failovers. Default 2,000,000. */
  readonly locksInMemory?: number
  /** Names without locks whose masters this node remembers. Default 65,536. */
  readonly knownMastersMax: number
  /** How long a resource without locks stays with its master, ms, unless they are too many for `locksMax`. Default 10,000. */
  readonly idleMs: Millis
  /** Consecutive lookups of a name whose master keeps changing, before backing off. Default 3. */
  readonly lookupsAtOnce: number
  /** The backoff after those lookups, ms. Default 50. */
  readonly lookupPauseMs: Millis
  /**
   * How many holders the master checks for a self-deadlock when it queues a call. The deadlock search covers
   * the rest later. Default 1,000.
   */
  readonly selfWaitLookMax: number
  /**
   * Chunk size: how many steps of background work the engine does per event-loop turn. A step, such as
   * freeing one lock of an ended session, takes a few microseconds. Default 1,000.
   */
  readonly portion: number
  /**
   * The query budget per tick, in resources and locks visited; the rest waits. A lock in a reply is charged
   * by its size, at least forty visits. Default 10,000.
   */
  readonly queryLookMax: number
  /**
   * Open scans that this node keeps for paginated queries. Beyond that, the least recently used is evicted.
   * Default 64.
   */
  readonly scansMax: number
  /** Concurrent cluster-wide queries by this node's sessions. Default 64. */
  readonly queriesMax: number
  /** Concurrent cluster-wide purges by this node's sessions. Default 64. */
  readonly purgesMax: number
  /**
   * When a tree has used this many fencing tokens in one view, the engine asks for a new view. There the counter
   * begins again. Default 2^27, half of all tokens.
   */
  readonly tokensPerView: number
  /**
   * Beyond so many, orphans and reservations are a backlog, which is kept as after the death of its node. A node keeps so many
   * orphans as full locks, and hands so many values of reservations over in a view. Default 1,000.
   */
  readonly backlogFrom: number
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
  backlogFrom: 1_000,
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
