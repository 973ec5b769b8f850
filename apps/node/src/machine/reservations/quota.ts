/** Counts the room that reservations take, and decides whether a new one fits (V8). */
import { type AttachedItem, sizeOfItem } from '@holdfast/membership/internal'

/** Every member has all reservations, and gets them again in each view. */
const BYTES_MAX = 32 * 2 ** 20
/** Where the room is small, a backlog of tickets leaves some for the scheduled jobs. */
const TICKET_SHARE = 7 / 8

export class Quota {
  #bytes = 0
  readonly #byAccount = new Map<string, number>()

  count(item: AttachedItem, sign: 1 | -1): void {
    const [account, bytes] = [accountOf(item), sign * sizeOfItem(item)]
    const used = (this.#byAccount.get(account) ?? 0) + bytes
    if (used === 0) this.#byAccount.delete(account)
    else this.#byAccount.set(account, used)
    this.#bytes += bytes
  }

  /** `capacity`: that of the store. */
  admits(item: AttachedItem, capacity: number): boolean {
    const [size, share] = [sizeOfItem(item), item.mayReappear ? 1 : TICKET_SHARE]
    const used = this.#byAccount.get(accountOf(item)) ?? 0
    // A dynamic threshold: no account takes more than it leaves free.
    if (used + size > BYTES_MAX - this.#bytes - size) return false
    return this.#bytes + size <= share * capacity
  }
}

/** The tickets and the markers of each lockspace have an account. */
function accountOf({ text, mayReappear }: AttachedItem): string {
  return `${mayReappear} ${/"space":"((?:[^"\\]|\\.)*)"/.exec(text)?.[1]}`
}

export const FULL: string =
  'there is no room for more tickets, markers and persistent locks: the store is full, or this lockspace has used ' +
  `its share of ${BYTES_MAX / 2 ** 20} MiB. Redeem, unlock or purge some, or give tickets shorter times`

export const NO_DISK: string =
  'this node would lose tickets, markers and persistent locks when it stops: give createNode a dataDir or a store, ' +
  'or quickStart in tests'
