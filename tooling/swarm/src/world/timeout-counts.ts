/** Counts the uses of the session timeout, from the traffic of the nodes. */
import type { View } from '@holdfast/membership'
import type { NodeOutput } from '@holdfast/node/internal/machine'
import type { Incarnation, Instant } from '@holdfast/primitives'
import type { Checker } from '../checkers/checker.ts'
import { KnownRoutes } from '../checkers/known-routes.ts'
import type { WorkCounts } from './counts.ts'

export function createTimeoutCounter(counts: WorkCounts): Checker {
  const routes = new KnownRoutes()
  /** The routes whose `confirm` has named a lease. */
  const keeping = new Set<number>()
  const extended = new Map<number, { incarnation: Incarnation; until: Instant }>()
  /** The routes whose extensions have outlasted their nodes. */
  const pending: number[] = []
  return {
    name: 'timeout-counter',
    onCall(fact) {
      const { session, call } = fact
      routes.onCall(fact)
      if (call.kind === 'close') extended.delete(session)
      if (call.kind === 'confirm' && call.leaseMs !== undefined) keeping.add(session)
    },
    onEvent({ at, process: { incarnation }, session, event }) {
      if (event.kind === 'registered') counts.registrations += 1
      if (event.kind === 'registered' && keeping.delete(session)) counts.extendedFailovers += 1
      if (event.kind !== 'pong') return
      if (event.extendedMs) extended.set(session, { incarnation, until: at + event.extendedMs })
    },
    onEnd({ at, process }) {
      for (const [session, { incarnation, until }] of extended)
        if (incarnation === process.incarnation && until > at) pending.push(session)
    },
    onSettled() {
      counts.expiredEntries += pending.splice(0).filter((one) => !routes.isReplaced(one)).length
    },
  }
}

/** The pending entries that this packet carries to a new member. */
export function countAdopted(
  view: View | undefined,
  { to, packet }: Extract<NodeOutput, { kind: 'send' }>,
): number {
  let count = 0
  for (const { message } of packet.link?.messages ?? [])
    if (Object(message).kind === 'registry-list') count += Object(message).pending.length
  const isNew =
    count > 0 && view?.members.some((one) => one.node === to.node && one.joined === view.epoch)
  return isNew ? count : 0
}
