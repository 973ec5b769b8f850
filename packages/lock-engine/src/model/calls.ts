/**
 * The calls that a session makes on locks and lockspaces.
 *
 * The client numbers its calls and locks in increasing order, and never reuses a number within a session.
 * Each call on a lock ends in exactly one `completion`: see `events.ts`.
 */
import type { NodeName } from '@holdfast/primitives'
import type { LockMode } from './lock-mode.ts'
import type { SpaceAttributes } from './space-attributes.ts'

/**
 * The name of a resource. Names are bytes, each as one character U+0000 to U+00FF. The lockspace and each name
 * have 1 to 255 bytes. `nameOfText` makes a name from text. Two names are the same only when all their bytes
 * are.
 */
export interface ResourceName {
  readonly space: string
  readonly name: string
  /** Names of the resources above it, root first; absent for a root. Among calls, only a filter has this field. */
  readonly path?: readonly string[]
}

/** A part of a resource, both ends inclusive: 0 to 2^64 - 1. A lock without one has all of it. */
export interface LockRange {
  readonly start: bigint
  readonly end: bigint
}

/** The parameters that control how a request or conversion waits and is granted. */
export interface GrantTerms {
  /** The part of the resource. Default: all of it for a request, and the same part as before for a conversion. */
  readonly range?: LockRange
  /** Denied instead of queued (dlm NOQUEUE). */
  readonly noQueue: boolean
  /** With `noQueue`: notifies the holders that block the call, although it is not queued (dlm NOQUEUEBAST). */
  readonly tellHolders?: boolean
  /** Queues at the head instead of the tail (dlm HEADQUE). */
  readonly atHead?: boolean
  /** Waits only for conflicting locks, and not for earlier calls (dlm NOORDER). */
  readonly anyOrder?: boolean
  /** Takes PR when the wanted mode cannot be granted now (dlm ALTPR). */
  readonly alternatePR?: boolean
  /** Takes CW when the wanted mode cannot be granted now (dlm ALTCW). With both: PR, unless the call wants PR. */
  readonly alternateCW?: boolean
  /** The deadlock search ignores that this call waits (dlm, VMS NODLCKWT). */
  readonly noDeadlockWait?: boolean
  /** The deadlock search ignores that this lock blocks others (VMS NODLCKBLK). Absent in a conversion: as before. */
  readonly noDeadlockBlock?: boolean
  /** The lock stays when its session ends, as an orphan (dlm PERSISTENT). Absent in a conversion: as before. */
  readonly persistent?: boolean
  /**
   * Deadlock priority, 0 to 255: the lowest is the victim. Default 128. Absent in a conversion: unchanged.
   */
  readonly priority?: number
  /**
   * Timeout in ms, after which the call ends `timed-out`. Runs only while the call is queued and the resource
   * can grant.
   */
  readonly timeoutMs?: number
}

/** A session's call to the engine. `call` is a number that the session has not used before. */
export type EngineCall =
  /** Requests a new lock. */
  | ({
      readonly kind: 'request'
      readonly call: number
      readonly lock: number
      readonly resource: ResourceName
      readonly mode: LockMode
      /** Uses the value block (dlm VALBLK), so the value comes with the grant. */
      readonly useValue: boolean
      /** Notifies the session when the lock blocks others. */
      readonly notify: boolean
      /** Granted immediately, bypassing all queues. NL only, without `noQueue` (dlm, VMS EXPEDITE). */
      readonly expedite?: boolean
      /** The parent: a granted lock of this session. The name is a child of that lock's resource. */
      readonly parent?: number
      /**
       * The transaction or group that owns the lock, 1 to 64 characters. Locks of one owner never conflict,
       * even across sessions. Default: the session.
       */
      readonly owner?: string
      /**
       * Deadlock detection treats the lock as independent of its session, so the session may wait for itself.
       * Not allowed with `owner`.
       */
      readonly alone?: boolean
      /**
       * Lock caching: the holder may reuse the lock until it blocks others. The grant reserves fencing tokens
       * for those uses (`usesFrom`).
       */
      readonly keep?: boolean
      /**
       * In a lockspace that is mastered by hash: the calling node becomes the master of a new name (o2dlm
       * LOCAL).
       */
      readonly masterHere?: boolean
      /** What the lock is for, in 1 to 64 characters. Only reports use it. */
      readonly label?: string
    } & GrantTerms)
  /**
   * Adopts an orphan of that name and granted mode. Its session may have been on any node (dlm ORPHAN). Ends
   * `denied` when there are orphans in other modes only, and `not-found` when there is none. With `parent`, the
   * orphan must have the parent's owner, or none if the parent has none.
   */
  | {
      readonly kind: 'adopt'
      readonly call: number
      readonly lock: number
      readonly resource: ResourceName
      readonly mode: LockMode
      readonly useValue: boolean
      readonly notify: boolean
      readonly parent?: number
      /** Takes only an orphan of this owner. */
      readonly owner?: string
      /** The lock becomes an orphan again when this session ends. */
      readonly persistent?: boolean
      /** Takes the reservation with this id in place of an orphan. Not allowed with `parent` or `owner`. */
      readonly redeem?: string
    }
  /**
   * Changes the mode or range of a granted lock. An up-conversion keeps the old mode until the new one is
   * granted. A down-conversion releases the old mode immediately. During a sideways conversion (between PR
   * and CW, or to a range that does not cover the old one) the session may rely only on what both have in
   * common.
   */
  | ({
      readonly kind: 'convert'
      readonly call: number
      readonly lock: number
      readonly mode: LockMode
      /** Takes its turn behind other conversions, instead of being granted in place (dlm QUECVT). */
      readonly queueFair: boolean
      /**
       * Demotes the lock to NL instead of failing in a conversion deadlock (dlm CONVDEADLK). Not allowed with
       * `noQueue`.
       */
      readonly demote?: boolean
      readonly useValue: boolean
      /** With `useValue`: the new value. Required where the value block table says "write", and refused elsewhere. */
      readonly value?: Uint8Array
      /**
       * Marks the value block not valid where the value block table says "write" (dlm IVVALBLK). Not allowed with
       * `useValue`.
       */
      readonly invalidate?: boolean
    } & GrantTerms)
  /**
   * Frees a lock. If the lock is waiting or converting, its pending call ends `unlocked`. Refused (`children`)
   * while there are locks below it.
   */
  | {
      readonly kind: 'unlock'
      readonly call: number
      readonly lock: number
      /** Written to the value block when the lock is held in PW or EX. */
      readonly value?: Uint8Array
      /** Marks the value block not valid instead (dlm IVVALBLK). */
      readonly invalidate?: boolean
      /**
       * `with`: also frees the locks below, deepest first. `below`: frees only those (VMS DEQALL). The
       * completion names them in `also`. Not allowed with a value.
       */
      readonly subtree?: 'with' | 'below'
      /**
       * Allowed for a lock that is being unlocked already. Then both calls end together, and only the first one
       * can write a value (dlm FORCEUNLOCK).
       */
      readonly force?: boolean
      /**
       * Leaves the lock as an orphan, as the end of the session does with a persistent lock. Also allowed while
       * an adoption is pending: the orphan then stays an orphan. Not allowed with any other flag.
       */
      readonly orphan?: boolean
    }
  /** Ends a waiting request or conversion. Its pending call ends `cancelled`, or `granted` if that came first. */
  | {
      readonly kind: 'cancel'
      readonly call: number
      readonly lock: number
      /** Also cancels the waiting calls below this lock. The completion names their locks in `also`. */
      readonly subtree?: boolean
    }
  /** Frees orphans, but no marker of `runOnce`. Those in PW or EX invalidate their value blocks. Answered by `purged` or `refused`. */
  | {
      readonly kind: 'purge'
      readonly call: number
      /** Only the orphans in this lockspace. */
      readonly space?: string
      /** Only the orphans that this member holds, by its id. Masters hold the orphans of a node that has left. */
      readonly node?: number
    }
  /** Opens a lockspace. All sessions that open it agree on its attributes. Answered by `space` or `refused`. */
  | {
      readonly kind: 'open-space'
      readonly call: number
      readonly space: string
      /**
       * `new`: refused when another session has it open (dlm NEWEXCL). `existing`: refused when no session has.
       * Default: neither.
       */
      readonly create?: 'new' | 'existing'
      /** The required attributes. The others are those of the open lockspace, or the defaults. */
      readonly attributes?: Partial<SpaceAttributes>
      /** Wants `recovery` events. Default false. */
      readonly lifecycle?: boolean
      /**
       * The session had the lockspace open before a failover, so `attributes` apply even before the reply.
       */
      readonly again?: boolean
    }
  /**
   * Leaves a lockspace. `unused`: refused while the session has a lock in it. `idle`: refused while a lock is
   * granted in more than NL; the others are freed. `discard`: frees all locks, each with an event `lost`. Freed
   * PW and EX make values not valid. Answered by `space` or `refused`.
   */
  | {
      readonly kind: 'leave-space'
      readonly call: number
      readonly space: string
      readonly force: 'unused' | 'idle' | 'discard'
    }
  /** Queries locks. Answered by `report` or `refused`. */
  | {
      readonly kind: 'query'
      readonly call: number
      /**
       * `node`: the locks that this node masters. `cluster`: all locks. The locks that keep lockspaces open are
       * left out. Default `node`.
       */
      readonly scope?: 'node' | 'cluster'
      /** With `cluster`: chooses locks. Default: all. */
      readonly filter?: LockFilter
      /**
       * Pagination cursor: the `next` of the previous report, with the same scope and filter. Valid once, and
       * only in the same epoch.
       */
      readonly after?: string
      /** The most locks in one page, 1 to 1,000. Default 1,000. A page also ends at about 64 KiB. */
      readonly limit?: number
    }

/** Calls that name a lock: each ends in exactly one completion. */
export type LockCall = Extract<
  EngineCall,
  { readonly kind: 'request' | 'adopt' | 'convert' | 'unlock' | 'cancel' }
>

/** Chooses locks. All given fields must match. */
export interface LockFilter {
  readonly resource?: ResourceName
  /** With `resource`: also the locks on all names below it. Default false. */
  readonly below?: boolean
  /** A session as its `opened` event names it; or, with `node`, as a report does. */
  readonly session?: string
  /** With `session`: that session's number of the lock. */
  readonly lock?: number
  /** The node of the session. */
  readonly node?: NodeName
  /** Only the locks of resources on which a call waits. */
  readonly contended?: boolean
  /** Only resources with these bytes in their whole name, such as `orders/a > b`. */
  readonly search?: string
  /** Adds `value`, `counts`, `blockedBy` and `blocks` to each lock. Default false. */
  readonly details?: boolean
  /**
   * With `resource`, and without `below`: only locks that such a request would wait for, at most 16. Holders come first.
   */
  readonly inTheWayOf?: HypotheticalRequest
  /**
   * Shortens crowded resources: lists at least so many holders, and so many calls of each queue. The others may be
   * summed up in locks with `alike`. Default: all.
   */
  readonly first?: number
}

/** The parameters that determine which locks a request would wait for. */
export interface HypotheticalRequest extends Pick<GrantTerms, 'range' | 'anyOrder'> {
  readonly mode: LockMode
  readonly owner?: string
}
