/** Counts the memory and the room in the store that reservations take, and decides whether a new one fits (V8). */
import { needsResource, parseClaim } from '@holdfast/lock-engine/internal'
import { type AttachedItem, sizeOfItem } from '@holdfast/membership/internal'
import type { NodeName } from '@holdfast/primitives'

const MIB = 2 ** 20
/** In a store or a message, whatever the heaps are. It bounds the time that a new member needs to catch up. */
const BYTES_MAX = 32 * MIB
/** Where the store is small, a backlog of tickets leaves some of it for the scheduled jobs. */
const TICKET_SHARE = 7 / 8

/**
 * The heap that an entry takes at the member that has the most of it: its master, which is also a voter with a log that
 * is about to be compacted. `large-backlog.test.ts` compares these with the heap.
 */
const BYTES = { entry: 800, perCharacter: 5, resource: 2_600, backing: 2_400 }

/** The memory of so many tickets, whose texts have this length in all. */
export function memoryOf(count: number, length: number): number {
  return count * BYTES.entry + length * BYTES.perCharacter
}

/** What the smallest member has for reservations. */
export interface Room {
  /** 0 while its memory is short. */
  readonly memory: number
  readonly node: NodeName
  /** How many bytes the store takes. */
  readonly capacity: number
}

interface Usage {
  memory: number
  /** The bytes in a store. */
  stored: number
}

export class Quota implements Usage {
  memory = 0
  stored = 0
  readonly #byAccount = new Map<string, Usage>()

  count(item: AttachedItem, sign: 1 | -1): void {
    const { account, memory, stored } = costOf(item)
    const used = this.#byAccount.getOrInsert(account, { memory: 0, stored: 0 })
    for (const usage of [used, this]) {
      usage.memory += sign * memory
      usage.stored += sign * stored
    }
    if (used.stored === 0) this.#byAccount.delete(account)
  }

  /** Why the item finds no room, and what to do. `undefined` if it fits. */
  refusal(item: AttachedItem, { memory, node, capacity }: Room): string | undefined {
    const cost = costOf(item)
    const used = this.#byAccount.get(cost.account)
    // A dynamic threshold: no account takes more than it leaves free.
    const exceeds = (what: keyof Usage, max: number): boolean =>
      (used?.[what] ?? 0) + cost[what] > max - this[what] - cost[what]
    const share = 'this lockspace has used its share of the'
    if (memory === 0) return noRoom(`the memory of node ${node} is short`)
    if (exceeds('stored', BYTES_MAX)) return noRoom(`${share} ${mib(BYTES_MAX)} for them`)
    if (exceeds('memory', memory))
      return `${noRoom(`${share} ${mib(memory)} that the heap of node ${node} has for them`)}, or raise that node's --max-old-space-size`
    const fits = this.stored + cost.stored <= (item.mayReappear ? 1 : TICKET_SHARE) * capacity
    return fits ? undefined : noRoom('the store is full')
  }
}

/** Each lockspace has one account for its tickets, and one for its markers and persistent locks. */
function costOf(item: AttachedItem): Usage & { readonly account: string } {
  const claim = parseClaim(item.text)
  const resource = claim && needsResource(claim) ? BYTES.resource : 0
  const memory = memoryOf(1, item.text.length) + resource + (claim?.backs ? BYTES.backing : 0)
  return { account: `${item.mayReappear} ${claim?.space}`, memory, stored: sizeOfItem(item) }
}

const mib = (bytes: number): string => `${Math.round(bytes / MIB)} MiB`

export function noRoom(cause: string): string {
  return `there is no room for more tickets, markers and persistent locks: ${cause}. Redeem, unlock or purge some, or give tickets shorter times`
}

/** The reason why a node stops. */
export function tooSmall(memoryMax: number): string {
  return `the cluster's tickets, markers and persistent locks need more than the ${mib(memoryMax)} that its heap has for them: raise its --max-old-space-size, or redeem, unlock or purge some`
}

export const NO_DISK: string =
  'this node would lose tickets, markers and persistent locks when it stops: give createNode a dataDir or a store, ' +
  'or quickStart in tests'
