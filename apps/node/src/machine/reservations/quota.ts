/** Counts the room that reservations take, and decides where a new one fits (V8). */
import type { View } from '@holdfast/membership'
import {
  hasMemberBeforeTables,
  RECORD_ITEM_BYTES_MAX,
  sizeOfItem,
} from '@holdfast/membership/internal'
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
  admit(item: Reservation, view: View, capacity: number): Reservation | undefined {
    const [size, share] = [sizeOfItem(item), item.mayReappear ? 1 : TICKET_SHARE]
    const used = this.#byAccount.get(accountOf(item)) ?? 0
    // A dynamic threshold: no account takes more than it leaves free.
    if (used + size > BYTES_MAX - this.#bytes - size) return undefined
    if (isInRecord(view) && this.#bytes + size > share * RECORD_ITEM_BYTES_MAX) return undefined
    return this.#storedBytes + size > share * capacity ? { ...item, isVolatile: true } : item
  }
}

/** The tickets and the markers of each lockspace have an account. */
function accountOf({ text, mayReappear }: Reservation): string {
  return `${mayReappear} ${/"space":"((?:[^"\\]|\\.)*)"/.exec(text)?.[1]}`
}

/** A member of 0.3.0 writes all reservations into the record. */
function isInRecord(view: View): boolean {
  return view.store !== undefined && hasMemberBeforeTables(view)
}

export function fullReason(view: View): string {
  const cause = hasMemberBeforeTables(view)
    ? 'the room for tickets and runOnce markers is small while a node runs 0.3.0: upgrade all nodes, '
    : `this lockspace has used its share of the ${BYTES_MAX / 2 ** 20} MiB for tickets and runOnce markers: `
  return `${cause}redeem or purge tickets, or give them shorter times`
}
