/** Reads lists of locks or sessions. Only a caller with `onPartial` ever gets the items of a partial page. */
import type { Millis } from '@holdfast/primitives'
import { delay, performance } from '@holdfast/transport/timers'
import { CallRefusedError } from '../base/errors.ts'
import { type AnySession, repeatInAnySession } from './ask-any.ts'
import { type Items, type Page, type Query, retryPauseMs } from './pages.ts'
import type { Session } from './session.ts'

/** How long a page is requested again while it is partial. The locks of the cluster wait without limit, as they do for a quorum. */
const PATIENCE_MS: Millis = 10_000

/** The pages of a list, as far as the caller reads. All come from the session that gave the first one. */
export async function* pagesOf<What extends keyof Items>(
  any: AnySession,
  query: Query<What>,
  onPartial: (() => void) | undefined,
): AsyncGenerator<readonly Items[What][], void> {
  const read = (session: Session, asked: Query<What>): Promise<Page<Items[What]>> =>
    onPartial === undefined ? retryWhilePartial(session, asked) : session.page(asked)
  const begin = async (session: Session) => ({ session, page: await read(session, query) })
  const first = await repeatInAnySession(any, begin)
  for (let { page } = first; ; ) {
    if (!page.isPartial) yield page.items
    else if (onPartial === undefined) throw incompleteError(query.what)
    else {
      onPartial()
      yield page.known
    }
    if (page.next === undefined) return
    page = await read(first.session, { ...query, after: page.next })
  }
}

async function retryWhilePartial<What extends keyof Items>(
  session: Session,
  query: Query<What>,
): Promise<Page<Items[What]>> {
  // The cursor of a list of locks works only once.
  if (query.what === 'locks' && query.after !== undefined) return await session.page(query)
  const until = query.scope === 'cluster' ? Infinity : performance.now() + PATIENCE_MS
  for (let round = 0; ; round += 1) {
    const page = await session.page(query)
    if (!page.isPartial || performance.now() >= until) return page
    await delay(retryPauseMs(round))
  }
}

export function incompleteError(what: keyof Items): CallRefusedError {
  const why = 'the cluster is recovering, or a node cannot be reached'
  return new CallRefusedError(
    'query',
    `${what} may be missing, because ${why}: ask again`,
    'changed',
  )
}
