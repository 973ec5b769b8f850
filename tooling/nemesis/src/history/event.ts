/** The events of a run. Each process writes down what it sees, one event a line. */

/** An event of a client. `call` is the number of one use of a lock by this client. */
type ClientEvent =
  | (Line<'asked'> & { readonly name: string; readonly mode: 'EX' | 'PR' })
  /** `isAtHome`: the session was at the node on the client's own machine. `isOnBranch`: it was a branch. */
  | (Line<'granted'> & {
      readonly token?: string
      readonly isAtHome?: boolean
      readonly isOnBranch?: boolean
    })
  /** The client asked its lock handle whether the lock is held, and the answer was yes. */
  | Line<'held'>
  /**
   * The client heard that the lock is lost. `turns` has the times of the last two turns of its event loop
   * before.
   */
  | (Line<'told-lost'> & { readonly turns: readonly number[] })
  /** The use has ended: the client unlocked the lock, or the call failed with this error code. */
  | (Line<'ended'> & { readonly failure?: string })

interface Line<Kind extends string> {
  readonly kind: Kind
  /** The time in milliseconds, by the monotonic clock that all processes of the machine share. */
  readonly at: number
  readonly client: string
  readonly call: number
}

/** A client program has begun, and has tried out its first address. */
interface StartEvent {
  readonly kind: 'started'
  readonly at: number
  readonly client: string
  /** True on the machine of a node. */
  readonly isLocal: boolean
  /** What the client library has chosen for that address. */
  readonly outliveMs: number | undefined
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

export type Event = ClientEvent | StartEvent | StoreEvent | RunEvent

/** The time in milliseconds, by the monotonic clock that all processes of this machine share. */
export function now(): number {
  return Number(process.hrtime.bigint() / 1_000n) / 1_000
}
