/** Describes the program that has a lock, for errors and logs. */
import { isCompatible, overlaps } from '@holdfast/lock-engine/internal'
import type { Millis } from '@holdfast/primitives'
import { defined } from '@holdfast/primitives/internal'
import {
  type LockFilter,
  type LockReport,
  visible,
  wordsOfProgram,
} from '@holdfast/session/internal'
import { delay } from '@holdfast/transport/timers'
import type { LockSubject } from '../base/errors.ts'
import { type RangeLike, rangeOf } from '../base/name.ts'
import { asOnePage } from './lists.ts'
import { type Page, retryPauseMs } from './queries.ts'
import { reservedFor } from './reserved-for.ts'
import type { Session } from './session.ts'

const LAST_UNIT = 2n ** 64n - 1n

/** A call that could not be granted in time. */
export interface BlockedCall extends LockSubject {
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
export function locksFor(blocked: BlockedCall, pagesMax: number): Promise<Page<LockReport>> {
  const { session, resource } = blocked
  const filter = { resource, inTheWayOf: requestOf(blocked) }
  const query = { kind: 'query', what: 'locks', scope: 'cluster', filter } as const
  const isEnough = (lock: LockReport): boolean => lock.queue === 'waiting' || blocks(lock, blocked)
  return asOnePage(session, query, ({ items }, count) => count === pagesMax || items.some(isEnough))
}

export function textOfHolder(
  locks: readonly LockReport[],
  blocked: BlockedCall,
): string | undefined {
  const holders = locks.filter((lock) => blocks(lock, blocked))
  const [first] = holders.toSorted((a, b) => b.forMs - a.forMs)
  if (first === undefined) return undefined
  const more = holders.length > 1 ? ', and by others' : ''
  return `${first.granted} is held by ${reservedFor(first) ?? textOfProgram(first)}${textOfRange(first.range)} for ${textOfDuration(first.forMs)}${textOfLabel(first)}${more}`
}

/** A call that conflicts with no holder waits behind an earlier call. */
export function textOfWaiter(
  locks: readonly LockReport[],
  blocked: BlockedCall,
): string | undefined {
  const first = locks.find((lock) => lock.wanted !== undefined && !isOwn(lock, blocked))
  if (first === undefined || blocked.anyOrder === true) return undefined
  return `${textOfProgram(first)} is ahead in the queue, and waits for ${first.wanted}${textOfRange(first.wantedRange)}${textOfLabel(first)}`
}

function isOwn(held: LockReport, { own, session }: BlockedCall): boolean {
  return held.lock === own && session.machine.names.includes(`${held.node}/${held.session}`)
}

export function blocks(held: LockReport, blocked: BlockedCall): boolean {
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

function textOfProgram({ program, orphan, node, session }: LockReport): string {
  const who = program === undefined ? `session ${node}/${session}` : wordsOfProgram(program)
  return orphan === true ? `an orphan that ${who} left` : who
}

function textOfDuration(ms: Millis): string {
  if (ms < 1_000) return `${Math.round(ms)} ms`
  if (ms < 120_000) return `${Math.round(ms / 1_000)} s`
  return ms < 7_200_000 ? `${Math.round(ms / 60_000)} min` : `${Math.round(ms / 3_600_000)} h`
}
