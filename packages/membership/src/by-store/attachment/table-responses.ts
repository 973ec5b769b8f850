/** Handles the store's responses about the table. */
import { unusableItems } from '../../model/attachment.ts'
import type { RegisterAnswer } from '../../model/inputs.ts'
import { parseObject } from '../../model/json.ts'
import { precedes } from '../../model/shared-record.ts'
import { keepaliveMs } from '../../model/store-timing.ts'
import { EMPTY_HEAD, isTableHead, type TableHead, type TablePage } from '../../model/table.ts'
import { halt } from '../../rules/state.ts'
import { type StoreState, storeTiming } from '../store-state.ts'
import { foundAttachment } from './in-record.ts'
import { dated, type OpenTable, type TableRequest } from './state.ts'
import { TableRows } from './table-rows.ts'

const NO_ROWS =
  'the tickets and runOnce markers in the store are in rows: give this node a store with readRows and swapRows, or start another node first'
const NAME_TAKEN =
  'the name CLUSTER.tickets has another record: the store must keep one for each name'

export function onTableResponse(state: StoreState, answer: RegisterAnswer): void {
  const { attachment } = state
  const { request, table } = attachment
  if (request?.number !== answer.request) return
  attachment.request = undefined
  attachment.answeredAt = state.now
  state.evidence.isRoutine = answer.outcome === 'swapped'
  const { operation } = request
  if (answer.outcome === 'unknown') onFailure(state, answer.reason)
  else if (answer.outcome === 'swapped' && table !== undefined) onWritten(state, table)
  else if (answer.outcome === 'found' && operation.kind === 'read')
    onPage(state, answer.record as TablePage, { ...request, ...operation })
  else onFailure(state, 'the compare-and-swap has failed')
}

export function timeOutTableRequest(state: StoreState): void {
  const { request } = state.attachment
  if (request === undefined || state.now < request.until) return
  state.attachment.request = undefined
  onFailure(state, 'no answer in time')
}

function onFailure(state: StoreState, reason: string): void {
  const { attachment, register, timing, now } = state
  const count = (attachment.failure?.count ?? 0) + 1
  // One failure is routine when the leader changes, and an outage has its own warning.
  const isNews = count === 2 || (count > 2 && reason !== attachment.failure?.reason)
  if (isNews && register.failure === undefined)
    state.out.observe({ kind: 'attachment-failed', reason })
  const pauseMs = Math.min(timing.retryMs * 2 ** (count - 1), keepaliveMs(storeTiming(state)) / 2)
  attachment.failure = { reason, count, retryAt: now + pauseMs }
  attachment.table = undefined
  loadFromRecord(state)
}

function onWritten({ attachment }: StoreState, table: OpenTable): void {
  const { fence, complete, list } = table.head
  attachment.failure = undefined
  if (precedes(complete, fence)) return
  attachment.inTable = complete
  if (list === undefined) attachment.truncated = undefined
  if (attachment.loading && table.rows.isClean) attachment.loading.items ??= table.found
}

function onPage(
  state: StoreState,
  { record, rows }: TablePage,
  read: TableRequest & { readonly to: number },
): void {
  const { attachment } = state
  const table = attachment.table ?? open(state, record, read.timeline)
  attachment.table = table?.stamp === record?.stamp ? table : undefined
  if (table === undefined || attachment.table === undefined || read.to === 0) return
  const items = table.rows.read(rows, Math.min(read.to, table.head.slots))
  if (attachment.loading) {
    table.found.push(...items)
    table.foundLength = items.reduce((sum, { text }) => sum + text.length, table.foundLength)
  }
  if (!attachment.support?.hasRows || table.rows.slots >= table.head.slots) onRead(state, table)
  // A long read brings a garbage collection. The others must not add a heartbeat interval to that pause.
  else state.timers.set('heartbeat', state.now)
}

function onRead(state: StoreState, table: OpenTable): void {
  const { attachment } = state
  const hasRows = attachment.support?.hasRows === true
  const { checksum, slots, unreadable } = table.head
  if (unreadable || table.rows.checksum !== checksum || (!hasRows && slots > 0)) {
    if (table.head.list === undefined)
      refuseToLoad(state, unreadable ?? (hasRows ? unusableItems(table.head) : NO_ROWS))
    // A member with a copy writes all items again.
    const { fence, complete, list } = table.head
    table.head = { ...EMPTY_HEAD, fence, ...(list && { complete, list }) }
    table.rows = new TableRows()
  }
  if (attachment.loading) chooseItems(state, table)
}

function open(
  state: StoreState,
  record: TablePage['record'],
  timeline: string | undefined,
): OpenTable | undefined {
  const value: Partial<TableHead> = record ? parseObject(record.text) : EMPTY_HEAD
  const isOwn = value.kind === EMPTY_HEAD.kind && value.format === EMPTY_HEAD.format
  const head = isTableHead(value) ? value : undefined
  if (head === undefined) refuseToLoad(state, unusableItems(value))
  if (!isOwn) return void onFailure(state, NAME_TAKEN)
  const rows = new TableRows()
  return {
    stamp: record?.stamp,
    head: head ?? EMPTY_HEAD,
    rows,
    readAt: state.now,
    timeline,
    found: [],
    foundLength: 0,
    isCompared: false,
  }
}

/** The operator decides whether to give the items up. */
function refuseToLoad(state: StoreState, reason: string): void {
  if (state.attachment.loading && !loadFromRecord(state)) halt(state, reason)
}

/** Ends a load with the record's own items. False if the record requires the table. */
function loadFromRecord(state: StoreState): boolean {
  const [{ loading }, { view }] = [state.attachment, state.memory]
  const { at, items = [], table } = (view && foundAttachment(state, view)) ?? {}
  if (loading === undefined || table === 'required') return false
  loading.items ??= dated(items, at)
  return true
}

function chooseItems(state: StoreState, table: OpenTable): void {
  const {
    attachment: { clock },
    memory: { view },
    now,
  } = state
  const { complete, list } = table.head
  const inRecord = view && foundAttachment(state, view)
  const lacksWrites = inRecord?.table === undefined || precedes(complete, inRecord) // I3
  if (lacksWrites && loadFromRecord(state)) return
  const left = (list ? dated(list.items, list.at) : table.found)
    .map((item) => clock.aged(item, now, inRecord?.at))
    .filter(({ forMs, mayReappear }) => forMs > 0 && (mayReappear || !lacksWrites))
  table.found = dated(left, clock.dateOf(now))
}
