/**
 * Read-only queries on a session's ledger. A program with several sessions combines the answers, because no
 * node knows them all.
 */
import type { Claim } from '@holdfast/lock-engine/internal'
import type { AskedOfLock } from '../contract/session-types.ts'
import type { ResourceName } from '../model/messages.ts'
import { isOfLock } from './completions.ts'
import type { Ledger, OpenCall } from './ledger.ts'
import { isBelowUnlock } from './send-rules.ts'
import { isFirstCall, isOfParty, modeOf, parentOf } from './session-lock.ts'

/** The locks of a session in one lockspace. */
export interface SpaceUse {
  readonly all: number
  /** How many of them are granted in more than NL. */
  readonly used: number
}

/**
 * A granted lock that deadlock detection attributes to the session (its party): it has neither `owner` nor
 * `alone`.
 */
export interface PartyLock extends Claim {
  /** False when the lock does not count as a blocker, or may have been demoted. */
  readonly isSeen: boolean
}

/** The ledger of one session, for reading. */
export class Holdings {
  readonly #ledger: Ledger

  constructor(ledger: Ledger) {
    this.#ledger = ledger
  }

  /** Reads all locks of the session. Like a node, it counts an unlock or a conversion to NL from the call on. */
  useOf(space: string): SpaceUse {
    const calls = this.#ledger.calls.values()
    const going = new Set(calls.filter(isOwnUnlock).map(({ lock }) => lock))
    const idle = new Set(calls.filter(isToNL).map(({ lock }) => lock))
    const locks = this.#ledger.locks
      .values()
      .filter((lock) => lock.resource.space === space && !going.has(lock) && !isBelowUnlock(lock))
    const used = locks.filter(
      (one) => one.state === 'held' && modeOf(one) !== 'NL' && !idle.has(one),
    )
    return { all: locks.length, used: used.length }
  }

  /** The locks below a parent, by their numbers. Their names have a path. */
  *children(): Iterable<readonly [number, ResourceName]> {
    for (const number of this.#ledger.locks.keys()) {
      const lock = this.#ledger.locks.get(number)
      const resource = lock && parentOf(lock) && lock.listener?.resource
      if (resource !== undefined) yield [number, resource]
    }
  }

  /** `undefined` for a lock that is not granted, or not of the party. */
  partyLock(number: number): PartyLock | undefined {
    const lock = this.#ledger.locks.get(number)
    if (lock?.state !== 'held' || !isOfParty(lock)) return undefined
    const queued = lock.links?.queued
    const mayBeDemoted = queued?.kind === 'convert' && queued.demote === true
    const isSeen = lock.rare?.noDeadlockBlock !== true && !mayBeDemoted
    return { mode: modeOf(lock), range: lock.rare?.range, isSeen }
  }

  /** The queued calls of the session's own party. */
  partyWaits(): readonly AskedOfLock[] {
    return this.#ledger.calls.values().flatMap(partyWaitIn)
  }

  /** True when the session's own party holds a lock or waits for one. Reads all locks of the session. */
  get hasParty(): boolean {
    const holds = this.#ledger.locks.values().some((one) => one.state === 'held' && isOfParty(one))
    return holds || this.partyWaits().length > 0
  }
}

function isOwnUnlock({ asked: { call } }: OpenCall): boolean {
  return call.kind === 'unlock' && call.subtree !== 'below'
}

function isToNL({ asked: { call } }: OpenCall): boolean {
  return call.kind === 'convert' && call.mode === 'NL'
}

function partyWaitIn({ asked, lock, state }: OpenCall): readonly AskedOfLock[] {
  if (state !== 'queued' || lock === undefined || !isOfLock(asked)) return []
  const isOwn = isFirstCall(asked.call) ? asksForParty(asked.call) : isOfParty(lock)
  return isOwn ? [asked] : []
}

/** True for a request or an adoption whose lock will be of the session's own party. */
export function asksForParty(call: { readonly owner?: string; readonly alone?: boolean }): boolean {
  return call.owner === undefined && call.alone !== true
}
