/** Counts the room that reservations take, and decides where a new one fits (V8). */
import { sizeOfItem } from '@holdfast/membership/internal'
import type { Reservation } from './messages.ts'

/** Every member has all reservations, and gets them again in each view. */
const BYTES_MAX = 32 * 2 ** 20
/** Where the room is small, a backlog of tickets leaves some for the scheduled jobs. */
const TICKET_SHARE = 7 / 8

export class Quota {
  /** The number of volatile reservations. */
  volatile = 0
  #bytes = 0
  #storedBytes = 0
  readonly #byAccount = new Map<string, number>()

  count(item: Reservation, sign: 1 | -1): void {
    const [account, bytes] = [accountOf(item), sign * sizeOfItem(item)]
    const used = (this.#byAccount.get(account) ?? 0) + bytes
    if (used === 0) this.#byAccount.delete(account)
    else this.#byAccount.set(account, used)
    this.#bytes += bytes
    if (item.isVolatile) this.volatile += sign
    else this.#storedBytes += bytes
  }

  /** The reservation as it will be kept, or `undefined` without room. `capacity`: that of the store. */
  admit(item: Reservation, capacity: number): Reservation | undefined {
    const [size, share] = [sizeOfItem(item), item.mayReappear ? 1 : TICKET_SHARE]
    const used = this.#byAccount.get(accountOf(item)) ?? 0
    // A dynamic threshold: no account takes more than it leaves free.
    if (used + size > BYTES_MAX - this.#bytes - size) return undefined
    return this.#storedBytes + size > share * capacity ? { ...item, isVolatile: true } : item
  }
}

/** The tickets and the markers of each lockspace have an account. */
function accountOf({ text, mayReappear }: Reservation): string {
  return `${mayReappear} ${/"space":"((?:[^"\\]|\\.)*)"/.exec(text)?.[1]}`
}

export const FULL: string =
  `this lockspace has used its share of the ${BYTES_MAX / 2 ** 20} MiB for tickets and runOnce markers: ` +
  'redeem or purge tickets, or give them shorter times'
