/**
 * The requests that have not begun, for lack of a session or under backpressure. They are only noted here: a lock and
 * its call cost much more, and 250,000 of them would block the program for longer than its lease.
 *
 * Invariant (U3): requests begin in the order in which the program made them, also when they are repeated.
 */
import { invariant, Queue, type Queued } from '@holdfast/primitives/internal'

/** A request's place in the backlog. */
export interface Noted<Request> extends Queued<Noted<Request>> {
  readonly request: Request
  readonly order: number
  queue: Queue<Noted<Request>> | undefined
}

export class Backlog<Request> {
  size = 0
  readonly #queues = {
    new: new Queue<Noted<Request>>(),
    repeated: new Queue<Noted<Request>>(),
    /** These have their session already, as below a parent. They go on while no node takes new locks. */
    bound: new Queue<Noted<Request>>(),
  }
  #last = 0
  /** The first repeated request that is younger than one which has begun, and may come back. */
  #rest: Noted<Request> | undefined

  add(request: Request, kind: 'new' | 'repeated' | 'bound'): Noted<Request> {
    this.#last += 1
    const queue = this.#queues[kind]
    const rest = kind === 'repeated' ? this.#rest : undefined
    const order = rest?.order ?? this.#last
    const noted = { request, order, queue, before: undefined, behind: undefined }
    if (rest) queue.addBefore(noted, rest)
    else queue.addLast(noted)
    this.size += 1
    return noted
  }

  remove(noted: Noted<Request>): void {
    if (noted.queue === undefined) return
    if (noted === this.#rest) this.#rest = noted.behind
    noted.queue.remove(noted)
    noted.queue = undefined
    this.size -= 1
  }

  take(hasSession: boolean): Request | undefined {
    const { repeated, new: fresh, bound } = this.#queues
    const older =
      (fresh.first?.order ?? Infinity) < (bound.first?.order ?? Infinity) ? fresh : bound
    const next = hasSession ? (repeated.first ?? older.first) : bound.first // U3
    if (next === undefined) return undefined
    invariant(next.order <= (next.behind?.order ?? Infinity), 'U3: the older request begins first')
    if (next.queue === repeated) this.#rest = next
    this.remove(next)
    return next.request
  }

  get needsSession(): boolean {
    return this.size > this.#queues.bound.size
  }

  /** Visits the requests that need a session. Each may remove itself. */
  eachUnbound(visit: (request: Request) => void): void {
    for (const queue of [this.#queues.repeated, this.#queues.new])
      for (const { request } of queue) visit(request)
  }
}
