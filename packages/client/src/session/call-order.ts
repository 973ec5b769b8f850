/**
 * Preserves the order of a program's calls, although its primary session and each direct session (branch)
 * have their own connection. Otherwise a `tryAcquire` could overtake the program's earlier unlock, and be
 * denied by that very lock.
 *
 * Invariants:
 *
 * - U1: All unsettled calls on one tree belong to one session. A call is *settled* once it is answered, or
 *   queued at its master. Another session's call waits here until then.
 * - U2: A node may answer a down-conversion before the master has it. So another session's next call waits
 *   for a query that follows the conversion to the master. An answer during a recovery does not count.
 * - U3: Under backpressure from their node, requests wait in a single queue.
 * - U4: While a lockspace is paused, no session sends a later call on its locks.
 */
import { keyOf } from '@holdfast/lock-engine/internal'
import type { Instant, Millis } from '@holdfast/primitives'
import { BusyMap, Fifo, invariant } from '@holdfast/primitives/internal'
import type { ResourceName } from '@holdfast/session'

/** What `CallOrder` needs from a session. */
export interface Sender {
  readonly isCrowded: boolean
  /** Calls `onEnd` when the master of that tree has all that this session has sent, or when the session has ended. */
  flush(root: ResourceName, onEnd: () => void): void
}

/** A request for a new lock that waits for its turn. */
export interface Turn {
  readonly sender: Pick<Sender, 'isCrowded'>
  begin(): void
}

/** The calls on one tree. */
export interface TreeCalls {
  sender: Sender
  unsettled: number
  waiting: Fifo<Waiting> | undefined
  readonly name: string
  readonly names: BusyMap<string, TreeCalls> | undefined
}

interface Waiting {
  /** `undefined` waits for the calls of every session. */
  readonly sender: Sender | undefined
  begin(calls: TreeCalls): void
}

type Converted = Map<string, Sender>

/** A node that does not pass a conversion on for this long is evicted. */
const CONVERSION_MS: Millis = 30_000
/** Beyond this many lockspaces, the entries of those without calls are dropped. */
const SPACES_MAX = 64

export class CallOrder {
  /** How many calls wait here. */
  #waitingCount = 0
  readonly #spaces = new Map<string, BusyMap<string, TreeCalls>>()
  /** Counts all calls until `start`, so that a program without branches needs no table. */
  #early: TreeCalls | undefined
  #isStarted = false
  /** The calls that wait for the end of a pause, by lockspace. */
  readonly #paused = new Map<string, (() => void)[]>()
  readonly #turns = new Fifo<Turn>()
  /** The session of the last conversion on each tree. The newer table replaces the older one from time to time. */
  #converted: readonly [Converted, Converted] = [new Map(), new Map()]
  #convertedSince: Instant = 0
  readonly #mayStart: boolean

  constructor(mayStart: boolean) {
    this.#mayStart = mayStart
  }

  /** Call this before the first branch opens. */
  start(): void {
    this.#isStarted = true
  }

  /** True when a second session may make calls. */
  get isReady(): boolean {
    return this.#isStarted && (this.#early?.unsettled ?? 0) === 0
  }

  get hasWaiting(): boolean {
    return this.#waitingCount + this.#turns.length + this.#paused.size > 0
  }

  /** Returns what `leave` needs when the call is settled. `undefined` when the call has to `wait`. */
  enter(sender: Sender, resource: ResourceName): TreeCalls | undefined {
    const hasConverted = this.#converted[0].size + this.#converted[1].size > 0
    if (this.#isStarted && hasConverted) this.#followConversion(sender, resource)
    const calls = this.#callsOn(sender, resource)
    if (calls.sender !== sender || calls.waiting?.first !== undefined) return undefined // U1
    calls.unsettled += 1
    return calls
  }

  wait(sender: Sender, resource: ResourceName, begin: Waiting['begin']): void {
    this.#push(this.#callsOn(sender, resource), { sender, begin })
  }

  leave(calls: TreeCalls): void {
    invariant(calls.unsettled > 0, 'each call settles once')
    calls.unsettled -= 1
    for (let next = calls.waiting?.first; next !== undefined; next = calls.waiting?.first) {
      if (calls.unsettled > 0 && next.sender !== calls.sender) return
      calls.waiting?.drop(1)
      this.#waitingCount -= 1
      calls.sender = next.sender ?? calls.sender
      calls.unsettled += 1
      next.begin(calls)
    }
    // A call that ends within `begin` may have removed this entry, and made the next one.
    if (calls.unsettled === 0 && calls.names?.get(calls.name) === calls)
      calls.names.delete(calls.name)
  }

  /**
   * Runs the action when the pending calls of other sessions are settled: those on that tree, or else all.
   */
  afterOthers(sender: Sender, resource: ResourceName | undefined, action: () => void): void {
    const all =
      resource === undefined
        ? [...this.#spaces.values()].flatMap((names) => [...names.values()])
        : [this.#spaces.get(resource.space)?.get(rootOf(resource))]
    this.#after(all, sender, action)
  }

  /**
   * Runs the action when the pending calls of all sessions in that lockspace are settled. Before `start` it
   * runs at once, because a session without failover is not sent queue positions.
   */
  afterAll(space: string, action: () => void): void {
    this.#after([...(this.#spaces.get(space)?.values() ?? [])], undefined, action)
  }

  /**
   * Makes the next call on that tree wait until the pending ones are settled, including those of its own
   * session.
   */
  drain(resource: ResourceName): void {
    this.#after(
      [this.#spaces.get(resource.space)?.get(rootOf(resource))],
      undefined,
      () => undefined,
    )
  }

  /** Begins a pause, and calls back like `afterAll`, with the function that ends it. */
  pause(space: string, onSettled: (resume: () => void) => void): void {
    const later = this.#paused.get(space) ?? []
    this.#paused.set(space, later)
    const resume = (): void => {
      if (this.#paused.get(space) === later) this.#paused.delete(space)
      for (const call of later.splice(0)) call()
    }
    this.afterAll(space, () => onSettled(resume))
  }

  /** Where a call waits for the end of the pause of its lockspace; `undefined` when there is none. */
  pausedIn(space: string): (() => void)[] | undefined {
    return this.#paused.size === 0 ? undefined : this.#paused.get(space) // U4
  }

  #after(
    all: readonly (TreeCalls | undefined)[],
    sender: Waiting['sender'],
    action: () => void,
  ): void {
    let left = 1
    const countDown = (): void => {
      left -= 1
      if (left === 0) action()
    }
    const begin = (calls: TreeCalls): void => {
      countDown()
      // The loop in `leave` continues from here. A nested `leave` for each action would overflow the stack.
      calls.unsettled -= 1
    }
    for (const calls of all) {
      if (calls === undefined || (calls.sender === sender && !calls.waiting?.first)) continue
      left += 1
      this.#push(calls, { sender, begin })
    }
    countDown()
  }

  /** Call this when a conversion has its answer, before `leave`. */
  noteConversion(calls: TreeCalls, resource: ResourceName, now: Instant): void {
    if (!this.#mayStart) return
    const root = { space: resource.space, name: rootOf(resource) }
    if (calls.waiting?.first !== undefined) {
      calls.unsettled += 1
      calls.sender.flush(root, () => this.leave(calls)) // U2
      return
    }
    if (now - this.#convertedSince >= CONVERSION_MS) {
      this.#converted = [new Map(), this.#converted[0]]
      this.#convertedSince = now
    }
    this.#converted[0].set(keyOf(root), calls.sender)
  }

  #followConversion(next: Sender, resource: ResourceName): void {
    const root = { space: resource.space, name: rootOf(resource) }
    const key = keyOf(root)
    const [newer, older] = this.#converted
    const sender = newer.get(key) ?? older.get(key) ?? next
    if (sender === next) return
    newer.delete(key)
    older.delete(key)
    const flush = (calls: TreeCalls): void => sender.flush(root, () => this.leave(calls)) // U2
    const calls = this.enter(sender, root)
    if (calls === undefined) this.wait(sender, root, flush)
    else flush(calls)
  }

  /** Begins a request: at once, or when its node has read most of the earlier calls. */
  inTurn(turn: Turn): void {
    if (this.#turns.length > 0 || turn.sender.isCrowded)
      this.#turns.push(turn) // U3
    else turn.begin()
  }

  /** Call this when a session's backpressure has cleared, or the session has ended. */
  takeTurns(): void {
    while (this.#turns.first?.sender.isCrowded === false) this.#turns.take()?.begin()
  }

  #push(calls: TreeCalls, waiting: Waiting): void {
    calls.waiting ??= new Fifo()
    calls.waiting.push(waiting)
    this.#waitingCount += 1
  }

  #callsOn(sender: Sender, resource: ResourceName): TreeCalls {
    if (!this.#isStarted) {
      this.#early ??= { sender, unsettled: 0, waiting: undefined, name: '', names: undefined }
      return this.#early
    }
    const names = this.#spaces.get(resource.space) ?? this.#addSpace(resource.space)
    const name = rootOf(resource)
    const known = names.get(name)
    if (known !== undefined) return known
    const calls = { sender, unsettled: 0, waiting: undefined, name, names }
    names.set(name, calls)
    return calls
  }

  #addSpace(space: string): BusyMap<string, TreeCalls> {
    if (this.#spaces.size % SPACES_MAX === SPACES_MAX - 1)
      for (const [old, { size }] of this.#spaces) if (size === 0) this.#spaces.delete(old)
    const names = new BusyMap<string, TreeCalls>()
    this.#spaces.set(space, names)
    return names
  }
}

function rootOf({ name, path }: ResourceName): string {
  return path?.[0] ?? name
}
