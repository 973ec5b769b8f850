import type { PlainCall } from '@holdfast/session'
import type { AnswerTo } from '@holdfast/session/internal'
import { CallRefusedError, SessionClosedError } from '../base/errors.ts'
import type { Query } from './pages.ts'
import type { Session } from './session.ts'

type Report = AnswerTo<Extract<PlainCall, { readonly kind: 'query' }>>
export type AnySession = () => Promise<Session>

/** A node may close the session because it has lost its own lease, and so may the next node. */
const SESSIONS_MAX = 5

/**
 * Makes a call in the session that `any` returns. Repeats the call when that session ends or the view changes before
 * the answer. Rejects like `any`, or like the call.
 */
export async function repeatInAnySession<Result>(
  any: AnySession,
  call: (session: Session) => Promise<Result>,
): Promise<Result> {
  for (let sessions = 1; ; ) {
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

/** A query is read-only, so it is safe to retry. Rejects like `any`, or with `CallRefusedError`. */
export function queryAny(any: AnySession, query: Query<'status'>): Promise<Report> {
  return repeatInAnySession(any, (session) => session.ask(query))
}
