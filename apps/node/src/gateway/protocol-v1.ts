/**
 * Strips newer fields from events for clients of protocol version 1, which disconnect on any unknown field or
 * enum value.
 */
import { defined } from '@holdfast/primitives/internal'
import type { LockReport, NodeStatus, Program, SessionEvent } from '@holdfast/session'

type Report = Extract<SessionEvent, { readonly kind: 'report' }>

export function forProtocolV1(event: SessionEvent): SessionEvent {
  if (event.kind === 'report') return reportOf(event)
  if (!('code' in event) || event.code !== 'forbidden') return event
  const { code: _, ...known } = event
  return known
}

function reportOf({ status, sessions, locks, ...report }: Report): Report {
  return defined<Report>({
    ...report,
    status: status && statusOf(status),
    sessions: sessions?.map(withProgram),
    locks: locks?.map(lockOf),
  })
}

function statusOf({
  accessDiffers: _,
  limitedUser: __,
  store: ___,
  timing: ____,
  awaited: _____,
  ...known
}: NodeStatus): NodeStatus {
  return known
}

function lockOf({ label: _, blockedBy, blocks, ...known }: LockReport): LockReport {
  return defined<LockReport>({
    ...withProgram(known),
    blockedBy: blockedBy?.map(withProgram),
    blocks: blocks?.map(withProgram),
  })
}

function withProgram<Item extends { readonly program?: Program }>(item: Item): Item {
  if (item.program === undefined) return item
  const { name, host, pid, from } = item.program
  return { ...item, program: defined<Program>({ name, host, pid, from }) }
}
