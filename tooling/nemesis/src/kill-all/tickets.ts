/** The program of the trial `kill-all`: it hands locks over, and remembers what became of each ticket. */
import { handOver, type Lockspace, OrphanNotFoundError, redeem } from '@holdfast/client'

const LANES = 8
/** The tickets that wait for a worker. */
const BACKLOG = 100
const WITHIN_MS = 3_600_000

export interface Ticket {
  readonly name: string
  readonly text: string
}

export interface Audit {
  /** The tickets that the program has got, and had not begun to redeem at the kill. */
  readonly waiting: number
  readonly redeemed: number
  /** Redemptions that the kill has ended. Each may have used its ticket up. */
  readonly inDoubt: number
  readonly lost: number
  /** Grants to others of a lock that has a ticket. */
  readonly rivals: number
  readonly twice: number
}

/** One round: hand-overs until `stop`, and then an audit. */
export class Tickets {
  readonly #waiting: Ticket[]
  readonly #redeemed: Ticket[] = []
  readonly #inDoubt = new Set<Ticket>()
  #lost = 0
  #given = 0
  #isStopped = false
  /** How many calls of `handOver` and `redeem` are pending. */
  inFlight = 0

  /** `waiting` has the tickets of earlier rounds, and keeps some for later ones. */
  constructor(waiting: Ticket[]) {
    this.#waiting = waiting
  }

  get redeemed(): number {
    return this.#redeemed.length
  }

  /** Resolves when the calls that were pending at `stop` have ended. Rejects if one fails before. */
  async work(space: Lockspace, prefix: string): Promise<void> {
    const lane = async (): Promise<void> => {
      while (!this.#isStopped) {
        const ticket = this.#waiting.length > BACKLOG ? this.#waiting.shift() : undefined
        const step = ticket
          ? this.#take(space, ticket)
          : this.#give(space, `${prefix}/${this.#given++}`)
        await step.catch((error: unknown) => {
          if (!this.#isStopped) throw error
        })
      }
    }
    await Promise.all(Array.from({ length: LANES }, lane))
  }

  stop(): void {
    this.#isStopped = true
  }

  async #give(space: Lockspace, name: string): Promise<void> {
    const lock = await space.acquire(name)
    const text = await this.#count(handOver(lock, { withinMs: WITHIN_MS }))
    this.#waiting.push({ name, text })
  }

  async #take(space: Lockspace, ticket: Ticket): Promise<void> {
    this.#inDoubt.add(ticket)
    if (await this.#count(isRedeemed(space, ticket))) this.#redeemed.push(ticket)
    else if (this.#isStopped) return
    else this.#lost += 1
    this.#inDoubt.delete(ticket)
  }

  #count<Result>(call: Promise<Result>): Promise<Result> {
    this.inFlight += 1
    return call.finally(() => {
      this.inFlight -= 1
    })
  }

  /** Redeems the younger half of the waiting tickets, or all, and tries each spent one again. */
  async audit(space: Lockspace, isLast: boolean): Promise<Audit> {
    const { length } = this.#waiting
    const rivals = await countOf(this.#waiting, async ({ name }) => {
      const lock = await space.tryAcquire(name)
      await lock?.unlock()
      return lock !== undefined
    })
    const due = this.#waiting.splice(isLast ? 0 : length / 2)
    const lost = this.#lost + due.length - (await countOf(due, (one) => isRedeemed(space, one)))
    await countOf([...this.#inDoubt], (one) => isRedeemed(space, one))
    const spent = [...this.#redeemed, ...this.#inDoubt, ...due]
    const twice = await countOf(spent, (one) => isRedeemed(space, one))
    const { redeemed } = this
    return { waiting: length, redeemed, inDoubt: this.#inDoubt.size, lost, rivals, twice }
  }
}

async function isRedeemed(space: Lockspace, { text }: Ticket): Promise<boolean> {
  try {
    const lock = await redeem(space, text)
    lock.release()
    return true
  } catch (error) {
    if (OrphanNotFoundError.is(error)) return false
    throw error
  }
}

async function countOf(
  tickets: readonly Ticket[],
  isIt: (ticket: Ticket) => Promise<boolean>,
): Promise<number> {
  return (await Promise.all(tickets.map(isIt))).filter(Boolean).length
}
