/**
 * The JSON responses that the console's server sends to the page. Strings are ready for display, and lists
 * are bounded.
 */

/** The latest result of a query. With neither `value` nor `fault`, the first result is still pending. */
export interface QueryResult<Value> {
  readonly value?: Value
  /** Why the query has failed. */
  readonly fault?: string
  /** The time since the query ended. */
  readonly ageMs: number
  /** How long the next query has waited for its answer; 0 when none runs. */
  readonly pendingMs: number
}

export interface State {
  readonly health: QueryResult<Health>
  readonly use: QueryResult<Usage>
  /** The samples that the page does not have yet. */
  readonly history: readonly Sample[]
  /** How far the charts look back, in seconds. */
  readonly span: number
  /** The time since the last sample. */
  readonly sampleAgeMs: number
}

export interface Health {
  /** The node that has answered. */
  readonly node: string
  /** Why the cluster is unavailable, and the remedy. */
  readonly trouble?: string
  readonly warnings: readonly string[]
  readonly summary: string
  readonly members: readonly MemberRow[]
}

export interface MemberRow {
  readonly node: string
  readonly state: string
  readonly isWell: boolean
  readonly votes: number
  readonly address: string
}

export interface Usage {
  readonly held: number
  /** How many calls wait. */
  readonly waiting: number
  readonly longestWaitMs: number
  /** The locks that calls wait for, the worst first. */
  readonly waits: Part<LockRow>
  /** Each wait cycle by its first lock, with one program name per session. */
  readonly circles: Part<{ readonly lock: LockLink; readonly programs: readonly string[] }>
  readonly sessions: Part<SessionRow>
  /** True when waits may be missing. */
  readonly isPartial: boolean
}

/** The first rows of a list, and the total count. */
export interface Part<Row> {
  readonly rows: readonly Row[]
  readonly count: number
}

/** A resource: `key` names it to the server, and `name` to people and to the command. */
export interface LockLink {
  readonly key: string
  readonly name: string
}

/** One lock: its holder, and how many calls wait. */
export interface LockRow extends LockLink {
  /** The recipe, such as `election`. */
  readonly kind?: string
  /** For a semaphore: `3 of 3 in use, 2 wait`. */
  readonly usage?: string
  /** True when the queue has not moved for long. */
  readonly isSlow: boolean
  readonly holder?: Holder
  readonly holders: number
  readonly waiting: number
  readonly longestWaitMs?: number
  readonly isInCircle: boolean
}

export interface Holder {
  readonly program: string
  /** The host and the process. */
  readonly place: string
  readonly mode: string
  /** The mode in the words of its recipe, such as `leader`. */
  readonly role: string
  /** Empty for the whole resource. */
  readonly range: string
  /** Absent during a conversion. */
  readonly forMs?: number
  readonly label: string
  readonly mark?: 'orphan' | 'kept'
}

export interface SessionRow {
  readonly id: string
  /** As commands take it. Stable across failover. */
  readonly name: string
  readonly node: string
  readonly program: string
  readonly place: string
  readonly user: string
  readonly forMs: number
  readonly silentMs: number
  readonly held: number
  readonly waiting: number
}

export interface LockList {
  readonly rows: readonly LockRow[]
  readonly hasMore: boolean
  readonly isPartial: boolean
}

/** One moment of the charts. `null` is a gap. */
export interface Sample {
  /** Seconds since 1970. */
  readonly time: number
  readonly grantsPerSecond: number | null
  readonly meanWaitMs: number | null
  readonly waiting: number | null
  readonly longestWaitMs: number | null
}

/**
 * The wait-for graph starting at one lock. Arrows go from a program to the lock that it wants, and from there
 * to its blockers.
 */
export interface Chain {
  /** Empty when the page has asked for the worst chain, and no call waits. */
  readonly name: string
  readonly boxes: readonly Box[]
  readonly arrows: readonly Arrow[]
  /** True when some programs were left out. */
  readonly hasMore: boolean
}

export interface Box {
  readonly id: string
  readonly title: string
  readonly detail: string
  /** Present for a program: the name of its session, as commands take it. */
  readonly session?: string
  /** True for the box that stands for the rest of a queue, or of the holders. */
  readonly isRest?: true
  /** Present for a lock. */
  readonly key?: string
}

export interface Arrow {
  readonly from: string
  readonly to: string
  readonly words: string
  readonly forMs?: number
  readonly isInCircle: boolean
}
