/** What the server answers to the page. Each text is ready to be shown, and each list is short. */

/** The last result of a query. Without a value and a fault, the first result is still to come. */
export interface Reading<Value> {
  readonly value?: Value
  /** Why the query has failed. */
  readonly fault?: string
  /** The time since the query ended. */
  readonly ageMs: number
  /** How long the next query has waited for its answer; 0 when none runs. */
  readonly pendingMs: number
}

export interface State {
  readonly health: Reading<Health>
  readonly use: Reading<Use>
  readonly history: readonly Sample[]
}

export interface Health {
  /** The node that has answered. */
  readonly node: string
  /** Why nothing is granted, and what helps. */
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

export interface Use {
  readonly held: number
  readonly waits: Part<WaitRow>
  /** Each circle by its first lock. */
  readonly circles: Part<{ readonly lock: LockLink; readonly programs: readonly string[] }>
  readonly sessions: Part<SessionRow>
  /** True when waits may be missing. */
  readonly isPartial: boolean
}

/** The first rows of a list, and the number of all. */
export interface Part<Row> {
  readonly rows: readonly Row[]
  readonly count: number
}

/** A resource: `key` names it to the server, and `name` to people and to the command. */
export interface LockLink {
  readonly key: string
  readonly name: string
}

export interface LockRow extends LockLink {
  readonly id: string
  readonly queue: string
  readonly mode: string
  readonly forMs: number
  readonly program: string
  readonly label: string
}

export interface WaitRow extends LockRow {
  readonly blocker: string
  readonly isInCircle: boolean
}

export interface SessionRow {
  readonly id: string
  /** As commands take it. A session keeps it when it moves. */
  readonly name: string
  readonly node: string
  readonly program: string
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

/** Who waits for whom, from one lock on. Arrows go from a program to the lock that it wants, and from there to its blockers. */
export interface Chain {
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
