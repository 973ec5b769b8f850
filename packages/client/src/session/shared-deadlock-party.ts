/**
 * Makes deadlock detection treat a program's primary session and its direct sessions (branches) as one party.
 * A lock without `owner` or `alone` belongs to its session's party, and a child lock lives in its parent's
 * session, which may be a branch.
 *
 * Invariants:
 *
 * - J1: A session with such a lock has notified its node, so deadlock detection merges the sessions.
 * - J2: A call that would wait for such a lock in another session fails with `deadlock` at once, as within
 *   one session.
 * - J3: Nodes before 0.2.0 miss deadlocks across branches. While one runs, the client fails such waits within
 *   10 s.
 */
import {
  type Claim,
  isCompatible,
  keyOfPath,
  overlaps,
  showKey,
} from '@holdfast/lock-engine/internal'
import type { AskedOfLock, LockCall, ResourceName } from '@holdfast/session'
import { asksForParty, type Holdings, isFirstCall } from '@holdfast/session/internal'

/** A session, as the party sees it. */
export interface Member {
  readonly holdings: Holdings
  readonly ended: unknown
  /** Notifies the node that the session belongs to the shared party. */
  join(): void
  /** Ends a queued call with `deadlock`, unless it is granted first. */
  deny(asked: AskedOfLock, reason: string): void
}

type Asking = Extract<LockCall, { readonly kind: 'request' | 'convert' }>

/**
 * How many locks per resource and session are checked for one call. The cluster's deadlock detection checks
 * all.
 */
const SCAN_MAX = 1_000
const UNSEARCHED =
  'the call has waited for long, and a node of an earlier release cannot tell whether on a cycle: unlock its parents, and begin again'

export class SharedDeadlockParty {
  #first: Member | undefined
  /** Empty until a branch has a lock of the party. */
  readonly #members = new Set<Member>()
  /** The members' locks below a parent, by resource. Only these can be of the party in two sessions. */
  readonly #children = new Map<string, Map<Member, Set<number>>>()
  #suspects: ReadonlySet<AskedOfLock> = new Set()

  get isJoint(): boolean {
    return this.#members.size > 1
  }

  /** Call this for each session as it opens. */
  onOpened(session: Member): void {
    this.#first ??= session
  }

  onEnded(session: Member): void {
    this.#members.delete(session)
  }

  /** Call this when the program makes a call on a lock below a parent. */
  onCall(session: Member, call: LockCall): void {
    const isOfParty = isFirstCall(call) && asksForParty(call)
    if (!isOfParty || this.#first === undefined || session === this.#first) return
    for (const member of [session, this.#first]) {
      if (this.#members.has(member) || member.ended !== undefined) continue
      this.#members.add(member)
      for (const [lock, resource] of member.holdings.children()) this.#add(member, lock, resource)
      member.join() // J1
    }
  }

  /**
   * Call this just before such a call is sent. Describes the program's own lock that would block it, if there
   * is one.
   */
  onTurn(session: Member, call: LockCall, resource: ResourceName): string | undefined {
    if (!this.#members.has(session)) return undefined
    if (isFirstCall(call)) this.#add(session, call.lock, resource)
    if (call.kind !== 'request' && call.kind !== 'convert') return undefined
    return mayWait(call) ? this.#ownBlocking(session, call, keyOfPath(resource)) : undefined // J2
  }

  /** Call this when a lock has ended, or its request has failed. */
  onGone(session: Member, lock: number, resource: ResourceName | undefined): void {
    if (this.#children.size === 0 || resource?.path === undefined) return
    const key = keyOfPath(resource)
    const holders = this.#children.get(key)
    holders?.get(session)?.delete(lock)
    if (holders?.get(session)?.size === 0) holders.delete(session)
    if (holders?.size === 0) this.#children.delete(key)
  }

  /**
   * Call this periodically while deadlock detection cannot merge sessions. A call still waiting at the second
   * check is failed.
   */
  endLongWaits(): void {
    const active = [...this.#members].filter(({ holdings }) => holdings.hasParty)
    const earlier = this.#suspects
    const suspects = new Set<AskedOfLock>()
    this.#suspects = suspects
    for (const member of active.length > 1 ? active : []) {
      for (const asked of member.holdings.partyWaits().filter(({ call }) => mayWait(call))) {
        if (earlier.has(asked))
          member.deny(asked, UNSEARCHED) // J3
        else suspects.add(asked)
      }
    }
  }

  #add(session: Member, lock: number, resource: ResourceName): void {
    const key = keyOfPath(resource)
    const holders = this.#children.get(key) ?? new Map<Member, Set<number>>()
    this.#children.set(key, holders.set(session, (holders.get(session) ?? new Set()).add(lock)))
  }

  #ownBlocking(session: Member, call: Asking, key: string): string | undefined {
    const converted = call.kind === 'convert' ? session.holdings.partyLock(call.lock) : undefined
    if (call.kind === 'convert' ? converted === undefined : !asksForParty(call)) return undefined
    const wanted = { mode: call.mode, range: call.range ?? converted?.range }
    for (const [other, locks] of this.#children.get(key) ?? []) {
      const own = other === session ? undefined : blockerAmong(locks, other.holdings, wanted)
      if (own !== undefined)
        return `the session waits for ${call.mode} on ${showKey(key)}, which its own ${own}`
    }
    return undefined
  }
}

/** Describes one of these locks that is of the party, and conflicts with what is wanted. */
function blockerAmong(
  locks: Iterable<number>,
  holdings: Holdings,
  wanted: Claim,
): string | undefined {
  let scanned = 0
  for (const lock of locks) {
    const own = holdings.partyLock(lock)
    const isBlocking = own?.isSeen === true && !isCompatible(own.mode, wanted.mode)
    if (isBlocking && overlaps(own.range, wanted.range)) return `lock ${lock} holds in ${own.mode}`
    scanned += 1
    if (scanned === SCAN_MAX) break
  }
  return undefined
}

/** False for a call that never waits, or whose wait the search ignores. With `tellHolders` it has `noQueue`, or is refused. */
function mayWait(call: LockCall): boolean {
  if (call.kind !== 'request' && call.kind !== 'convert') return false
  return !call.noQueue && call.tellHolders !== true && call.noDeadlockWait !== true
}

/** The same call, which the master denies instead of queuing it. It may still get an alternate mode. */
export function withoutWait(call: LockCall): LockCall {
  const { atHead: _, demote: __, ...params } = call as Extract<LockCall, { kind: 'convert' }>
  return { ...params, noQueue: true }
}
