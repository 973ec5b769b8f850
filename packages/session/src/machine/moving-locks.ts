/**
 * The locks and calls of a session while they move to the session that continues it. A lock moves together
 * with its calls.
 */
import type { NumberMap } from '@holdfast/primitives'
import type { LockCall } from '../messages.ts'
import { givenUp, isOfLock } from './call-ends.ts'
import type { Asked, AskedOfLock, LockListener, MovedLock } from './session-words.ts'

export class MovingLocks {
  readonly #held: NumberMap<LockListener | undefined>
  readonly #pending: NumberMap<Asked>
  /** The calls of each lock. Absent until the first lock is taken. */
  #byLock: Map<number, AskedOfLock[]> | undefined

  /** `held` and `pending` are the maps of the session itself, which shrink as locks are taken. */
  constructor(held: NumberMap<LockListener | undefined>, pending: NumberMap<Asked>) {
    this.#held = held
    this.#pending = pending
  }

  /** Adds a call that is made while the locks move. */
  add(asked: Asked): void {
    if (this.#byLock !== undefined) index(this.#byLock, asked)
  }

  /**
   * Takes a lock that is held or asked for, with its calls. `undefined` when there is no lock of that
   * number. A cancel that has outlasted its request is no lock.
   */
  take(lock: number): MovedLock | undefined {
    if (this.#byLock === undefined) {
      this.#byLock = new Map()
      for (const asked of this.#pending.values()) index(this.#byLock, asked)
    }
    const calls = (this.#byLock.get(lock) ?? []).filter(({ call }) => this.#pending.has(call.call))
    if (!this.#held.has(lock) && calls.every(({ call }) => call.kind === 'cancel')) return undefined
    const listener = this.#held.get(lock) ?? calls[0]?.listener
    for (const { call } of calls) this.#pending.delete(call.call)
    this.#byLock.delete(lock)
    this.#held.delete(lock)
    return { lock, listener, calls }
  }

  /**
   * Takes the requests whose outcome does not depend on other locks of the session. Their callers need not
   * wait until the former node has answered.
   */
  takeIndependent(stays: (lock: number) => boolean): readonly MovedLock[] {
    return this.#takeWhere((call) => isIndependent(call) && !stays(call.lock))
  }

  /** Takes the requests below these locks that their callers still wait for. */
  takeBelow(parents: NumberMap<unknown>, stays: (call: LockCall) => boolean): readonly MovedLock[] {
    const given = givenUp(this.#pending.values())
    return this.#takeWhere((call) => {
      const parent = call.kind === 'request' ? call.parent : undefined
      return parent !== undefined && parents.has(parent) && !given.has(call.lock) && !stays(call)
    })
  }

  #takeWhere(isMeant: (call: LockCall) => boolean): readonly MovedLock[] {
    const locks = this.#pending
      .values()
      .flatMap((asked) => (isOfLock(asked) && isMeant(asked.call) ? [asked.call.lock] : []))
    return locks.map((lock) => this.take(lock)).filter((moved) => moved !== undefined)
  }
}

function index(byLock: Map<number, AskedOfLock[]>, asked: Asked): void {
  if (!isOfLock(asked)) return
  const { lock } = asked.call
  const calls = byLock.get(lock)
  if (calls === undefined) byLock.set(lock, [asked])
  else calls.push(asked)
}

function isIndependent(call: LockCall): boolean {
  if (call.kind !== 'request' || call.parent !== undefined) return false
  // The former node may have granted a persistent request unheard. That lock would stay as an orphan.
  if (call.persistent === true) return false
  return call.alone === true || call.owner !== undefined
}
