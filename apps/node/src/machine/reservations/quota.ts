/** Counts the memory and the room in the store that reservations take, and decides whether a new one fits (V8). */
import { needsResource, parseClaim } from '@holdfast/lock-engine/internal'
import { type AttachedItem, sizeOfItem } from '@holdfast/membership/internal'
import type { NodeName } from '@holdfast/primitives'

const MIB = 2 ** 20
/** Whatever the heaps are. It bounds the time that a new member needs to catch up. */
export const MEMORY_MAX: number = 384 * MIB
/** Where the store is small, a backlog of tickets leaves some of it for the scheduled jobs. */
const TICKET_SHARE = 7 / 8

/**
 * The heap that an entry takes at the member that has the most of it: its master, which is also a voter with a log that
 * is about to be compacted. `memory.test.ts` compares these with the heap.
 */
const BYTES = { entry: 800, perCharacter: 5, resource: 2_000, backing: 1_200 }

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

export class Quota {
  memory = 0
  /** The bytes in a store. */
  stored = 0
  readonly #byAccount = new Map<string, number>()

  count(item: AttachedItem, sign: 1 | -1): void {
    const { account, memory } = costOf(item)
    const used = (this.#byAccount.get(account) ?? 0) + sign * memory
    if (used === 0) this.#byAccount.delete(account)
    else this.#byAccount.set(account, used)
    this.memory += sign * memory
    this.stored += sign * sizeOfItem(item)
  }

  admits(item: AttachedItem, room: Pick<Room, 'memory' | 'capacity'>): boolean {
    const { account, memory } = costOf(item)
    const used = this.#byAccount.get(account) ?? 0
    // A dynamic threshold: no account takes more than it leaves free.
    if (used + memory > room.memory - this.memory - memory) return false
    return this.stored + sizeOfItem(item) <= (item.mayReappear ? 1 : TICKET_SHARE) * room.capacity
  }
}

/** Each lockspace has one account for its tickets, and one for its markers and persistent locks. */
function costOf({ text, mayReappear }: AttachedItem): { account: string; memory: number } {
  const claim = parseClaim(text)
  const resource = claim && needsResource(claim) ? BYTES.resource : 0
  const memory = memoryOf(1, text.length) + resource + (claim?.backs ? BYTES.backing : 0)
  return { account: `${mayReappear} ${claim?.space}`, memory }
}

const mib = (bytes: number): string => `${Math.round(bytes / MIB)} MiB`

/** The message for a reservation that finds no room. */
export function whyFull({ memory, node, capacity }: Room, quota: Quota): string {
  const lead = 'there is no room for more tickets, markers and persistent locks'
  const help = 'Redeem, unlock or purge some, or give tickets shorter times'
  if (memory === 0) return `${lead}: the memory of node ${node} is short. ${help}`
  if (quota.stored > capacity / 2) return `${lead}: the store is full. ${help}`
  const share = `${lead}: this lockspace has used its share of the ${mib(memory)}`
  if (memory === MEMORY_MAX) return `${share} of memory that they may take. ${help}`
  return `${share} that the heap of node ${node} has for them. ${help}, or raise its --max-old-space-size`
}

/** The reason why a node stops. */
export function tooSmall(memoryMax: number): string {
  return `the cluster's tickets, markers and persistent locks need more than the ${mib(memoryMax)} that its heap has for them: raise its --max-old-space-size, or redeem, unlock or purge some`
}

export const NO_DISK: string =
  'this node would lose tickets, markers and persistent locks when it stops: give createNode a dataDir or a store, ' +
  'or quickStart in tests'
