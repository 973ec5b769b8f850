import { leaveError } from '@holdfast/lock-engine/internal'
import type { Ledger, OpenCall } from '../ledger/ledger.ts'
import { isBelowUnlock } from '../ledger/send-rules.ts'
import { isFirstCall, modeOf } from '../ledger/session-lock.ts'

/** Why a node would refuse to leave the paused lockspace, if these ledgers were one. `undefined` if it would not. */
export function leaveRefusal(
  ledgers: readonly Ledger[],
  space: string,
  force: 'unused' | 'idle',
): string | undefined {
  const calls = ledgers.flatMap((one) => one.calls.each())
  const absent = new Set(calls.filter(makesAbsent).map(({ lock }) => lock))
  const idle = new Set(calls.filter(makesIdle).map(({ lock }) => lock))
  const locks = ledgers
    .flatMap((one) => one.locks.each())
    .filter((lock) => lock.resource.space === space && !absent.has(lock) && !isBelowUnlock(lock))
  const used = locks.filter((one) => one.state === 'held' && modeOf(one) !== 'NL' && !idle.has(one))
  return leaveError(force, locks.length, used.length)
}

/** As at a node, an unlock counts from the call on. A paused call comes after the leave. */
function makesAbsent({ asked: { call }, isPaused }: OpenCall): boolean {
  return isPaused ? isFirstCall(call) : call.kind === 'unlock' && call.subtree !== 'below'
}

function makesIdle({ asked: { call }, isPaused }: OpenCall): boolean {
  return !isPaused && call.kind === 'convert' && call.mode === 'NL'
}
