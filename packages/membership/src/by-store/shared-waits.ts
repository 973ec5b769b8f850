/**
 * Shares running waits through the journal (`model/journal.ts`), so that a new process continues them.
 *
 *     the event                the wait that it starts
 *     a process has died       one lease duration (`dead-processes.ts`)
 *     a member was evicted     the outage time (`ghosts.ts`)
 *     the record got a stamp   the outage time, if it keeps that stamp (`bootstrap.ts`, `failover.ts`)
 *
 * Invariant: an age never exceeds what the fastest permitted clock would have measured since the event. A
 * writer measures an age before its request, and a reader counts on from the response. So an age is a sum of
 * disjoint intervals after the event, each measured by a monotonic clock. If a process added what it reads to
 * its own measurement, two that wait side by side would take over in half the time.
 */
import type { Instant } from '@holdfast/primitives'
import { deathOf, deathOfAll, isDeath, type JournalEntry } from '../model/journal.ts'
import type { SharedRecord } from '../model/shared-record.ts'
import { keepaliveMs } from '../model/store-timing.ts'
import { type Ghost, processKey, type View } from '../model/view.ts'
import { longestLeaseMs, waitOutMs } from '../rules/agreed-timing.ts'
import { isSelfMember } from '../rules/state.ts'
import { type FoundRecord, type StoreState, storeParametersOf } from './store-state.ts'
import { isOffTimeline } from './timeline.ts'

/** One process may be evicted twice. */
export function evictionOf(ghost: Ghost): string {
  return `eviction ${processKey(ghost)} ${ghost.epoch}`
}

/**
 * A record that stayed unchanged on one timeline says nothing about the writes on another. With a sign of lost
 * writes, only this host's own wait counts: others may have waited on a copy with the same address, or before a
 * backup was taken.
 */
function writeOf(state: StoreState, { stamp, view }: SharedRecord): string {
  const { timeline, deaths, options } = state
  const event = `write ${stamp} ${timeline.seen ?? ''}`
  const isSuperseded = view.founded + view.epoch < deaths.era || deaths.lacksWrites
  const mayLackWrites = isSuperseded || isOffTimeline(state, view)
  return mayLackWrites ? `${event} ${options.self.address.replace(/:\d+$/, '')}` : event
}

/** The event happened at this instant or before. Infinity if it is not known to have happened. */
export function timeOf({ events }: StoreState, event: string): Instant {
  return events.get(event) ?? Number.POSITIVE_INFINITY
}

export function noteEvent(state: StoreState, event: string, ageMs = 0): void {
  state.events.set(event, Math.min(timeOf(state, event), state.now - ageMs))
}

/** When any process first saw this record on this timeline. */
export function unchangedSince(state: StoreState, { record, since }: FoundRecord): Instant {
  return record === undefined ? since : Math.min(since, timeOf(state, writeOf(state, record)))
}

/** Drops the events for which neither the record nor the view of this process can wait. */
export function pruneEvents(state: StoreState): void {
  if (state.events.size === 0) return
  const record = state.register.found?.record
  const needed = new Set([record?.view, state.memory.view].flatMap(eventsOf))
  if (record !== undefined)
    needed.add(writeOf(state, record)).add(deathOfAll(record.stamp, state.timeline.seen))
  for (const event of state.events.keys()) if (!needed.has(event)) state.events.delete(event)
}

function eventsOf(view: View | undefined): readonly string[] {
  const { members = [], ghosts = [] } = view ?? {}
  return [...[...members, ...ghosts].map(deathOf), ...ghosts.map(evictionOf)]
}

/** What this process can add to the journal about this record. */
export function entriesToShare(state: StoreState, found: FoundRecord): readonly JournalEntry[] {
  const { record } = found
  if (record === undefined) return []
  const { view, active } = record
  const awaited = eventsOf(active < view.epoch ? view : { ...view, ghosts: [] })
  // Once its wait is over, a death causes no more writes.
  const leaseMs = Math.ceil(waitOutMs(view, longestLeaseMs(view)))
  const entries = awaited
    .filter((event) => state.events.has(event))
    .map((event) => {
      const ageMs = Math.floor(state.now - timeOf(state, event))
      return { event, ageMs: isDeath(event) ? Math.min(ageMs, leaseMs) : ageMs }
    })
  const ageMs = Math.floor(state.now - unchangedSince(state, found))
  const isOverdue = !isSelfMember(state) && ageMs > keepaliveMs(storeParametersOf(view))
  return isOverdue ? [{ event: writeOf(state, record), ageMs }, ...entries] : entries
}
