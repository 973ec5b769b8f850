/** Describes the program that has a lock, for errors and logs. */
import { isCompatible, overlaps } from '@holdfast/lock-engine/rules'
import type { Millis } from '@holdfast/primitives'
import { type LockReport, wordsOfProgram } from '@holdfast/session'
import { delay } from '@holdfast/transport/timers'
import { busyReason, LockDeniedError, type LockSubject, LockTimeoutError } from '../base/errors.ts'
import { type RangeLike, rangeOf } from '../base/name.ts'
import type { Session } from './session.ts'

/** How many locks are read at first. Holders come first. */
const FIRST_PAGE = 16
/** How many pages are read for an error. */
const PAGES_MAX = 4
/** The longest wait for the description, in ms. */
const ANSWER_MS = 250
/** How many such questions of one session may wait. The errors of further calls name no holder. */
const QUESTIONS_MAX = 256

/** A call that could not be granted in time. */
interface BlockedCall extends LockSubject {
  readonly session: Session
  readonly range?: RangeLike | undefined
  /** The number of the lock that was to be converted. */
  readonly own?: number
  readonly owner?: string | undefined
}

/**
 * A text such as `PR is held by billing-7 on host-3 (pid 412) for 12 s`. `undefined` when no granted lock
 * conflicts with the call.
 */
export async function whoHas(blocked: BlockedCall): Promise<string | undefined> {
  return textOfHolder(await locksFor(blocked, Number.POSITIVE_INFINITY), blocked)
}

/** Reads the locks on the resource, up to one that blocks the call or that waits itself. */
async function locksFor(blocked: BlockedCall, pagesMax: number): Promise<readonly LockReport[]> {
  const { session, resource } = blocked
  const query = { kind: 'query', what: 'locks', scope: 'cluster', filter: { resource } } as const
  const isEnough = (lock: LockReport): boolean => lock.queue === 'waiting' || blocks(lock, blocked)
  const all: LockReport[] = []
  let page = await session.ask({ ...query, limit: FIRST_PAGE })
  for (let pages = 1; ; pages += 1) {
    const { locks = [], next: after } = page
    all.push(...locks)
    if (after === undefined || pages === pagesMax || locks.some(isEnough)) return all
    page = await session.ask({ ...query, after })
  }
}

function textOfHolder(locks: readonly LockReport[], blocked: BlockedCall): string | undefined {
  const holders = locks.filter((lock) => blocks(lock, blocked))
  const [first] = holders.toSorted((a, b) => b.forMs - a.forMs)
  if (first === undefined) return undefined
  const more = holders.length > 1 ? ', and by others' : ''
  return `${first.granted} is held by ${textOfProgram(first)}${textOfRange(first.range)} for ${textOfDuration(first.forMs)}${more}`
}

/** A call that conflicts with no holder waits behind an earlier call. */
function textOfWaiter(locks: readonly LockReport[], blocked: BlockedCall): string | undefined {
  const first = locks.find((lock) => lock.wanted !== undefined && !isOwn(lock, blocked))
  if (first === undefined) return undefined
  return `${textOfProgram(first)} is ahead in the queue, and waits for ${first.wanted}${textOfRange(first.wantedRange)}`
}

function isOwn(held: LockReport, { own, session }: BlockedCall): boolean {
  return held.lock === own && `${held.node}/${held.session}` === session.opened.session
}

function blocks(held: LockReport, blocked: BlockedCall): boolean {
  const { mode, range, owner } = blocked
  if (isOwn(held, blocked) || (owner !== undefined && held.owner === owner)) return false
  const isApart = range !== undefined && !overlaps(held.range, rangeOf(range))
  return !isApart && !isCompatible(held.granted ?? 'NL', mode)
}

function textOfRange(range: LockReport['range']): string {
  return range === undefined ? '' : ` in the range ${range.start}-${range.end}`
}

/** Marks the options of a call whose caller does not read the error, so that the client need not ask for the holder. */
export const WITHOUT_HOLDER: unique symbol = Symbol('without holder')

/** The error for a call that was not to wait, or not that long. It takes a moment to learn which program has the lock. */
export async function busyError(
  outcome: 'denied' | 'timed-out',
  blocked: BlockedCall,
): Promise<Error> {
  const locks = await sharedList(blocked)
  const holder = textOfHolder(locks, blocked) ?? textOfWaiter(locks, blocked)
  if (outcome === 'timed-out') return new LockTimeoutError(blocked, holder)
  return new LockDeniedError(blocked, busyReason(holder))
}

/** The questions of each session that have no answer yet, by their resources. */
const questions = new WeakMap<Session, Map<string, Promise<readonly LockReport[]>>>()

/** The locks on a resource; empty without a timely answer. Many calls may time out at once, so they share questions. */
function sharedList(blocked: BlockedCall): Promise<readonly LockReport[]> {
  const { session, resource } = blocked
  const open = questions.get(session) ?? new Map<string, Promise<readonly LockReport[]>>()
  questions.set(session, open)
  const key = JSON.stringify([resource.space, resource.path, resource.name])
  const known = open.get(key)
  if (known !== undefined || open.size >= QUESTIONS_MAX) return known ?? Promise.resolve([])
  const answer = locksFor(blocked, PAGES_MAX)
    .catch(() => [])
    .finally(() => open.delete(key))
  const list = Promise.race([answer, delay(ANSWER_MS, [], { ref: false })])
  open.set(key, list)
  return list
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
