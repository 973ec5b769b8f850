/**
 * The locks that a client believes it holds in one session.
 *
 * The belief is more conservative than what the node has reported. Once it has sent a conversion, the client
 * uses only what the old and the new mode and range have in common. Once it has sent an unlock, it does not
 * use the lock at all.
 */

import { usesFrom } from '@holdfast/lock-engine/internal'
import type { Incarnation, Instant } from '@holdfast/primitives'
import { KeptUses, type LockMode, type LockRange } from '@holdfast/session/internal'
import type { Completion } from '../base/completion.ts'
import type { Belief, SessionLease, WriteFact } from '../base/facts.ts'
import { pathKey } from '../base/path-key.ts'
import { intersection } from '../base/ranges.ts'
import type { Hooks } from '../checkers/checker.ts'
import {
  conversionWrites,
  mayWriteValue,
  valueIsWritten,
  weakerOf,
} from '../checkers/lock-modes.ts'
import type {
  AdoptOptions,
  CancelOptions,
  ClientLock,
  ConvertOptions,
  LeaveSpaceOptions,
  PendingCall,
  RequestOptions,
  UnlockOptions,
} from './contract.ts'
import { ExpectedOrphans } from './expected-orphans.ts'

export interface LockTableSetup {
  readonly client: string
  /** Reports the client's beliefs to the checkers. */
  readonly tell: Hooks
  readonly now: () => Instant
}

export class ClientLockTable {
  readonly locks = new Map<number, ClientLock>()
  readonly orphans: ExpectedOrphans
  readonly #setup: LockTableSetup
  /** As in the client library, lock ids and call ids come from one counter. */
  readonly numbers = { last: 0 }

  constructor(setup: LockTableSetup) {
    this.#setup = setup
    this.orphans = new ExpectedOrphans(setup)
  }

  add(options: RequestOptions | AdoptOptions, trust: SessionLease = { until: 0 }): ClientLock {
    this.numbers.last += 1
    const { parent, owner, persistent = false, useValue } = options
    const path = parent === undefined ? [] : [...(parent.resource.path ?? []), parent.resource.name]
    const { space, name } = options.resource
    const resource = path.length === 0 ? { space, name } : { space, name, path }

    const belief: Belief = {
      client: this.#setup.client,
      lock: this.numbers.last,
      resource: pathKey(resource),
      owner,
      trust,
      mode: undefined,
      range: undefined,
    }
    const lock: ClientLock = {
      lock: this.numbers.last,
      resource,
      belief,

      parent,
      useValue,
      persistent,
      granted: undefined,
      range: undefined,
      pending: undefined,
      uses: undefined,
      unlocking: false,
    }
    this.locks.set(lock.lock, lock)
    return lock
  }

  pend(lock: ClientLock, call: Omit<PendingCall, 'calledAt' | 'cancelling'>): void {
    lock.pending = { ...call, calledAt: this.#setup.now(), cancelling: false }
  }

  /** Returns all descendants of this lock, each after its parent. */
  below(lock: ClientLock): readonly ClientLock[] {
    const found = [...this.locks.values()].filter(({ parent }) => parent === lock)
    return found.flatMap((child) => [child, ...this.below(child)])
  }

  // --- calls of the client ------------------------------------------------------------------------

  /**
   * Records that a conversion was sent: the client stops using what the conversion may take away. Returns
   * true when the conversion writes the value block.
   */
  leaves(lock: ClientLock, before: LockMode, options: ConvertOptions): boolean {
    const { mode, range = lock.range, demote, value, invalidate } = options
    const alternates = alternatesOf(options)
    const writes = valueIsWritten(before, mode, alternates.length > 0)

    const mayBeDemoted = demote === true && !conversionWrites(before, mode)
    const depends = mayBeDemoted ? 'on the mode and a demotion' : 'on the mode'
    if (writes && invalidate === true) this.#wrote(lock, 'invalidate', depends)
    else if (writes && lock.useValue) this.#wrote(lock, { bytes: value }, depends)
    const certain = alternates.reduce(weakerOf, weakerOf(before, mode))
    const part = intersection(lock.range, range)
    if (demote === true || part === 'nothing') this.yields(lock, 'NL', lock.range)
    else this.yields(lock, certain, part)
    return writes
  }

  gives(lock: ClientLock, options: UnlockOptions, incarnation: Incarnation = ''): void {
    const { subtree, value, invalidate, orphan } = options
    if (orphan === true) this.#onOrphaningUnlock(lock, incarnation)
    const locks = [...(subtree === undefined ? [] : this.below(lock))]
    if (subtree !== 'below') locks.push(lock)
    const writes = lock.granted !== undefined && mayWriteValue(lock.granted)
    if (writes && value !== undefined) this.#wrote(lock, { bytes: value })
    else if (writes && invalidate === true) this.#wrote(lock, 'invalidate')
    for (const one of locks) this.#stopsUsing(one)
    for (const one of subtree === undefined ? [] : locks) one.goesWithTree = true
  }

  /** The orphan is not certain yet, because the session may end before its node has the call. */
  #onOrphaningUnlock(lock: ClientLock, incarnation: Incarnation): void {
    const { tell, now } = this.#setup
    const { belief } = lock
    if (lock.pending?.kind === 'adopt') tell.onAdopting(belief, 'unheard')
    tell.onOrphan({ at: now(), belief: { ...belief }, former: belief, certain: false, incarnation })
    this.orphans.add(lock)
    lock.persistent = undefined
  }

  #stopsUsing(lock: ClientLock): void {
    lock.unlocking = true
    lock.uses?.end()
    this.endWait(lock)
    this.yields(lock, undefined, undefined)
  }

  yields(lock: ClientLock, mode: LockMode | undefined, range: LockRange | undefined): void {
    const { belief } = lock
    const isUsed = belief.mode !== undefined
    belief.mode = mode
    belief.range = range
    if (isUsed) this.#setup.tell.onYield(belief)
  }

  endWait({ belief }: ClientLock): void {
    this.#setup.tell.onNoMore(belief)
  }

  /**
   * Returns the locks that may end with their lockspace. The client stops using them, and nobody can tell whether
   * they become orphans.
   */
  abandons({ space, force }: LeaveSpaceOptions): readonly ClientLock[] {
    const { tell, now } = this.#setup
    const locks = [...this.locks.values()].filter(
      ({ resource, unlocking }) => resource.space === space && !unlocking,
    )
    const isIdle = locks.every(({ belief }) => belief.mode === undefined || belief.mode === 'NL')
    if (force !== 'discard' && !(force === 'idle' && isIdle)) return []
    for (const lock of locks) {
      this.#stopsUsing(lock)
      tell.onLoss({ at: now(), belief: lock.belief, mode: undefined })
    }
    return locks
  }

  /** Records that a cancel was sent. Returns false when no call is left to cancel. */
  cancels(lock: ClientLock, { subtree }: CancelOptions): boolean {
    const locks = subtree === true ? [lock, ...this.below(lock)] : [lock]
    const waiting = locks.filter(({ pending }) => pending !== undefined && !pending.cancelling)
    for (const one of waiting) {
      if (one.pending !== undefined) one.pending.cancelling = true
      this.endWait(one)
    }
    return waiting.length > 0
  }

  /**
   * Records that the client uses the lock's full mode and range again: after a failed call, or in a new use
   * of a kept lock.
   */
  usesAgain(lock: ClientLock, token?: bigint): void {
    lock.belief.mode = lock.granted
    lock.belief.range = lock.range
    this.#setup.tell.onKept({ at: this.#setup.now(), belief: lock.belief, token })
  }

  /** Late pongs have bridged an expiry of the lease (C8). Each lock must have been kept throughout. */
  reliesAgain(): void {
    for (const { belief, pending } of this.locks.values())
      if (belief.mode !== undefined && pending === undefined)
        this.#setup.tell.onKept({ at: this.#setup.now(), belief, token: undefined })
  }

  #wrote(
    { belief }: ClientLock,
    write: WriteFact['write'],
    depends: WriteFact['depends'] = 'on nothing',
  ): void {
    this.#setup.tell.onWrite({ belief, write, depends })
  }

  // --- events for the client ----------------------------------------------------------------------

  granted(lock: ClientLock, pending: PendingCall, event: Completion): void {
    const { tell, now } = this.#setup
    const demotedFrom = event.demoted === true ? lock.granted : undefined
    const before = event.demoted === true ? 'NL' : lock.granted
    lock.granted = event.mode
    lock.range = event.range
    if (pending.persistent !== undefined) lock.persistent = pending.persistent
    if (pending.keep === true && pending.notify === true) lock.uses = new KeptUses(event.token)
    if (!lock.unlocking) {
      lock.belief.mode = event.mode
      lock.belief.range = event.range
    }
    tell.onGrant({
      at: now(),
      calledAt: pending.calledAt,
      belief: lock.belief,
      before,
      demotedFrom,
      token: event.token,
      lastToken: lastTokenOf(pending, event),
      value: event.value,
      adopted: pending.kind === 'adopt',
    })
  }

  /**
   * Notes that a call failed. The completion tells what the lock still has. Only a refusal does not, because a
   * refusal changes nothing.
   */
  failed(lock: ClientLock, pending: PendingCall, event: Completion): void {
    this.endWait(lock)
    if (pending.kind === 'adopt') this.#setup.tell.onAdopting(lock.belief, 'failed')
    const isRefused = event.outcome === 'refused'
    const mode = event.mode ?? (isRefused ? lock.granted : undefined)
    // An observer cannot tell whether the call was queued, which would have changed `persistent`.
    const named = pending.persistent !== undefined && pending.persistent !== lock.persistent
    if (named && !isRefused) lock.persistent = undefined
    if (mode === undefined && !lock.unlocking) this.drop(lock)
    else if (mode !== undefined && lock.granted !== undefined) {
      lock.granted = mode
      if (event.mode !== undefined) lock.range = event.range
      if (!lock.unlocking) this.usesAgain(lock, event.token)
    }
  }

  /**
   * Notes the loss of a single lock. The node may keep a persistent lock as an orphan.
   */
  lose(lock: ClientLock, incarnation: Incarnation): void {
    const { belief } = lock
    const former = { ...belief }
    const at = this.#setup.now()
    const { tell } = this.#setup
    const stays = this.#staying().has(lock)
    if (lock.pending?.kind === 'adopt') tell.onAdopting(belief, 'unheard')
    this.endWait(lock)
    belief.mode = undefined
    if (stays) tell.onOrphan({ at, belief: former, former: belief, certain: false, incarnation })
    else tell.onLoss({ at, belief, mode: former.mode })
    this.locks.delete(lock.lock)
  }

  /**
   * The session has failed over. A call may reach its queue late, and an adoption through the previous node
   * may have succeeded without the client's knowledge.
   */
  failedOver(): void {
    const { tell, now } = this.#setup
    for (const lock of this.locks.values()) {
      if (lock.granted === undefined) this.endWait(lock)
      else tell.onReclaim(lock.belief, lock.granted)
      if (lock.pending?.kind === 'adopt') tell.onAdopting(lock.belief, 'unheard')
      if (lock.belief.mode !== undefined) tell.onFailover({ at: now(), belief: lock.belief })
    }
  }

  dropNumber(number: number): void {
    const lock = this.locks.get(number)
    if (lock !== undefined) this.drop(lock)
  }

  drop(lock: ClientLock): void {
    this.locks.delete(lock.lock)
    this.yields(lock, undefined, undefined)
  }

  /**
   * Records the end of the session or of the client itself. Persistent locks become orphans, and so do their
   * ancestors. During a failover an observer cannot know which node keeps the orphans.
   */
  end(incarnation: Incarnation, isFailingOver: boolean): void {
    const { tell, now } = this.#setup
    const at = now()
    const staying = this.#staying()
    for (const lock of this.locks.values()) {
      const { belief, pending } = lock
      const { mode } = belief
      this.endWait(lock)
      if (pending?.kind === 'adopt') tell.onAdopting(belief, 'unheard')
      const certain = staying.get(lock)
      const orphan = { ...belief }
      belief.mode = undefined
      if (certain === undefined) tell.onLoss({ at, belief, mode })
      else {
        const former = belief
        const isCertain = certain && !isFailingOver
        tell.onOrphan({ at, belief: orphan, former, certain: isCertain, incarnation })
      }
    }
    this.locks.clear()
  }

  /**
   * The session may expire while its client is stalled. A request whose grant the client has not seen is then
   * an orphan.
   */
  mayHaveLeft(incarnation: Incarnation): void {
    const { tell, now } = this.#setup
    for (const { belief } of this.#staying().keys()) {
      const orphan = { ...belief, mode: undefined }
      tell.onOrphan({ at: now(), belief: orphan, former: orphan, certain: false, incarnation })
    }
  }

  /** The locks that become orphans, and whether that is certain. */
  #staying(): ReadonlyMap<ClientLock, boolean> {
    const staying = new Map<ClientLock, boolean>()
    for (const lock of this.locks.values()) {
      // An open call may still make the lock persistent.
      if (lock.persistent === false && lock.pending?.persistent !== true) continue
      const isSettled = lock.belief.mode !== undefined && lock.pending === undefined
      let certain = lock.persistent === true && isSettled && !lock.unlocking
      for (let one: ClientLock | undefined = lock; one !== undefined; one = one.parent) {
        certain &&= one.belief.mode !== undefined && one.pending === undefined && !one.unlocking
        staying.set(one, certain || staying.get(one) === true)
      }
    }
    return staying
  }
}

/** The fencing token of the last use, by the same rule as in the client library. */
function lastTokenOf({ keep }: PendingCall, { token }: Completion): bigint | undefined {
  if (token === undefined || keep !== true) return token
  return token + BigInt(usesFrom(token) - 1)
}

function alternatesOf({ alternatePR, alternateCW }: ConvertOptions): readonly LockMode[] {
  return [
    ...(alternatePR === true ? (['PR'] as const) : []),
    ...(alternateCW === true ? (['CW'] as const) : []),
  ]
}
