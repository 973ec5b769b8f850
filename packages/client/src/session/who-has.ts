/** Describes the program that has a lock, for errors and logs. */
import { isCompatible, overlaps } from '@holdfast/lock-engine/internal'
import type { Millis } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import {
  describeAwaited,
  type LockFilter,
  type LockReport,
  type NodeStatus,
  visible,
  wordsOfProgram,
} from '@holdfast/session/internal'
import { delay } from '@holdfast/transport/timers'
import { busyReason, LockDeniedError, type LockSubject, LockTimeoutError } from '../base/errors.ts'
import { type RangeLike, rangeOf } from '../base/name.ts'
import { asOnePage } from './lists.ts'
import { type Page, retryPauseMs } from './queries.ts'
import { reservedFor } from './reserved-for.ts'
import type { Session } from './session.ts'

/** How many pages are read for an error. */
const PAGES_MAX = 4
/** The longest wait for the description, in ms. */
const ANSWER_MS = 250
/** The limit on pending holder queries per session. The errors of further calls name no holder. */
const QUERIES_MAX = 256

const LAST_UNIT = 2n ** 64n - 1n

/** A call that could not be granted in time. */
interface BlockedCall extends LockSubject {
  readonly session: Session
  readonly range?: RangeLike | undefined
  /** The number of the lock that was to be converted. */
  readonly own?: number
  readonly owner?: string | undefined
  readonly anyOrder?: boolean | undefined
}

type SupposedRequest = NonNullable<LockFilter['inTheWayOf']>

function requestOf({ mode, range, owner, anyOrder }: BlockedCall): SupposedRequest {
  return defined<SupposedRequest>({ mode, range: range && rangeOf(range), owner, anyOrder })
}

/**
 * A text such as `PR is held by billing-7 on host-3 (pid 412) for 12 s`. `undefined` when no granted lock
 * conflicts with the call. During a recovery, waits until either is known.
 */
export async function whoHas(blocked: BlockedCall): Promise<string | undefined> {
  for (let round = 0; ; round += 1) {
    const { items, isPartial } = await locksFor(blocked, Number.POSITIVE_INFINITY)
    const holder = textOfHolder(items, blocked)
    // A partial list can show a holder, but not that there is none.
    if (holder !== undefined || !isPartial) return holder
    await delay(retryPauseMs(round))
  }
}

/** Reads the locks in the way, up to one that blocks the call or that waits itself. */
function locksFor(blocked: BlockedCall, pagesMax: number): Promise<Page<LockReport>> {
  const { session, resource } = blocked
  const filter = { resource, inTheWayOf: requestOf(blocked) }
  const query = { kind: 'query', what: 'locks', scope: 'cluster', filter } as const
  const isEnough = (lock: LockReport): boolean => lock.queue === 'waiting' || blocks(lock, blocked)
  return asOnePage(session, query, ({ items }, count) => count === pagesMax || items.some(isEnough))
}

function textOfHolder(locks: readonly LockReport[], blocked: BlockedCall): string | undefined {
  const holders = locks.filter((lock) => blocks(lock, blocked))
  const [first] = holders.toSorted((a, b) => b.forMs - a.forMs)
  if (first === undefined) return undefined
  const more = holders.length > 1 ? ', and by others' : ''
  return `${first.granted} is held by ${reservedFor(first) ?? textOfProgram(first)}${textOfRange(first.range)} for ${textOfDuration(first.forMs)}${textOfLabel(first)}${more}`
}

/** A call that conflicts with no holder waits behind an earlier call. */
function textOfWaiter(locks: readonly LockReport[], blocked: BlockedCall): string | undefined {
  const first = locks.find((lock) => lock.wanted !== undefined && !isOwn(lock, blocked))
  if (first === undefined || blocked.anyOrder === true) return undefined
  return `${textOfProgram(first)} is ahead in the queue, and waits for ${first.wanted}${textOfRange(first.wantedRange)}${textOfLabel(first)}`
}

function isOwn(held: LockReport, { own, session }: BlockedCall): boolean {
  return held.lock === own && `${held.node}/${held.session}` === session.opened.session
}

function blocks(held: LockReport, blocked: BlockedCall): boolean {
  return !isOwn(held, blocked) && conflicts(held, requestOf(blocked))
}

/** True when what the lock holds conflicts with such a request. */
export function conflicts(held: LockReport, { mode, range, owner }: SupposedRequest): boolean {
  if (owner !== undefined && held.owner === owner) return false
  return overlaps(held.range, range) && !isCompatible(held.granted ?? 'NL', mode)
}

function textOfLabel({ label }: LockReport): string {
  return label === undefined ? '' : ` ("${visible(label)}")`
}

function textOfRange(range: LockReport['range']): string {
  if (range === undefined) return ''
  return range.end === LAST_UNIT
    ? ` from ${range.start} on`
    : ` in the range ${range.start}-${range.end}`
}

/** Marks the options of a call whose caller does not read the error, so that the client need not ask for the holder. */
export const WITHOUT_HOLDER: unique symbol = Symbol.for('holdfast.withoutHolder')

/** Looks up why a call was denied or timed out. One answer may end a whole burst, so `onKnown` waits for its turn. */
export function explainBusy(
  outcome: 'denied' | 'timed-out',
  blocked: BlockedCall,
  onKnown: (createError: () => Error) => void,
): void {
  const { session, resource, mode, range, anyOrder } = blocked
  // Transactions that want the whole resource share a query. An owner has many locks on one name only with
  // ranges.
  const owner = range && blocked.owner
  const key = JSON.stringify([resource, mode, `${range?.start}-${range?.end}`, owner, anyOrder])
  const asking = outcome === 'timed-out' && shared(session, 'status', () => session.status())
  const listing = shared(session, key, () => locksFor({ ...blocked, owner }, PAGES_MAX))
  whenAnswered(listing, (list) =>
    whenAnswered(asking || undefined, (status) => {
      // An error only names what is in the way, so a partial list will do.
      const begin = (): void => onKnown(() => busyError(outcome, blocked, list?.items, status))
      session.host.note({ begin }, 'ending')
    }),
  )
}

function whenAnswered<Result>(
  query: Promise<Result> | undefined,
  use: (result?: Result) => void,
): void {
  if (query === undefined) use()
  else void query.then(use)
}

function busyError(
  outcome: 'denied' | 'timed-out',
  blocked: BlockedCall,
  locks: readonly LockReport[] = [],
  status?: NodeStatus,
): Error {
  const holder = textOfHolder(locks, blocked) ?? textOfWaiter(locks, blocked)
  if (outcome === 'denied') return new LockDeniedError(blocked, busyReason(holder))
  const reasons = [holder, status && textOfWait(status)].filter((one) => one !== undefined)
  return new LockTimeoutError(blocked, reasons.length === 0 ? undefined : reasons.join('; '))
}

/** Each session's queries in flight, keyed by their parameters. */
const pendingQueries = new WeakMap<Session, Map<string, Promise<unknown>>>()

/** `undefined` without a timely answer. Many calls may time out at once, so they share queries. */
function shared<Result>(session: Session, key: string, ask: () => Promise<Result>) {
  const open = pendingQueries.get(session) ?? new Map<string, Promise<unknown>>()
  pendingQueries.set(session, open)
  if (!open.has(key) && (open.size < QUERIES_MAX || key === 'status')) {
    const answer = ask().catch(() => undefined)
    void answer.then(() => open.delete(key))
    open.set(key, Promise.race([answer, delay(ANSWER_MS, undefined, { ref: false })]))
  }
  return open.get(key) as Promise<Result | undefined> | undefined
}

/** The nodes or sessions for which the cluster waits, if any. */
export function textOfWait(status: NodeStatus): string | undefined {
  const { awaited, trouble, unfenced } = status
  const isCause = awaited !== undefined && (trouble ?? unfenced) === undefined
  return textOfStoreWait(status) ?? (isCause ? `a recovery ${describeAwaited(awaited)}` : undefined)
}

function textOfStoreWait({ store, trouble }: NodeStatus): string | undefined {
  if (store?.waitsFor === undefined || store.waitMs === undefined) return undefined
  const left = `${Math.ceil(store.waitMs / 1_000)} s`
  if (trouble !== undefined) return `${trouble.why}; the wait ends in ${left}`
  return `the cluster waits for ${store.waitsFor.join(', ')}, whose locks may still hold; the wait ends in ${left}`
}

function textOfProgram({ program, orphan, node, session }: LockReport): string {
  const who = program === undefined ? `session ${node}/${session}` : wordsOfProgram(program)
  return orphan === true ? `an orphan that ${who} left` : who
}

function textOfDuration(ms: Millis): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`
  if (ms < 120_000) return `${Math.round(ms / 1_000)} s`
  return ms < 7_200_000 ? `${Math.round(ms / 60_000)} min` : `${Math.round(ms / 3_600_000)} h`
}
