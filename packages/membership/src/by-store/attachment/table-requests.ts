/** Schedules the next request for the table. One runs at a time, beside that for the record. */
import type { Instant } from '@holdfast/primitives'
import { type AttachmentSource, attachmentOf } from '../../model/attachment.ts'
import { toAsciiJson } from '../../model/json.ts'
import { precedes } from '../../model/shared-record.ts'
import { keepaliveMs, requestMs } from '../../model/store-timing.ts'
import { EMPTY_HEAD, NO_VERSION, type TableOperation } from '../../model/table.ts'
import type { View } from '../../model/view.ts'
import { isLeader, isSelfMember } from '../../rules/state.ts'
import { type StoreState, storeTiming } from '../store-state.ts'
import { isFailingOver } from '../timeline.ts'
import {
  firstVersionIn,
  foundAttachment,
  isBefore,
  mayUseTable,
  newest,
  ownUnlessOlder,
} from './in-record.ts'
import { datedItem, type OpenTable } from './state.ts'
import { chargeWrite, fitting, writeAllowedAt } from './store-limits.ts'

const PAGE_ROWS = 1_000

interface Step {
  readonly at: Instant
  operation(): TableOperation
}

/** Sends the request that is due, or sets the timer for it. Call this after each input. */
export function sendDueTableRequest(state: StoreState): void {
  const { attachment, timers, now } = state
  const step = attachment.request === undefined ? nextStep(state) : undefined
  if (step !== undefined) {
    const at = Math.max(step.at, attachment.failure?.retryAt ?? now)
    if (at > now) timers.set('table', at)
    else send(state, step.operation())
  }
  if (attachment.request !== undefined) timers.set('table', attachment.request.until)
}

function nextStep(state: StoreState): Step | undefined {
  const {
    attachment,
    memory: { view },
    now,
  } = state
  if (view === undefined || !usesTable(state)) {
    attachment.table = undefined
    attachment.inTable = undefined
    return undefined
  }
  const { table, loading } = attachment
  const found = foundAttachment(state, view)
  const source = loading ? loadedSource(state, view) : ownUnlessOlder(state, found)
  if (source === undefined) return undefined
  if (table === undefined || table.rows.slots < table.head.slots)
    return readStep(now, table?.rows.slots ?? 0, PAGE_ROWS)
  const isStored =
    table.isCompared &&
    table.rows.isClean &&
    !isBefore(attachment.inTable, newest(attachment.wanted, found))
  if (isStored || !mayOverwrite(state, view, table, source))
    return readStep(attachment.answeredAt + keepaliveMs(storeTiming(state)), 0, 0) // I5
  if (isComparing(state, table, source)) return void state.timers.set('table', now)
  return { at: writeAllowedAt(state), operation: () => nextWrite(state, table, source) }
}

/** Takes one step of the comparison, so that a long list delays no heartbeat. Returns false once that is over. */
function isComparing(state: StoreState, table: OpenTable, source: AttachmentSource): boolean {
  const { support, clock } = state.attachment
  if (table.isCompared || !support?.hasRows) return false
  table.comparison ??= table.rows.compare(
    Iterator.from(source.items(() => state.now)).map((item) =>
      datedItem(item, clock.dateOf(state.now)),
    ),
  )
  return table.comparison.next().done !== true
}

/** A store that lacks writes may be a copy, so the record's repair comes first. */
function usesTable(state: StoreState): boolean {
  const { loading } = state.attachment
  if (!isSelfMember(state) || state.visibility.behind !== undefined || isFailingOver(state))
    return false
  return loading ? loading.items === undefined : isLeader(state) && mayUseTable(state)
}

function readStep(at: Instant, from: number, count: number): Step {
  return { at, operation: () => ({ kind: 'read', from, to: from + count }) }
}

/** I4. */
function loadedSource({ attachment: { table, clock } }: StoreState, view: View): AttachmentSource {
  const found = table?.found ?? []
  return {
    ...firstVersionIn(view),
    isEmpty: found.length === 0,
    items: (now) => found.values().map((item) => clock.aged(item, now())),
  }
}

/** I1. */
function mayOverwrite(
  state: StoreState,
  view: View,
  { head, readAt }: OpenTable,
  source: AttachmentSource,
): boolean {
  if (!precedes(source, head.fence)) return true
  return head.fence.era > firstVersionIn(view).era && (state.outage.writtenAt ?? readAt) > readAt
}

function nextWrite(state: StoreState, table: OpenTable, source: AttachmentSource): TableOperation {
  const {
    attachment: { support, clock },
    random,
    now,
  } = state
  const [{ head, stamp: expected }, fence, at] = [table, newest(source), clock.dateOf(now)]
  table.isCompared = true
  const rows = table.rows.takeBatch()
  const { slots, checksum, isClean } = table.rows
  // Until the rows are complete, the list of a writer without rows still counts.
  const earlier = {
    list: head.list,
    complete: precedes(fence, head.fence) ? NO_VERSION : head.complete,
  }
  const list = support?.hasRows ? undefined : attachmentOf(fence, at, fitting(state, source))
  table.head = {
    ...EMPTY_HEAD,
    fence,
    slots,
    checksum,
    ...(isClean ? { list, complete: fence } : earlier),
  }
  table.stamp = random.hex16() + random.hex16()
  const next = { stamp: table.stamp, text: toAsciiJson(table.head) }
  chargeWrite(
    state,
    [next, ...rows].map(({ text }) => text),
  )
  return { kind: 'swap', expected, next, rows }
}

function send(state: StoreState, operation: TableOperation): void {
  const { attachment, register, self, now } = state
  // No lease depends on it, and after a timeout the whole table is read again. So a slow store gets more time.
  const backedOffMs =
    requestMs(storeTiming(state)) * 2 ** Math.min(3, attachment.failure?.count ?? 0)
  const withinMs = Math.max(backedOffMs, register.failure ? 0 : 3 * register.lastTookMs)
  const timeline = attachment.table ? attachment.table.timeline : state.timeline.seen
  register.requests += 1
  const request = register.requests
  attachment.request = { number: request, until: now + withinMs, timeline, operation }
  state.out.emit({
    kind: 'register-request',
    request,
    withinMs,
    by: self,
    timeline,
    table: operation,
  })
}
