/** Backward compatibility: adapts tables that were written against an earlier release. */
import type { Epoch } from '@holdfast/primitives'
import type { LockTables, Portion, RecoveryView, Rest, TableTransfer } from './tables.ts'

function withBothNames(view: RecoveryView): RecoveryView {
  const lastActive: Epoch = view.lastActive ?? view.settled
  return { ...view, lastActive, settled: lastActive }
}

/** The tables as the coordinator calls them. */
export interface Tables extends Pick<LockTables, 'accept'> {
  transfersDone(): void
  install(view: RecoveryView, now: number): Rest
  transfers(): Portion
  resume(): Rest
  activate(now: number): Rest
  open(now: number): Rest
}

/** Tables may do a step at once and return anything, and may return all transfers in one list. */
export function inSteps(tables: LockTables): Tables {
  return {
    install: (view, now) => restOf(tables.install(withBothNames(view), now)),
    transfers() {
      const some: Portion | readonly TableTransfer[] = tables.transfers()
      return 'isOver' in some ? some : { transfers: some, isOver: true }
    },
    resume: () => restOf(tables.resume()),
    accept: (from, record) => tables.accept(from, record),
    transfersDone: () => tables.transfersDone?.(),
    activate: (now) => restOf(tables.activate(now)),
    open: (now) => restOf(tables.open(now)),
  }
}

function restOf(result: unknown): Rest {
  const isRest = typeof result === 'object' && Symbol.iterator in Object(result)
  return isRest ? (result as Rest) : undefined
}
