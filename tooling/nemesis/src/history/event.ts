/** The events of a run's history. Each process records what it observes, one event per line. */

/** An event of a client. `call` is the number of one use of a lock by this client. */
type ClientEvent =
  | (ClientEventBase<'asked'> & { readonly name: string; readonly mode: 'EX' | 'PR' })
  /**
   * `isAtHome`: the session was at the node on the client's own host. `isOnLink`: the lock was
   * on a link.
   */
  | (ClientEventBase<'granted'> & {
      readonly token?: string
      readonly isAtHome?: boolean
      readonly isOnLink?: boolean
    })
  /** The client asked its lock handle whether the lock is held, and the answer was yes. */
  | ClientEventBase<'held'>
  /**
   * The client was notified that the lock is lost. `turns` has the times of the last two runs of its polling
   * timer before that.
   */
  | (ClientEventBase<'told-lost'> & { readonly turns: readonly number[] })
  /** The use has ended: the client unlocked the lock, or the call failed with this error code. */
  | (ClientEventBase<'ended'> & { readonly failure?: string })

interface ClientEventBase<Kind extends string> {
  readonly kind: Kind
  /** The time in milliseconds, by the monotonic clock that all processes of the machine share. */
  readonly at: number
  readonly client: string
  readonly call: number
}

/** A client has started and has probed its first address. */
interface StartEvent {
  readonly kind: 'started'
  readonly at: number
  readonly client: string
  /** True on the machine of a node. */
  readonly isLocal: boolean
  /** True if the client library has found a direct connection on loopback at its first address. */
  readonly hasLoopback: boolean
}

/** A write that reached the store outside of the cluster. */
interface StoreEvent {
  readonly kind: 'written'
  readonly at: number
  readonly client: string
  readonly name: string
  readonly token: string
  /** The value that the client had read before, and the new value. */
  readonly base: number
  readonly value: number
  /** False when the store had already seen a higher token. */
  readonly isAccepted: boolean
}

/** The run killed a client by `kill -9`. */
interface RunEvent {
  readonly kind: 'client-killed'
  readonly at: number
  readonly client: string
}

/** A client got an advisory lock of PostgreSQL, which it takes for comparison. */
interface AdvisoryEvent {
  readonly kind: 'advisory-granted'
  readonly at: number
  readonly client: string
}

/** A replica's node has reported its first event. The trial began to start it at `since`. */
interface LoadedEvent {
  readonly kind: 'loaded'
  readonly at: number
  readonly since: number
  readonly client: string
}

export type Event = AdvisoryEvent | ClientEvent | LoadedEvent | StartEvent | StoreEvent | RunEvent

/** The time in milliseconds, by the monotonic clock that all processes of this machine share. */
export function now(): number {
  return Number(process.hrtime.bigint() / 1_000n) / 1_000
}
