/** Submits a program's call to its session. */
import { SessionClosedError } from '@holdfast/client'
import { judge, RETRY_MS, type Session } from '@holdfast/client/internal'
import type { LockCall, ResourceName } from '@holdfast/session/internal'
import { delay } from '@holdfast/transport/timers'
import { callResultOf, endsOf } from '../lines/call-result.ts'
import { endCauseOf } from '../lines/end-cause.ts'
import type { CallResult } from '../lines/types.ts'
import type { OpenCall, ProgramLock } from '../rules/types.ts'
import { inferredSince, type RecipeCalls } from './recipe-calls.ts'
import type { Emit } from './recipe-run.ts'

/** The fields that a session needs, and that a line may leave out. */
const DEFAULTS: Readonly<Record<string, object>> = {
  request: { mode: 'EX', noQueue: false, useValue: false, notify: false },
  adopt: { mode: 'EX', useValue: false, notify: false },
  convert: { noQueue: false, queueFair: false, useValue: false },
}

/** A lock's latest call. While the agent withholds its `result`, any further call on that lock releases it. */
interface Attempt {
  result?: CallResult | undefined
  end(result: CallResult): void
}

const attempts = new WeakMap<ProgramLock, Attempt>()

/** `emit` receives the call's completion, and later events of the lock that it grants. */
export function makeCall(session: Session, recipes: RecipeCalls, open: OpenCall, emit: Emit): void {
  if (recipes.take(open, emit)) return
  const { lock, holds } = open
  const end = (result: CallResult): void => emit({ kind: 'completed', open, result })
  if (lock === undefined) {
    void askNode(session, open).then(end)
    return
  }
  const [before, attempt]: [Attempt | undefined, Attempt] = [attempts.get(lock), { end }]
  attempts.set(lock, attempt)
  if (before?.result) before.end(before.result)
  const number = session.machine.nextNumber()
  // The recipes number their locks by the same counter.
  if (lock.first === open) lock.number = number
  const call = lockCallOf(open, lock, number)
  // A try has no timeout here, so it can wait for slow answers.
  const judgeMs = 'noQueue' in call && call.noQueue ? Infinity : 0
  const isLatest = (): boolean => attempts.get(lock) === attempt && session.ended === undefined
  const onCompleted = async (result: CallResult): Promise<void> => {
    const isBlocked = result.outcome === 'denied' || result.outcome === 'timed-out'
    if (!isBlocked || !isLatest() || !('noQueue' in call)) return end(result)
    attempt.result = result
    const { mode, range, anyOrder, noQueue } = call
    const blocked = { session, resource: pathOf(lock), mode, range, anyOrder, own: lock.number }
    const { reason: code, detail: reason } = await judge(blocked, !noQueue, judgeMs)
    const isAgain = noQueue && code === 'unavailable'
    if (!noQueue || isAgain) attempt.result = { ...result, outcome: 'timed-out', code, reason }
    if (isAgain) await delay(RETRY_MS)
    if (!isLatest()) return
    attempts.delete(lock)
    if (isAgain) makeCall(session, recipes, open, emit)
    else end(attempt.result)
  }
  session.call({
    kind: 'call',
    call,
    listener: {
      resource: lock.resource,
      heardBlocking: (mode, range) => emit({ kind: 'blocking', lock, mode, ...endsOf(range) }),
      heardUnlocked: () => emit({ kind: 'unlocked', lock }),
      heardLost: (why) => emit({ kind: 'lost', lock, why: endCauseOf(why) }),
    },
    onEnd: (completion) => void onCompleted(callResultOf(completion)),
    waiter: holds && { holds: recipes.numbersOf(holds), inferredSince: inferredSince(open.line) },
  })
}

function pathOf({ resource, parent }: ProgramLock): ResourceName {
  if (parent === undefined) return resource
  const { path = [], name } = pathOf(parent)
  return { ...resource, path: [...path, name] }
}

function lockCallOf(open: OpenCall, lock: ProgramLock, call: number): LockCall {
  const { kind, params } = open.line
  const { number, resource, parent } = lock
  const target = lock.first === open && { resource, ...(parent && { parent: parent.number }) }
  return { kind, call, lock: number, ...DEFAULTS[kind], ...target, ...params } as LockCall
}

/** Never rejects. */
async function askNode(session: Session, { line }: OpenCall): Promise<CallResult> {
  const { kind, space, params } = line
  try {
    // Only a client of 0.5.0 asks. The session timeout does that work for each session.
    if (kind === 'back-up') return { outcome: 'done' }
    const { count } = await session.ask({ ...params, kind: 'purge', ...(space && { space }) })
    return { outcome: 'done', count }
  } catch (error) {
    if (SessionClosedError.is(error)) return { outcome: 'unknown', reason: error.message }
    const { message: reason, code } = error as Error & { readonly code?: string }
    return { outcome: 'refused', reason, code: code === 'forbidden' ? code : undefined }
  }
}
