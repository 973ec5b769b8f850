import type { PlainCall } from '@holdfast/session'
import type { AnswerTo } from '@holdfast/session/internal'
import { CallRefusedError, SessionClosedError } from '../base/errors.ts'
import type { Session } from './session.ts'

export type Query = Omit<Extract<PlainCall, { readonly kind: 'query' }>, 'call'>

type Report = AnswerTo<Extract<PlainCall, { readonly kind: 'query' }>>
type AnySession = () => Promise<Session>

/** A node may end its session because it has lost its authority, and so may the next one. */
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

/** A question changes nothing, so it may be asked again. Rejects like `any`, or with `CallRefusedError`. */
export function askAny(any: AnySession, query: Query): Promise<Report> {
  return repeatInAnySession(any, (session) => session.ask(query))
}

/** The pages of an answer, as far as the caller reads. All come from the session that gave the first one. */
export async function* pagesOf(any: AnySession, query: Query): AsyncGenerator<Report, void> {
  const ask = async (session: Session) => ({ session, report: await session.ask(query) })
  const first = await repeatInAnySession(any, ask)
  for (let { report } = first; ; ) {
    yield report
    if (report.next === undefined) return
    report = await first.session.ask({ ...query, after: report.next })
  }
}
