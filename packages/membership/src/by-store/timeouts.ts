/**
 * Decides when to give up a request. A slow store and a dead connection look alike: giving up too soon fails
 * each request to the one, and waiting too long leaves no time to replace the other. Safety rests on neither.
 */
import type { Instant, Millis } from '@holdfast/primitives'
import { keepaliveMs, requestMs } from '../model/store-timing.ts'
import { isLeader } from '../rules/state.ts'
import { outageEndsAt, outageOf } from './outage.ts'
import { type OpenRequest, type StoreState, storeTiming } from './store-state.ts'

/**
 * Invariant: until the store has failed it, a member gives up no write at a latency that its lease could bear. Each
 * write is acknowledged before the next begins, and the outage time counts from its start. So two must fit into that
 * time, and each may take half of it. A read is simply repeated, so it backs off from the shortest timeout.
 */
export function timeoutMs(state: StoreState, isWrite: boolean): Millis {
  const { register, memory, now } = state
  const timing = storeTiming(state)
  const leftMs = memory.view === undefined ? 0 : outageEndsAt(state, memory.view) - now
  // With no lease to save, it matters more to notice that the store is back.
  const withoutLeaseMs = timing.outageMs / 3 + keepaliveMs(timing) / 2
  const limits = [memory.view && leftMs > 0 ? outageOf(memory.view) / 2 : withoutLeaseMs]
  if (!isWrite) limits.push(2 * register.lastTookMs)
  // Retries get shorter, so that a store that returns late still saves the lease. But one that has answered is
  // merely slow: a write that is given up there extends no lease, yet makes the other members' writes fail.
  if (register.failure?.isAnswered === false && leftMs > 0) limits.push(leftMs / 2)
  return Math.max(requestMs(timing), Math.min(...limits))
}

/** Once a later write of another member has succeeded, the leader's request only delays the next view. */
export function deadlineOf(state: StoreState, open: OpenRequest): Instant {
  const { askedAt } = state.register
  const isOvertaken = isLeader(state) && (state.outage.writtenAt ?? askedAt) > askedAt
  return isOvertaken ? Math.max(state.now, askedAt + requestMs(storeTiming(state))) : open.until
}

/**
 * Call this when a request has written nothing. On a slow store one member writes without a break, and no other
 * ever wins. Their attempts count as failures, so that the writer leads.
 */
export function hasLostSlowRace(state: StoreState, { next, known }: OpenRequest): boolean {
  const isSlow = state.register.lastTookMs > requestMs(storeTiming(state))
  return isSlow && next !== undefined && known !== undefined
}
