/** Queries that need no particular session, and the pages of their answers. */

import type { Millis } from '@holdfast/primitives'
import type { LockReport, PlainCall, SessionReport } from '@holdfast/session/internal'
import { CallRefusedError, SessionClosedError } from '../base/errors.ts'
import { backoffMs } from '../base/retry.ts'

export type AnySession<Session> = () => Promise<Session>

/** A node may close the session because it has lost its own lease, and so may the next node. */
const SESSIONS_MAX = 5

/**
 * Makes a call in the session that `any` returns. Repeats the call when that session ends or the view changes before
 * the answer. Rejects like `any`, or like the call.
 */
export async function repeatInAnySession<Session, Result>(
  any: AnySession<Session>,
  call: (session: Session) => Promise<Result>,
): Promise<Result> {
  for (let sessions = 1; ;) {
    const session = await any()
    try {
      return await call(session)
    } catch (error) {
      if (CallRefusedError.is(error) && error.refusal === 'changed') continue
      if (!SessionClosedError.is(error) || sessions === SESSIONS_MAX) throw error
      sessions += 1
    }
  }
}

/** The pages of lists of locks or sessions. */

export type Query<What> = Omit<Extract<PlainCall, { readonly kind: 'query' }>, 'call' | 'what'> & {
  readonly what: What
}

/** The item of each kind of list. */
export interface Items {
  readonly locks: LockReport
  readonly sessions: SessionReport
}

export interface Page<Item> {
  readonly items: readonly Item[]
  /** True when items may be missing. */
  readonly isPartial: boolean
  readonly next: string | undefined
}

/** The backoff before a query is repeated: from 10 ms to 320 ms. */
export function retryPauseMs(round: number): Millis {
  return backoffMs(10, round, 4)
}
