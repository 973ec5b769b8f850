/**
 * Decides when a call on a lock may be sent to the node.
 *
 * Invariant (C5): a call is sent only when no unanswered call can change its outcome. After a failover the
 * new node evaluates each unanswered call again, against the ledger. Suppose a conversion to NL were
 * pipelined behind one to EX, and both answers were lost. The old node would have given the lock up, while
 * the new one could refuse the conversion to NL.
 *
 * - A call waits until each earlier call on its lock, and on its descendants, is answered or queued.
 * - A request waits for its parent's grant in the same way. Every call waits for the unlock of a subtree
 *   above it.
 * - A queued call may complete at any moment. So the session itself refuses whatever that call forbids while
 *   it is queued.
 * - A cancel, and the unlock of a lock that is not yet granted, are correct however the earlier call ends, so
 *   they do not wait. But an unlock that writes the value depends on the mode, so the session checks that
 *   itself.
 */
import { valueMove, whileConverting } from '@holdfast/lock-engine/internal'
import { defined } from '@holdfast/primitives/internal'
import type { CompletionEvent } from '../contract/session-types.ts'
import type { LockCall, RefusalCode } from '../model/messages.ts'
import {
  type Convert,
  type FirstCall,
  isFirstCall,
  isGranted,
  modeOf,
  parentOf,
  type SessionLock,
} from './session-lock.ts'

type Unlock = Extract<LockCall, { readonly kind: 'unlock' }>
/** When to send a call. A completion means that it completes locally, and is never sent. */
export type Turn = 'now' | 'later' | CompletionEvent

/**
 * A session without failover receives no queue positions, and replays nothing. Its calls wait only for a
 * subtree unlock or a down-conversion.
 */
export function turnOf(call: LockCall, lock: SessionLock, canFailOver: boolean): Turn {
  if (call.kind === 'cancel') return 'now'
  const parent = lock.links?.parent
  if (parent !== undefined && isUnderUnlock(parent)) return 'later'
  if (call.kind === 'unlock' && isWrite(call)) return turnOfWrite(call, lock, canFailOver)
  // A forced unlock joins the unlock for which it has waited.
  if (lock.state === 'gone' && call.kind === 'unlock' && call.force === true)
    return { kind: 'completion', call: call.call, lock: call.lock, outcome: 'unlocked' }
  if (!canFailOver) return turnWithoutFailover(call, lock)
  if (lock.links === undefined && lock.inFlight === 0) return 'now'
  if (isFirstCall(call)) return turnOfRequest(call, lock)
  if (call.kind === 'unlock' && !isGranted(lock) && call.orphan !== true) return 'now'
  if (lock.inFlight > 0) return 'later'
  return call.kind === 'unlock' ? turnOfUnlock(call, lock) : turnOfConversion(call, lock)
}

/** A node refuses a conversion while another one has no answer, and a down-conversion may need one from the master. */
function turnWithoutFailover({ kind }: LockCall, { links }: SessionLock): Turn {
  return kind === 'convert' && (links?.downs ?? 0) > 0 ? 'later' : 'now'
}

/** True while the subtree of this lock, or of one above it, is being unlocked. */
function isUnderUnlock({ links }: SessionLock): boolean {
  if (links === undefined) return false
  return links.treeUnlocks > 0 || (links.parent !== undefined && isUnderUnlock(links.parent))
}

function turnOfRequest(call: FirstCall, lock: SessionLock): Turn {
  const parent = parentOf(lock)
  if (parent?.state !== 'asked') return 'now'
  if (parent.inFlight > 0) return 'later'
  return refusal(call, lock, `parent: lock ${call.parent} is not granted`)
}

function turnOfConversion(call: Convert, lock: SessionLock): Turn {
  if (lock.links?.queued === undefined) return 'now'
  return refusal(call, lock, 'the lock waits for something else: cancel that first')
}

function turnOfUnlock(call: Unlock, lock: SessionLock): Turn {
  const { queued, queuedBelow = 0 } = lock.links ?? {}
  if (queuedBelow > 0 && call.subtree === undefined) {
    const reason = 'there are locks below this one: unlock them first, or the subtree'
    return refusal(call, lock, reason, 'children')
  }
  if (queued === undefined || queued.kind === 'convert' || call.orphan !== true) return 'now'
  const reason = 'orphan: the lock is not granted: wait for the grant, or unlock without the flag'
  return refusal(call, lock, reason)
}

/** Every node refuses a value together with `subtree` or `orphan`. */
function isWrite({ value, invalidate, subtree, orphan }: Unlock): boolean {
  return (value !== undefined || invalidate === true) && subtree === undefined && orphan !== true
}

function turnOfWrite(call: Unlock, lock: SessionLock, canFailOver: boolean): Turn {
  if (lock.state === 'gone')
    return refusal(call, lock, `there is no lock ${call.lock} in this session`)
  if (!canFailOver) return 'now'
  if (lock.inFlight > 0) return 'later'
  const queued = lock.links?.queued as FirstCall | Convert | undefined
  const from = { mode: queued === undefined || isGranted(lock) ? modeOf(lock) : queued.mode }
  const { mode } = queued === undefined ? from : whileConverting(from, queued)
  if (valueMove(mode, 'NL') === 'write') return turnOfUnlock(call, lock)
  const reason =
    queued === undefined
      ? `a lock in ${mode} cannot write the value block or invalidate it: PW and EX can`
      : `a lock converting to ${queued.mode} may not have PW or EX, and cannot write the value block or invalidate it: wait for that call, or cancel it`
  return refusal(call, lock, reason)
}

/** Like a node's refusal, it includes the lock's current mode, range and token. */
function refusal(
  { call, lock: number }: LockCall,
  lock: SessionLock,
  reason: string,
  code?: RefusalCode,
): CompletionEvent {
  const has = isGranted(lock) && { mode: modeOf(lock), range: lock.rare?.range, token: lock.token }
  const ending = { outcome: 'refused', reason, code } as const
  return defined<CompletionEvent>({ kind: 'completion', call, lock: number, ...has, ...ending })
}
