/** Describes the program that has a lock, for errors and logs. */
import { isCompatible, overlaps } from '@holdfast/lock-engine/rules'
import type { Millis } from '@holdfast/primitives'
import { type LockReport, type ResourceName, wordsOfProgram } from '@holdfast/session'
import { delay } from '@holdfast/transport/timers'
import { busyWith, LockDeniedError, type LockSubject, LockTimeoutError } from './errors.ts'
import { type RangeLike, rangeOf } from './name.ts'
import type { Session } from './session/session.ts'

/** How many locks are read. Holders come first. */
const LOCKS_MAX = 16
/** The longest wait for the description, in ms. */
const ANSWER_MS = 250
/** How many such questions of one session may wait. The errors of further calls name no holder. */
const QUESTIONS_MAX = 256

/** A call that could not be granted in time. */
interface LateCall extends LockSubject {
  readonly range?: RangeLike | undefined
  /** The number of the lock that was to be converted. */
  readonly own?: number
}

/**
 * A text such as `PR is held by billing-7 on host-3 (pid 412) for 12 s`. `undefined` when no program has a
 * higher mode than NL.
 */
export async function whoHas(
  session: Session,
  resource: ResourceName,
  late: LateCall,
): Promise<string | undefined> {
  return holderIn(await locksOn(session, resource), late, session)
}

async function locksOn(session: Session, resource: ResourceName): Promise<readonly LockReport[]> {
  const filter = { resource }
  const query = {
    kind: 'query',
    what: 'locks',
    scope: 'cluster',
    filter,
    limit: LOCKS_MAX,
  } as const
  const { locks = [] } = await session.ask(query)
  return locks
}

function holderIn(
  locks: readonly LockReport[],
  late: LateCall,
  session: Session,
): string | undefined {
  const all = locks.filter((lock) => (lock.granted ?? 'NL') !== 'NL' && !isOwn(lock, late, session))
  const inTheWay = all.filter((lock) => blocks(lock, late))
  // A call without any conflict waits behind an earlier one, which waits for these.
  const holders = inTheWay.length === 0 ? all : inTheWay
  const [first] = holders.toSorted((a, b) => b.forMs - a.forMs)
  if (first === undefined) return undefined
  const more = holders.length > 1 ? ', and by others' : ''
  return `${first.granted} is held by ${ownerOf(first)} for ${lengthOf(first.forMs)}${more}`
}

function isOwn(held: LockReport, { own }: LateCall, session: Session): boolean {
  return held.lock === own && `${held.node}/${held.session}` === session.opened.session
}

function blocks(held: LockReport, { mode, range }: LateCall): boolean {
  const isApart = range !== undefined && !overlaps(held.range, rangeOf(range))
  return !isApart && !isCompatible(held.granted ?? 'NL', mode)
}

/** Marks the options of a call whose caller does not read the error, so that the client need not ask for the holder. */
export const UNREAD: unique symbol = Symbol('unread')

/** The error for a call that was not to wait, or not that long. It takes a moment to learn which program has the lock. */
export async function busyError(
  session: Session,
  outcome: 'denied' | 'timed-out',
  late: LateCall,
): Promise<Error> {
  const holder = holderIn(await sharedList(session, late.resource), late, session)
  if (outcome === 'timed-out') return new LockTimeoutError(late, holder)
  return new LockDeniedError(late, busyWith(holder))
}

/** The questions of each session that have no answer yet, by their resources. */
const questions = new WeakMap<Session, Map<string, Promise<readonly LockReport[]>>>()

/** The locks on a resource; empty without a timely answer. Many calls may time out at once, so they share questions. */
function sharedList(session: Session, resource: ResourceName): Promise<readonly LockReport[]> {
  const open = questions.get(session) ?? new Map<string, Promise<readonly LockReport[]>>()
  questions.set(session, open)
  const key = JSON.stringify([resource.space, resource.path, resource.name])
  const known = open.get(key)
  if (known !== undefined || open.size >= QUESTIONS_MAX) return known ?? Promise.resolve([])
  const answer = locksOn(session, resource)
    .catch(() => [])
    .finally(() => open.delete(key))
  const list = Promise.race([answer, delay(ANSWER_MS, [], { ref: false })])
  open.set(key, list)
  return list
}

function ownerOf({ program, orphan, node, session }: LockReport): string {
  const who = program === undefined ? `session ${node}/${session}` : wordsOfProgram(program)
  return orphan === true ? `an orphan that ${who} left` : who
}

function lengthOf(ms: Millis): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`
  if (ms < 120_000) return `${Math.round(ms / 1_000)} s`
  return ms < 7_200_000 ? `${Math.round(ms / 60_000)} min` : `${Math.round(ms / 3_600_000)} h`
}
