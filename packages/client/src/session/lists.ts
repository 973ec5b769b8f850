import type { Millis } from '@holdfast/primitives'
import { delay, performance } from '@holdfast/transport/timers'
import { CallRefusedError } from '../base/errors.ts'
import {
  type AnySession,
  type Items,
  type Page,
  type Query,
  repeatInAnySession,
  retryPauseMs,
} from './queries.ts'
import type { Session } from './session.ts'

/**
 * How long a partial page is retried. A cluster-wide lock list is retried indefinitely, just as it waits for
 * a quorum.
 */
const RETRY_BUDGET_MS: Millis = 10_000

/** The pages of a list, as far as the caller reads. All come from the session that gave the first one. */
export async function* pagesOf<What extends keyof Items>(
  any: AnySession<Session>,
  query: Query<What>,
  onPartial: (() => void) | undefined,
): AsyncGenerator<readonly Items[What][], void> {
  const begin = async (session: Session) => ({
    session,
    page: await (onPartial === undefined ? retryWhilePartial(session, query) : session.page(query)),
  })
  const first = await repeatInAnySession(any, begin)
  for (let { page } = first; ;) {
    if (page.isPartial && onPartial === undefined) throw incompleteError(query.what)
    if (page.isPartial) onPartial?.()
    yield page.items
    if (page.next === undefined) return
    page = await first.session.page({ ...query, after: page.next })
  }
}

/** The first page of a list. Sessions fail over between members, so their list can only be repeated as a whole. */
async function retryWhilePartial<What extends keyof Items>(
  session: Session,
  query: Query<What>,
): Promise<Page<Items[What]>> {
  const until = query.scope === 'cluster' ? Infinity : performance.now() + RETRY_BUDGET_MS
  for (let round = 0; ; round += 1) {
    const page = await (query.what === 'sessions' ? asOnePage(session, query) : session.page(query))
    if (!page.isPartial || performance.now() >= until) return page
    await delay(retryPauseMs(round))
  }
}

/** Joins the pages of a list, until one `isEnough`. */
export async function asOnePage<What extends keyof Items>(
  session: Session,
  query: Query<What>,
  isEnough = (page: Page<Items[What]>, _count: number): boolean => page.isPartial,
): Promise<Page<Items[What]>> {
  const whole = { items: [] as Items[What][], isPartial: false, next: undefined }
  for (let page = await session.page(query), count = 1; ; count += 1) {
    whole.items.push(...page.items)
    whole.isPartial ||= page.isPartial
    if (page.next === undefined || isEnough(page, count)) return whole
    page = await session.page({ ...query, after: page.next })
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
